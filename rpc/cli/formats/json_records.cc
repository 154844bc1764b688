// Reads the JSON of `decree export --json`, `etcdctl get -w json` and `consul kv export`, as a stream.

#include <istream>
#include <map>
#include <streambuf>

#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "rpc/cli/formats/records.h"
#include "rpc/cli/line_format.h"

namespace decree::rpc::cli {
namespace {

constexpr size_t kJsonDepthMax = 16;
// Each byte may be written as \u00HH.
constexpr size_t kJsonTokenBytesMax = 6 * kv::kValueBytesMax + 1024;

// Feeds the parser, which keeps all input since the last string or number. Ends early on an error.
class JsonText final : public std::streambuf {
 public:
  explicit JsonText(TextReader& text) : text_(text) {}

  void EndToken() { token_bytes_ = 0; }
  const Status& status() const { return status_; }

 private:
  int_type underflow() override {
    constexpr size_t kPieceBytes = 64 << 10;
    if (token_bytes_ > kJsonTokenBytesMax + kPieceBytes)
      status_.Update(absl::InvalidArgumentError("the record exceeds the size limits of a key and a value"));
    while (status_.ok() && next_ == line_.size()) {
      StatusOr<std::optional<TextLine>> line = text_.Next();
      status_ = line.status();
      if (!line.ok() || !line->has_value()) return traits_type::eof();
      if (line_.empty() && (IsJsonComment((*line)->text) || absl::StripAsciiWhitespace((*line)->text).empty()))
        continue;
      line_ = std::move((*line)->text) + (*line)->end;
      next_ = 0;
    }
    if (!status_.ok()) return traits_type::eof();
    const size_t bytes = std::min(line_.size() - next_, kPieceBytes);
    setg(&line_[next_], &line_[next_], line_.data() + next_ + bytes);
    next_ += bytes;
    token_bytes_ += bytes;
    return traits_type::to_int_type(*gptr());
  }

  TextReader& text_;
  std::string line_;
  size_t next_ = 0;
  size_t token_bytes_ = 0;
  Status status_;
};

// The members of an object that matter, by their names in lower case.
struct JsonRecord {
  std::map<std::string, std::string> members;
  std::string first_name;
  bool is_value_text = false;

  bool Has(const char* name) const { return members.contains(name); }
  bool HasKey() const { return Has("key") || Has("key_base64"); }
  std::string Get(const char* name) const { return Has(name) ? members.at(name) : ""; }
};

bool IsBase64(const std::string& text) {
  std::string bytes;
  return !text.empty() && absl::Base64Unescape(text, &bytes) && absl::Base64Escape(bytes) == text;
}

StatusOr<std::string> BytesOf(const JsonRecord& record, const std::string& name, bool is_encoded) {
  const bool says_so = record.Has((name + "_base64").c_str());
  const std::string text = record.Get((says_so ? name + "_base64" : name).c_str());
  std::string bytes;
  if (!is_encoded && !says_so) return text;
  if (absl::Base64Unescape(text, &bytes)) return bytes;
  return absl::InvalidArgumentError(StrCat("the ", name, " is not base64; --format json takes it as plain text"));
}

// Finds records at the top level, in a top-level array, and in the array "kvs" of etcd's response.
class JsonHandler final : public nlohmann::json_sax<nlohmann::json> {
 public:
  JsonHandler(ImportInput& input, JsonText& text) : input_(input), text_(text) {}

  const Status& status() const { return status_; }
  bool lacks_all_values() const { return input_.position > 1 && !has_values_; }

  bool null() override { return Scalar(""); }
  bool boolean(bool value) override { return Scalar(value ? "true" : "false"); }
  bool number_integer(int64_t number) override { return Token(StrCat(number)); }
  bool number_unsigned(uint64_t number) override { return Token(StrCat(number)); }
  bool number_float(double /*number*/, const std::string& text) override { return Token(text); }
  bool string(std::string& text) override {
    if (IsInRecord() && name_ == "value") record_.is_value_text = true;
    return Token(std::move(text));
  }
  bool binary(binary_t& /*bytes*/) override { return false; }

  bool key(std::string& name) override {
    text_.EndToken();
    name_ = absl::AsciiStrToLower(name.substr(0, 32));
    if (IsInRecord() && record_.first_name.empty()) record_.first_name = name_;
    if (path_ == "{" && (name_ == "header" || name_ == "kvs" || name_ == "exported")) is_envelope_ = true;
    if (path_ == "{" && is_envelope_ && name_ == "events")
      input_.WarnOnce("the events of `etcdctl watch` are not imported; use `etcdctl get -w json` or `decree mirror`");
    return true;
  }
  bool start_object(size_t /*size*/) override {
    if (path_.empty()) is_envelope_ = false;
    const bool is_open = Open('{');
    if (IsInRecord()) record_ = {};
    return is_open;
  }
  bool end_object() override {
    const bool is_record = IsInRecord() && !(path_ == "{" && is_envelope_ && !record_.HasKey());
    if (is_record) status_ = AddRecord();
    if (is_record && status_.ok()) ++input_.position;
    if (is_record) record_ = {};
    path_.pop_back();
    return status_.ok();
  }
  bool start_array(size_t /*size*/) override {
    return IsInList() ? Reject("the record is not an object")
                      : Open(path_ == "{" && name_ == "kvs" && !record_.HasKey() ? 'K' : '[');
  }
  bool end_array() override {
    path_.pop_back();
    return true;
  }
  bool parse_error(size_t /*at*/, const std::string& /*token*/, const nlohmann::json::exception& error) override {
    const std::string what = error.what();
    return Reject("the JSON is invalid or cut off: " + Escape(what.substr(what.find(' ') + 1, 200)));
  }

