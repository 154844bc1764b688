#include "rpc/cli/export.h"

#include <sys/stat.h>
#include <unistd.h>

#include <iostream>
#include <memory>
#include <optional>
#include <utility>

#include "decree/page_keys.h"
#include "decree/range_reader.h"
#include "kv/key_range.h"
#include "rpc/cli/export_file.h"
#include "rpc/cli/json_output.h"
#include "rpc/cli/line_format.h"
#include "rpc/cli/node_answers.h"
#include "rpc/cli/progress.h"
#include "rpc/client/errors.h"
#include "rpc/common/backup/part_file.h"

namespace decree::rpc::cli {
namespace {

// What the first node says of itself that knows its cluster's id.
StatusOr<v1::NodeStatusResponse> AnyNode(Client& client) {
  StatusOr<v1::NodeStatusResponse> status;
  RetryUntilTimeout(client, [&] {
    for (size_t endpoint = 0; endpoint < client.options().endpoints.size(); ++endpoint) {
      status = client.NodeStatus(endpoint);
      if (status.ok() && status->cluster_id() != 0) return true;
      if (status.ok())
        status = absl::UnavailableError("the cluster has not started yet; start all of its founding members");
    }
    return false;
  });
  return status;
}

enum class Format {
  kFile,   // with a first and a last line, by which `decree import` knows that it is whole
  kLines,  // for another program, or a person
  kJson,
};

Format FormatFor(const std::string& file, const Output& output) {
  if (file != "-") return Format::kFile;
  if (output.json) return Format::kJson;
  struct stat out {};
  return fstat(STDOUT_FILENO, &out) == 0 && S_ISREG(out.st_mode) ? Format::kFile : Format::kLines;
}

class Exporter {
 public:
  Exporter(Client& client, const ExportRequest& request, Format format)
      : client_(client), request_(request), format_(format) {
    header_.prefix = request.prefix;
    range_.set_first(request.prefix);
    range_.set_end(kv::PrefixEnd(request.prefix));
    range_.set_revision(request.revision);
    request.read.ApplyTo(range_);
    range_.set_packed(true);
  }

  Status Run() {
    ASSIGN_OR_RETURN(const v1::NodeStatusResponse node, AnyNode(client_));
    header_.cluster = node.cluster();
    header_.cluster_id = node.cluster_id();
    ASSIGN_OR_RETURN(writer_, PartFile::Open(request_.file));
    RETURN_IF_ERROR(TakeUpWhatIsLeft());
    RETURN_IF_ERROR(writer_->Keep(bytes_kept_));
    if (!is_whole_) RETURN_IF_ERROR(WritePages());
    return writer_->Finish();
  }

  uint64_t keys() const { return keys_; }
  uint64_t revision() const { return header_.revision; }
  bool has_begun() const { return header_.revision != 0; }

 private:
  Status TakeUpWhatIsLeft() {
    if (!request_.is_resumed || !HasPart(request_.file)) return OkStatus();
    const std::string path = PartPath(request_.file);
    ASSIGN_OR_RETURN(const std::optional<PartialExport> left, ReadPartialExport(path));
    if (!left.has_value()) return OkStatus();
    const uint64_t revision = left->header.revision;
    if (left->header.prefix != request_.prefix || left->header.cluster_id != header_.cluster_id ||
        (request_.revision != 0 && request_.revision != revision)) {
      return absl::FailedPreconditionError(StrCat(
          path, " is left over from another export: ", left->header.cluster_id == header_.cluster_id ? "" : "another ",
          "cluster \"", Escape(left->header.cluster), "\", revision ", revision, ", prefix \"",
          Escape(left->header.prefix), "\". Finish that export with --resume, or remove the file"));
    }
    std::cerr << "decree: resuming " << path << " at revision " << revision << ", after " << CountText(left->keys)
              << '\n';
    header_ = left->header;
    keys_ = left->keys;
    bytes_kept_ = left->bytes;
    is_whole_ = left->is_whole;
    range_.set_revision(revision);
    last_line_ = left->last_line;
    if (keys_ > 0) range_.set_first(ParseLine(last_line_)->first);  // ReadPartialExport has checked the line
    return OkStatus();
  }

