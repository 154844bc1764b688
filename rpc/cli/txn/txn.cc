#include "rpc/cli/txn/txn.h"

#include <iostream>
#include <utility>

#include "absl/strings/numbers.h"
#include "kv/limits.h"
#include "rpc/cli/json_output.h"
#include "rpc/cli/line_format.h"
#include "rpc/cli/txn/format.h"
#include "rpc/cli/txn/results.h"
#include "rpc/common/text/text_reader.h"

namespace decree::rpc::cli {
namespace {

// Enough for the largest transaction with every byte escaped.
constexpr size_t kTextBytesMax = 5 * kv::kTransactionBytesMax;

StatusOr<v1::TxnRequest> ReadTxn(const std::string& file) {
  const std::string name = file == "-" ? "standard input" : file;
  const StatusOr<std::string> text = ReadTextFile(file, kTextBytesMax);
  if (absl::IsOutOfRange(text.status())) {
    return absl::InvalidArgumentError(
        StrCat(name, ": the input is too long; a transaction may have at most ", kv::kTransactionBytesMax, " bytes"));
  }
  if (!text.ok()) return Status(text.status().code(), StrCat(name, ": ", text.status().message()));
  StatusOr<v1::TxnRequest> txn = ParseTxn(*text);
  if (txn.ok()) return txn;
  return absl::InvalidArgumentError(StrCat(name, ":", txn.status().message(), " (decree txn --help has the format)"));
}

bool LooksLikeNumber(const std::string& text) {
  double number = 0;
  return text.find_first_not_of("+-.0123456789") == std::string::npos && absl::SimpleAtod(text, &number);
}

// By bytes, 9 is greater than 50.
void WarnOfNumbersComparedAsBytes(Client& client, const Output& output, const v1::TxnRequest& txn) {
  for (const v1::Compare& compare : txn.compares()) {
    const bool is_by_order =
        compare.relation() == v1::Compare::RELATION_LESS || compare.relation() == v1::Compare::RELATION_GREATER;
    if (!is_by_order || !LooksLikeNumber(compare.value())) continue;
    if (!compare.key().empty()) {
      const Result<v1::GetResponse> stored = client.Get(compare.key(), ReadOptions::Stale());
      if (stored.ok() && stored->found() && !LooksLikeNumber(stored->kv().value())) continue;
      if (!stored.ok() && stored.status().is_transient()) return;
    }
    Warn(output, StrCat("`value ", Escape(compare.key().empty() ? "..." : compare.key()), "` is compared with ",
                        compare.value(),
                        " as bytes, by which 9 is greater than 50; write `number` for `value` to compare numbers"));
  }
  for (const auto* const operations : {&txn.then(), &txn.otherwise()}) {
    for (const v1::TxnOperation& operation : *operations) {
      if (operation.has_txn()) WarnOfNumbersComparedAsBytes(client, output, operation.txn());
    }
  }
}

}  // namespace

int Transact(Client& client, const Output& output, const std::string& file, const v1::TxnRequest& options) {
  StatusOr<v1::TxnRequest> request = ReadTxn(file);
  if (!request.ok()) return Fail(output, request.status());
  request->MergeFrom(options);
  WarnOfNumbersComparedAsBytes(client, output, *request);
  const StatusOr<v1::TxnResponse> response = client.Txn(*request);
  if (!response.ok()) return Fail(output, response.status());
  if (output.json) {
    nlohmann::json object = ToJson(*response);
    object.update(ToJson(response->header()));
    PrintJson(std::cout, object);
  } else {
    PrintResults(std::cout, *request, *response);
    std::cout << "revision " << response->header().revision() << '\n';
    if (response->records_omitted()) {
      std::cerr << "decree: the transaction was executed, but the node omitted the values: its response buffer was "
                   "full, or they were compacted\n";
    }
  }
  return response->succeeded() ? kDone : kRefused;
}

}  // namespace decree::rpc::cli
