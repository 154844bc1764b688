#include "rpc/cli/import.h"

#include <iostream>
#include <optional>
#include <utility>

#include "paxos/base/posix_clock.h"
#include "rpc/cli/flight.h"
#include "rpc/cli/import_reader.h"
#include "rpc/cli/interruption.h"
#include "rpc/cli/json_output.h"
#include "rpc/cli/line_format.h"
#include "rpc/cli/progress.h"
#include "rpc/client/errors.h"

namespace decree::rpc::cli {
namespace {

// Reads all lines and puts nothing, so that what is wrong with a file is known before anything is changed. Returns how
// many bytes there were.
StatusOr<uint64_t> CheckAllLines(std::istream& in, uint64_t bytes_total) {
  ImportReader reader(in);
  Progress progress("lines checked", bytes_total);
  while (InterruptedBy() == 0) {
    ASSIGN_OR_RETURN(const auto key_and_value, reader.Next());
    if (!key_and_value.has_value()) break;
    progress.Update(reader.line(), reader.bytes(), false);
  }
  progress.Update(reader.line() - 1, reader.bytes(), true);
  in.clear();
  in.seekg(0);
  return reader.bytes();
}

class Importer {
 public:
  // `bytes_checked` are those of the file when it was checked, if it was.
  Importer(Client& client, std::istream& in, const ImportRequest& request, std::optional<uint64_t> bytes_checked)
      : client_(client),
        request_(request),
        bytes_checked_(bytes_checked),
        reader_(in),
        progress_("lines", request.bytes_total),
        flight_(client.options().timeout) {}

  Status Run() {
    const Status status = PutLines();
    flight_.WaitForAll();
    progress_.Update(reader_.line() - 1, reader_.bytes(), true);
    const uint64_t failed = flight_.failed();
    next_line_ = failed != 0 ? failed : reader_.line();
    if (failed == 0) return status;
    return Reworded(flight_.error(), StrCat("line ", failed, ": ", flight_.error().message()));
  }

  uint64_t done() const { return flight_.done(); }
  // All lines before this one are stored.
  uint64_t next_line() const { return next_line_; }

 private:
  // Stops at the first line that cannot be put.
  Status PutLines() {
    while (true) {
      auto key_and_value = reader_.Next();
      // Check this first: an interrupted read looks like the end of the file or of a line.
      if (InterruptedBy() != 0) return absl::CancelledError("interrupted");
      if (!key_and_value.ok()) return key_and_value.status();
      if (!key_and_value->has_value()) return CheckUnchanged();
      if (reader_.line() < request_.from_line) continue;
      if (!StartPut(**std::move(key_and_value))) return OkStatus();
      progress_.Update(reader_.line(), reader_.bytes(), false);
    }
  }

  Status CheckUnchanged() const {
    if (reader_.bytes() == bytes_checked_.value_or(reader_.bytes())) return OkStatus();
    return absl::AbortedError("the file has changed since it was checked, and may have been read in part");
  }

  // False if an earlier put has failed.
  bool StartPut(ImportReader::KeyAndValue key_and_value) {
    auto& [key, value] = key_and_value;
    Flight::Write write{.number = reader_.line(), .key = key, .bytes = key.size() + value.size()};
    if (!flight_.Enter(write)) return false;
    v1::PutRequest request;
    request.set_key(std::move(key));
    request.set_value(std::move(value));
    auto leave = [this, write = std::move(write), start = clock_.Now()](const StatusOr<v1::PutResponse>& response) {
      flight_.Leave(write, response.status(), clock_.Now() - start);
    };
    client_.Start(std::move(request), std::move(leave));
    return true;
  }

  Client& client_;
  const ImportRequest& request_;
  const std::optional<uint64_t> bytes_checked_;
  const PosixClock clock_;
  ImportReader reader_;
  Progress progress_;
  Flight flight_;
  uint64_t next_line_ = 1;
};

// Before an import that has failed so is tried again.
const char* FirstToDo(const Status& failure) {
  if (absl::IsInvalidArgument(failure)) return "when that line is corrected, ";
  return absl::IsDataLoss(failure) ? "given the whole export, " : "";
}

}  // namespace

int Import(Client& client, const Output& output, std::istream& in, const ImportRequest& request) {
  StopOnSignals();
  std::optional<uint64_t> bytes_checked;
  if (request.bytes_total > 0) {
    const StatusOr<uint64_t> checked = CheckAllLines(in, request.bytes_total);
    if (!checked.ok()) {
      Fail(output, Reworded(checked.status(), StrCat(checked.status().message(), " (nothing was imported)")));
      return kFailed;
    }
    bytes_checked = *checked;
  }
  Importer importer(client, in, request, bytes_checked);
  if (const Status status = importer.Run(); !status.ok()) {
    Fail(output,
         Reworded(status, StrCat(status.message(), " (imported ", CountText(importer.done()), "; ", FirstToDo(status),
                                 "the same command with --from-line ", importer.next_line(), " goes on)")));
    return InterruptedBy() == 0 ? kFailed : kInterrupted + InterruptedBy();
  }
  if (request.from_line > importer.next_line()) {
    return Fail(output,
                absl::OutOfRangeError(StrCat("--from-line ", request.from_line, " is beyond the end: there are ",
                                             importer.next_line() - 1, " lines")));
  }
  if (output.json) {
    PrintJson(std::cout, {{"imported", importer.done()}});
  } else {
    std::cout << "imported " << CountText(importer.done()) << '\n';
  }
  return kDone;
}

}  // namespace decree::rpc::cli
