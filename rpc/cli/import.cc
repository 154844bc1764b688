#include "rpc/cli/import.h"

#include <filesystem>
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

StatusOr<std::unique_ptr<FileSource>> OpenImportFile(const std::string& path) {
  StatusOr<std::unique_ptr<FileSource>> file = FileSource::Open(path);
  if (file.ok()) return file;
  return Reworded(file.status(), StrCat(path, ": ", file.status().message()));
}

// Reads all lines and puts nothing, so that what is wrong with a file is known before anything is changed. Returns how
// many bytes there were.
StatusOr<uint64_t> CheckAllLines(const Output& output, const ImportRequest& request, uint64_t bytes_total) {
  ASSIGN_OR_RETURN(const std::unique_ptr<FileSource> file, OpenImportFile(request.file));
  Progress progress("keys checked", bytes_total);
  uint64_t keys = 0;
  const auto count = [&](const std::string& /*key*/, const std::string& /*value*/) {
    progress.Update(++keys, file->bytes_read(), false);
    return InterruptedBy() == 0 ? OkStatus() : absl::CancelledError("interrupted");
  };
  ImportReader reader(*file, request.options, {count, [&](const std::string& text) { Warn(output, text); }});
  RETURN_IF_ERROR(reader.Read());
  progress.Update(keys, file->bytes_read(), true);
  return file->bytes_read();
}

class Importer {
 public:
  // `bytes_checked` are those of the file when it was checked, if it was. Its warnings were printed then.
  Importer(Client& client, const Output& output, FileSource& file, const ImportRequest& request,
           std::optional<uint64_t> bytes_checked)
      : client_(client),
        file_(file),
        request_(request),
        bytes_checked_(bytes_checked),
        reader_(file, request.options,
                {std::bind_front(&Importer::StartPut, this),
                 [&output, bytes_checked](const std::string& text) {
                   if (!bytes_checked.has_value()) Warn(output, text);
                 }}),
        progress_("keys", bytes_checked.value_or(0)),
        flight_(client.options().timeout) {}

  Status Run() {
    Status status = reader_.Read();
    // An interrupted read looks like the end of the file or of a line.
    if (InterruptedBy() != 0) status = absl::CancelledError("interrupted");
    if (status.ok()) status = CheckUnchanged();
    flight_.WaitForAll();
    progress_.Update(flight_.done(), file_.bytes_read(), true);
    const uint64_t failed = flight_.failed();
    next_line_ = failed != 0 ? failed : reader_.position();
    if (failed == 0) return status;
    return Reworded(flight_.error(), StrCat(unit(), " ", failed, ": ", flight_.error().message()));
  }

  uint64_t done() const { return flight_.done(); }
  // All lines before this one are stored.
  uint64_t next_line() const { return next_line_; }
  const char* unit() const { return reader_.unit(); }

 private:
  Status CheckUnchanged() const {
    if (file_.bytes_read() == bytes_checked_.value_or(file_.bytes_read())) return OkStatus();
    return absl::AbortedError("the file has changed since it was checked, and may have been read in part");
  }

  Status StartPut(std::string key, std::string value) {
    if (InterruptedBy() != 0) return absl::CancelledError("interrupted");
    if (reader_.position() < request_.from_line) return OkStatus();
    Flight::Write write{.number = reader_.position(), .key = key, .bytes = key.size() + value.size()};
    if (!flight_.Enter(write)) return absl::CancelledError("an earlier put has failed");
    v1::PutRequest request;
    request.set_key(std::move(key));
    request.set_value(std::move(value));
    auto leave = [this, write = std::move(write), start = clock_.Now()](const StatusOr<v1::PutResponse>& response) {
      flight_.Leave(write, response.status(), clock_.Now() - start);
    };
    client_.Start(std::move(request), std::move(leave));
    progress_.Update(++started_, file_.bytes_read(), false);
    return OkStatus();
  }

  Client& client_;
  FileSource& file_;
  const ImportRequest& request_;
  const std::optional<uint64_t> bytes_checked_;
  const PosixClock clock_;
  ImportReader reader_;
  Progress progress_;
  Flight flight_;
  uint64_t started_ = 0;
  uint64_t next_line_ = 1;
};

// Before an import that has failed so is tried again.
std::string FirstToDo(const Status& failure, const char* unit) {
  if (absl::IsInvalidArgument(failure)) return StrCat("when that ", unit, " is corrected, ");
  return absl::IsDataLoss(failure) ? "given the whole export, " : "";
}

// 0 unless the file can be read twice.
uint64_t SizeOfRegularFile(const std::string& path) {
  std::error_code unknown;
  const uint64_t bytes = path == "-" ? 0 : std::filesystem::file_size(path, unknown);
  return unknown ? 0 : bytes;
}

}  // namespace

int Import(Client& client, const Output& output, const ImportRequest& request) {
  const StatusOr<std::unique_ptr<FileSource>> file = OpenImportFile(request.file);
  if (!file.ok()) return Fail(output, file.status());
  StopOnSignals();
  std::optional<uint64_t> bytes_checked;
  if (const uint64_t bytes_total = SizeOfRegularFile(request.file); bytes_total > 0) {
    const StatusOr<uint64_t> checked = CheckAllLines(output, request, bytes_total);
    if (!checked.ok()) {
      Fail(output, Reworded(checked.status(), StrCat(checked.status().message(), " (nothing was imported)")));
      return InterruptedBy() == 0 ? kFailed : kInterrupted + InterruptedBy();
    }
    bytes_checked = *checked;
  }
  Importer importer(client, output, **file, request, bytes_checked);
  if (const Status status = importer.Run(); !status.ok()) {
    Fail(output, Reworded(status, StrCat(status.message(), " (imported ", CountText(importer.done()), "; ",
                                         FirstToDo(status, importer.unit()), "the same command with --from-line ",
                                         std::max(importer.next_line(), request.from_line), " continues)")));
    return InterruptedBy() == 0 ? kFailed : kInterrupted + InterruptedBy();
  }
  if (request.from_line > importer.next_line()) {
    return Fail(output,
                absl::OutOfRangeError(StrCat("--from-line ", request.from_line, " is beyond the end: there are ",
                                             importer.next_line() - 1, " ", importer.unit(), "s")));
  }
  if (importer.done() == 0)
    Warn(output, request.from_line > 1 ? "no key follows --from-line" : "the input has no keys");
  if (output.json) {
    PrintJson(std::cout, {{"imported", importer.done()}});
  } else {
    std::cout << "imported " << CountText(importer.done()) << '\n';
  }
  return kDone;
}

}  // namespace decree::rpc::cli
