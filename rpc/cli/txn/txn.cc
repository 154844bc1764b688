#include "rpc/cli/txn/txn.h"

#include <cerrno>
#include <fstream>
#include <iostream>
#include <utility>

#include "kv/limits.h"
#include "rpc/cli/json_output.h"
#include "rpc/cli/txn/format.h"
#include "rpc/cli/txn/results.h"

namespace decree::rpc::cli {
namespace {

// Enough for the largest transaction with every byte escaped.
constexpr size_t kTextBytesMax = 5 * kv::kTransactionBytesMax;

StatusOr<v1::TxnRequest> ReadTxn(const std::string& file) {
  const std::string name = file == "-" ? "standard input" : file;
  std::ifstream opened;
  if (file != "-") {
    opened.open(file, std::ios::binary);
    if (!opened) return absl::ErrnoToStatus(errno, StrCat(name, ": cannot be read"));
  }
  std::istream& in = file == "-" ? std::cin : opened;
  std::string text(kTextBytesMax + 1, '\0');
  in.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<size_t>(in.gcount()));
  if (text.size() > kTextBytesMax) {
    return absl::InvalidArgumentError(
        StrCat(name, ": it is too long; a transaction has up to ", kv::kTransactionBytesMax, " bytes"));
  }
  if (!in.eof() || !CheckStandardInput().ok()) return absl::NotFoundError(StrCat(name, ": cannot be read"));
  StatusOr<v1::TxnRequest> txn = ParseTxn(text);
  if (txn.ok()) return txn;
  return absl::InvalidArgumentError(StrCat(name, ":", txn.status().message(), " (decree txn --help has the format)"));
}

}  // namespace

int Transact(Client& client, const Output& output, const std::string& file, const v1::TxnRequest& options) {
  StatusOr<v1::TxnRequest> request = ReadTxn(file);
  if (!request.ok()) return Fail(output, request.status());
  request->MergeFrom(options);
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
      std::cerr << "decree: what the keys held is not told, for the node had no room for it, or has it no more\n";
    }
  }
  return response->succeeded() ? kDone : kRefused;
}

}  // namespace decree::rpc::cli