  Status WritePages() {
    RangeReader reader(client_, std::move(range_));
    while (true) {
      ASSIGN_OR_RETURN(const std::optional<v1::RangeResponse> page, reader.Next());
      if (!page.has_value()) return OkStatus();
      RETURN_IF_ERROR(CheckSame(*page));
      RETURN_IF_ERROR(WritePage(*page));
    }
  }

  // Whether the page goes on with what is exported already. What was taken up is read from its last key on, which must
  // be there as it was.
  Status CheckSame(const v1::RangeResponse& page) {
    const uint64_t epoch = page.header().store_epoch();
    const PageKeys keys(page);
    const bool is_the_last_there =
        last_line_.empty() || (!keys.empty() && MakeLine(keys.front().key, keys.front().value) == last_line_);
    if (!is_the_last_there) {
      return absl::AbortedError(StrCat(
          PartPath(request_.file), " ends with a record that does not match the store; export again without --resume"));
    }
    if (!has_begun() || header_.store_epoch == epoch) return OkStatus();
    return absl::AbortedError(StrCat("the cluster was restored during the export (epoch ", epoch, ", was ",
                                     header_.store_epoch, "); export again without --resume"));
  }

  Status WritePage(const v1::RangeResponse& page) {
    const bool is_last = page.next().empty();
    std::string lines;
    if (!has_begun()) {
      header_.revision = page.revision();
      header_.store_epoch = page.header().store_epoch();
      if (format_ == Format::kFile) lines += HeaderLine(header_) + '\n';
    }
    bool is_exported = !std::exchange(last_line_, "").empty();
    for (const KeyView kv : PageKeys(page)) {
      if (std::exchange(is_exported, false)) continue;
      lines += (format_ == Format::kJson ? ToJson(kv).dump() : MakeLine(kv.key, kv.value)) + '\n';
      ++keys_;
    }
    if (is_last && format_ == Format::kFile) lines += EndLine(keys_) + '\n';
    bytes_ += lines.size();
    progress_.Update(keys_, bytes_, is_last);
    return writer_->Write(lines);
  }

  Client& client_;
  const ExportRequest& request_;
  const Format format_;
  v1::RangeRequest range_;  // that is still to be written
  ExportHeader header_;
  uint64_t keys_ = 0;
  uint64_t bytes_ = 0;
  uint64_t bytes_kept_ = 0;
  std::string last_line_;  // of what was taken up, until it was found again
  bool is_whole_ = false;
  std::unique_ptr<PartFile> writer_;
  Progress progress_{"keys"};
};

}  // namespace

int Export(Client& client, const Output& output, const ExportRequest& request) {
  Exporter exporter(client, request, FormatFor(request.file, output));
  if (const Status status = exporter.Run(); !status.ok()) {
    // Others write faster than this reads.
    const bool is_too_late = exporter.has_begun() && absl::IsOutOfRange(status);
    const bool can_go_on = exporter.has_begun() && HasPart(request.file) && !absl::IsAborted(status) && !is_too_late;
    const char* const advice = is_too_late ? "; export again, or use `decree backup`, which compaction cannot interrupt"
                               : can_go_on ? "; the same command with --resume continues at the same revision"
                                           : "";
    return Fail(output, Reworded(status, StrCat(status.message(), advice)));
  }
  // Standard output may already be taken by the export.
  std::ostream& out = request.file == "-" ? std::cerr : std::cout;
  if (output.json) {
    PrintJson(out, {{"exported", exporter.keys()}, {"revision", exporter.revision()}});
  } else {
    // In one piece: the other end of a pipe may be printing to the same terminal.
    out << StrCat("exported ", CountText(exporter.keys()), " of revision ", exporter.revision(), "\n");
  }
  return kDone;
}

}  // namespace decree::rpc::cli