 private:
  bool IsInRecord() const { return path_ == "{" || path_ == "[{" || path_ == "{K{"; }
  bool IsInList() const { return path_ == "[" || path_ == "{K"; }
  bool Reject(const std::string& why) {
    status_ = absl::InvalidArgumentError(why);
    return false;
  }

  bool Open(char kind) {
    if (IsInRecord() && (name_ == "key" || name_ == "value") && !record_.first_name.empty())
      return Reject(StrCat("the ", name_, " is not a string; convert it, as in jq '.", name_, " |= tojson'"));
    path_ += kind;
    return path_.size() <= kJsonDepthMax || Reject(StrCat("the JSON nests deeper than ", kJsonDepthMax, " levels"));
  }

  bool Token(std::string text) {
    text_.EndToken();
    return Scalar(std::move(text));
  }

  bool Scalar(std::string text) {
    if (path_.empty() || IsInList()) return Reject("the record is not an object");
    if (IsInRecord() && name_ == "session" && !text.empty())
      input_.WarnOnce("the key is a lock with a Consul session, but is imported without one and will not expire");
    if (path_ == "{" && name_ == "more" && text == "true")
      input_.WarnOnce("etcd had more keys than this file; run etcdctl without --limit");
    for (const char* name : {"key", "key_base64", "value", "value_base64", "create_revision", "flags", "lease"}) {
      if (IsInRecord() && name_ == name && !record_.members.emplace(name_, text).second)
        return Reject(StrCat("the record has \"", name_, "\" twice"));
    }
    return true;
  }

  // Leaves the format empty as long as all formats would read the records alike.
  Status DetectFormat() {
    std::string& format = input_.options.format;
    const bool is_versioned = record_.Has("create_revision");
    if (path_ == "{K{" || (path_ == "[{" && record_.Has("flags"))) {
      format = path_ == "{K{" ? "etcd" : "consul";
    } else if (is_versioned && record_.first_name == "key" && IsBase64(record_.Get("key"))) {
      return absl::InvalidArgumentError("the key may be base64; give --format etcd if it is, or else --format json");
    } else if (!is_versioned && (path_ == "[{" || record_.Has("flags")) && record_.is_value_text &&
               IsBase64(record_.Get("value"))) {
      return absl::InvalidArgumentError(
          "the value may be base64; give --format consul if it is, or else --format json");
    } else if (is_versioned || !record_.Get("value").empty()) {
      format = "json";
    }
    return OkStatus();
  }

  Status AddRecord() {
    if (!record_.HasKey()) {
      return absl::InvalidArgumentError(
          "the record has no \"key\"; to import an object that maps keys to values, pipe it through jq 'to_entries[]'");
    }
    const std::string& format = input_.options.format;
    if (format.empty()) RETURN_IF_ERROR(DetectFormat());
    const bool has_value = record_.Has("value") || record_.Has("value_base64");
    // Only etcd leaves out an empty value.
    if (!has_value && format != "etcd") return absl::InvalidArgumentError("the record has no \"value\"");
    has_values_ = has_values_ || has_value;
    const auto is_set = [this](const char* name) { return !record_.Get(name).empty() && record_.Get(name) != "0"; };
    if (is_set("lease")) {
      input_.WarnOnce(StrCat("the key has a lease, but is imported without one and will not expire",
                             format == "etcd" ? "; `decree mirror` copies leases" : ""));
    }
    if (is_set("flags") && format == "consul") input_.WarnOnce("the key has Consul flags, which are not imported");
    ASSIGN_OR_RETURN(std::string key, BytesOf(record_, "key", format == "etcd"));
    ASSIGN_OR_RETURN(std::string value, BytesOf(record_, "value", format == "etcd" || format == "consul"));
    return input_.Add(std::move(key), std::move(value));
  }

  ImportInput& input_;
  JsonText& text_;
  std::string path_;  // the open objects and arrays: { or [, and K for "kvs"
  std::string name_;
  JsonRecord record_;
  bool is_envelope_ = false;
  bool has_values_ = false;
  Status status_;
};

}  // namespace

Status ReadJsonRecords(ImportInput& input) {
  input.unit = "record";
  input.position = 1;
  JsonText text(input.text);
  JsonHandler handler(input, text);
  for (std::istream stream(&text); handler.status().ok() && (stream >> std::ws).peek() != EOF;) {
    nlohmann::json::sax_parse(stream, &handler, nlohmann::json::input_format_t::json, /*strict=*/false);
  }
  RETURN_IF_ERROR(text.status());
  RETURN_IF_ERROR(handler.status());
  if (input.position == 1)
    input.WarnOnce(
        "no object has a \"key\"; to import an object that maps keys to values, pipe it through jq 'to_entries[]'");
  if (handler.lacks_all_values()) input.sink.warn("every value is empty; was etcdctl run with --keys-only?");
  return OkStatus();
}

}  // namespace decree::rpc::cli
