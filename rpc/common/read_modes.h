#pragma once
// What the read modes need, and what they are called.

#include "decree/v1/kv.pb.h"

namespace decree::rpc {

// Whether any node may answer from its own state, without a leader.
inline bool IsLocal(v1::ReadMode mode) { return mode != v1::READ_MODE_LINEARIZABLE && mode != v1::READ_MODE_QUORUM; }

// As the programs call it.
inline const char* NameOf(v1::ReadMode mode) {
  switch (mode) {
    case v1::READ_MODE_STALE:
      return "stale";
    case v1::READ_MODE_QUORUM:
      return "quorum";
    case v1::READ_MODE_AT_LEAST:
      return "at-least";
    case v1::READ_MODE_BOUNDED:
      return "bounded";
    default:
      return "linearizable";
  }
}

}  // namespace decree::rpc
