#include "rpc/common/text/decoders.h"

#include <iconv.h>
#include <zlib.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <utility>

#include <glog/logging.h>

namespace decree::rpc {
namespace {

using DecodedPiece = std::array<char, 64 << 10>;

class GzipSource final : public ByteSource {
 public:
  GzipSource(ByteSource& source, std::string read) : source_(source), input_(std::move(read)) {
    constexpr int kGzipHeader = 16;
    CHECK_EQ(inflateInit2(&stream_, MAX_WBITS + kGzipHeader), Z_OK);
  }
  ~GzipSource() override { inflateEnd(&stream_); }
  GzipSource(const GzipSource&) = delete;
  GzipSource& operator=(const GzipSource&) = delete;

  StatusOr<bool> ReadInto(std::string& bytes) override {
    for (const size_t before = bytes.size(); bytes.size() == before;) {
      if (input_.empty() && !has_more_output_) {
        ASSIGN_OR_RETURN(const bool has_more, source_.ReadInto(input_));
        if (!has_more && is_complete_) return false;
        if (!has_more) return absl::InvalidArgumentError("the gzip data is cut off");
      }
      RETURN_IF_ERROR(Inflate(bytes));
    }
    if (bytes_out_ <= kUncheckedBytes || bytes_out_ / kRatioMax <= bytes_in_) return true;
    return absl::InvalidArgumentError(
        StrCat("the gzip data expands more than ", kRatioMax, " times; if that is right, pipe it through `gzip -dc`"));
  }

 private:
  static constexpr uint64_t kUncheckedBytes = 16 << 20;
  static constexpr uint64_t kRatioMax = 200;

  Status Inflate(std::string& bytes) {
    if (is_complete_) inflateReset(&stream_);  // A file may hold several members.
    DecodedPiece piece;
    stream_.next_in = reinterpret_cast<Bytef*>(input_.data());
    stream_.avail_in = input_.size();
    stream_.next_out = reinterpret_cast<Bytef*>(piece.data());
    stream_.avail_out = piece.size();
    const int result = inflate(&stream_, Z_NO_FLUSH);
    if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR)
      return absl::InvalidArgumentError(
          StrCat("the gzip data is damaged: ", stream_.msg != nullptr ? stream_.msg : ""));
    is_complete_ = result == Z_STREAM_END;
    has_more_output_ = !is_complete_ && stream_.avail_out == 0;
    bytes_in_ += input_.size() - stream_.avail_in;
    bytes_out_ += piece.size() - stream_.avail_out;
    input_.erase(0, input_.size() - stream_.avail_in);
    bytes.append(piece.data(), piece.size() - stream_.avail_out);
    return OkStatus();
  }

  ByteSource& source_;
  std::string input_;
  z_stream stream_{};
  uint64_t bytes_in_ = 0;
  uint64_t bytes_out_ = 0;
  bool is_complete_ = false;
  bool has_more_output_ = false;
};

class TranscodingSource final : public ByteSource {
 public:
  TranscodingSource(ByteSource& source, std::string read, std::string encoding, iconv_t converter)
      : source_(source), input_(std::move(read)), encoding_(std::move(encoding)), converter_(converter, iconv_close) {}

  StatusOr<bool> ReadInto(std::string& bytes) override {
    while (true) {
      DecodedPiece piece;
      char* in = input_.data();
      size_t in_left = input_.size();
      char* out = piece.data();
      size_t out_left = piece.size();
      const bool is_invalid = iconv(converter_.get(), &in, &in_left, &out, &out_left) == SIZE_MAX && errno == EILSEQ;
      input_.erase(0, input_.size() - in_left);
      bytes.append(piece.data(), out);
      if (out != piece.data()) return true;
      if (is_invalid) return absl::InvalidArgumentError(StrCat("the text is not valid ", encoding_));
      ASSIGN_OR_RETURN(const bool has_more, source_.ReadInto(input_));
      if (!has_more && input_.empty()) return false;
      if (!has_more) return absl::InvalidArgumentError(StrCat("the ", encoding_, " text ends within a character"));
    }
  }

 private:
  ByteSource& source_;
  std::string input_;
  const std::string encoding_;
  const std::unique_ptr<void, int (*)(iconv_t)> converter_;
};

}  // namespace

std::unique_ptr<ByteSource> Gunzip(ByteSource& source, std::string read) {
  return std::make_unique<GzipSource>(source, std::move(read));
}

StatusOr<std::unique_ptr<ByteSource>> ToUtf8(ByteSource& source, std::string read, const std::string& encoding) {
  iconv_t converter = iconv_open("UTF-8", encoding.c_str());
  if (reinterpret_cast<intptr_t>(converter) == -1)
    return absl::InvalidArgumentError(StrCat("the encoding ", encoding, " is unknown; `iconv -l` lists them"));
  return std::make_unique<TranscodingSource>(source, std::move(read), encoding, converter);
}

}  // namespace decree::rpc
