#pragma once
// Transactions as text, for `decree txn`.

#include <string_view>

#include "decree/v1/kv.pb.h"
#include "paxos/base/status.h"

namespace decree::rpc::cli {

inline constexpr char kTxnFormat[] = R"(The text has one of these on each line:

  put KEY VALUE [--previous | --if-absent]
  get KEY
  del KEYS [--previous]
  incr KEY [AMOUNT] [--min N] [--max N] [--previous]
  max KEY NUMBER [--previous], and min
  append KEY SUFFIX [--length-max N] [--previous]
  list [PREFIX] [--range FIRST END] [--limit N] [--reverse] [--keys-only] [--sort ORDER]
  count [PREFIX] [--range FIRST END] [--limit N]; both also with --min-mod-revision N and the like
  if COMPARE     begins the operations for when it holds, and all further ones
  and COMPARE    right after an if, or after another and
  else           begins those for when one does not hold
  end            ends the if

  COMPARE        exists KEYS, missing KEYS, or WHAT KEYS RELATION OPERAND
  WHAT           value, version, create-revision, mod-revision, lease
  KEYS           KEY, or every key of --prefix PREFIX or --range FIRST END
  ORDER          key, version, create-revision, mod-revision
  RELATION       =, !=, <, >; values are ordered as bytes, not as numbers

Words with blanks stand in double quotes, and \" \\ \t \n \xHH in them for bytes. # begins a remark.
Compares see the keys as they were before; get, list and count see the writes above them. A missing key
has 0 for all numbers, and no compare of its value holds. No key may be written twice. If an operation breaks
a bound or limit, nothing is changed. A put --if-absent that finds its key does nothing, and the others go on;
to stop them, use if missing. If the whole text is one if, and that does not hold, the exit code is 4.
An error counts from 1: "operation 3" among those that were begun, each inner if too; "then 2" among those of an
if or of the whole text, "otherwise 2" among those of an else.)";

// kInvalidArgument begins with "LINE:COLUMN: ". A text that is a single `if` becomes the transaction itself; any other
// becomes its `then`.
StatusOr<v1::TxnRequest> ParseTxn(std::string_view text);

}  // namespace decree::rpc::cli
