#include "rpc/cli/json_output.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "rpc/cli/line_format.h"

namespace decree::rpc::cli {
namespace {

using nlohmann::json;

}  // namespace

void PrintJson(std::ostream& out, const json& value) {
  constexpr int kOnOneLine = -1;
  out << value.dump(kOnOneLine, ' ', /*ensure_ascii=*/false, json::error_handler_t::replace) << '\n';
}

void SetBytes(json& object, const std::string& name, const std::string& bytes) {
  if (IsUtf8(bytes)) {
    object[name] = bytes;
  } else {
    object[name + "_base64"] = absl::Base64Escape(bytes);
  }
}

std::string LeaseText(uint64_t lease) { return absl::StrCat(absl::Hex(lease)); }

json ToJson(const v1::ResponseHeader& header) {
  json object{{"node", header.node()}, {"revision", header.revision()}, {"store_epoch", header.store_epoch()}};
  if (!header.token().empty()) object["token"] = header.token();
  if (header.has_staleness_us()) object["staleness_us"] = header.staleness_us();
  return object;
}

json ToJson(const v1::KeyValue& kv) { return ToJson(ViewOf(kv)); }

json ToJson(const KeyView& kv) {
  json object{{"create_revision", kv.create_revision}, {"mod_revision", kv.mod_revision}, {"version", kv.version}};
  SetBytes(object, "key", std::string(kv.key));
  SetBytes(object, "value", std::string(kv.value));
  if (kv.lease != 0) object["lease"] = LeaseText(kv.lease);
  return object;
}

}  // namespace decree::rpc::cli
