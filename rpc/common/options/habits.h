#pragma once
// Pointers for users who type the commands of etcdctl, consul, redis-cli or zkCli.

#include <string>
#include <string_view>

namespace decree::rpc {

// `typed` is the program, its commands and the unknown word, such as "decree set". The word is "*" for a surplus
// argument. Returns a clause such as "; use `decree put KEY VALUE`", or an empty string.
std::string PointerForHabit(std::string_view typed);

}  // namespace decree::rpc
