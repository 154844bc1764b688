// decreed as its next version may be: it knows one feature level more, which means nothing yet.

#include "rpc/server/decreed.h"

int main(int argc, char** argv) {
  return decree::rpc::RunDecreed(argc, argv, {.number = decree::paxos::kSpokenLevel + 1, .version = "next"});
}
