#pragma once
// The commands of `decree` that write single keys. A previous record that was asked for follows the result, as a line
// like those of `list`.

#include <string>
#include <vector>

#include "decree/client.h"
#include "rpc/cli/commands.h"

namespace decree::rpc::cli {

int Write(Client& client, const Output& output, v1::PutRequest request);
int Write(Client& client, const Output& output, v1::PutIfAbsentRequest request);
int Write(Client& client, const Output& output, v1::CompareAndSwapRequest request);
int Write(Client& client, const Output& output, v1::AddRequest request);
int Write(Client& client, const Output& output, v1::MaxRequest request);
int Write(Client& client, const Output& output, v1::MinRequest request);
int Write(Client& client, const Output& output, v1::AppendRequest request);
// Makes the request for each of the keys. Goes on where there is no such key, and ends with kNoSuchKey then.
int Delete(Client& client, const Output& output, v1::DeleteRequest request, const std::vector<std::string>& keys);
int DeleteIfAsExpected(Client& client, const Output& output, v1::CompareAndDeleteRequest request, bool tells_previous);

// Returns the exit code.
int PrintSwap(const Output& output, const StatusOr<v1::CompareAndSwapResponse>& response);

}  // namespace decree::rpc::cli
