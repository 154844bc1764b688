#pragma once
// JSON as `decree --json` prints it: one object or array a line.

#include <ostream>
#include <string>

#include <nlohmann/json.hpp>

#include "decree/page_keys.h"
#include "decree/v1/kv.pb.h"

namespace decree::rpc::cli {

// Bytes that are not UTF-8, such as in a message that quotes somebody's input, are replaced.
void PrintJson(std::ostream& out, const nlohmann::json& value);
// Sets `name` if JSON can hold the bytes, otherwise name_base64.
void SetBytes(nlohmann::json& object, const std::string& name, const std::string& bytes);
// Lease ids are printed in hexadecimal, as in the keys of locks and by etcdctl.
std::string LeaseText(uint64_t lease);

nlohmann::json ToJson(const v1::ResponseHeader& header);
nlohmann::json ToJson(const v1::KeyValue& kv);
nlohmann::json ToJson(const KeyView& kv);

}  // namespace decree::rpc::cli
