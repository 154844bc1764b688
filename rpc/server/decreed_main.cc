#include "rpc/common/version.h"
#include "rpc/server/decreed.h"

int main(int argc, char** argv) {
  return decree::rpc::RunDecreed(argc, argv, {.number = decree::paxos::kSpokenLevel, .version = decree::rpc::kVersion});
}
