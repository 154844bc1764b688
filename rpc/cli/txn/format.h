#pragma once
// Transactions as text, for `decree txn`.

#include <string_view>

#include "decree/v1/kv.pb.h"
#include "paxos/base/status.h"

namespace decree::rpc::cli {

inline constexpr char kTxnFormat[] = R"(A transaction has one statement per line:

  put KEY VALUE [--previous | --if-absent]
  get KEY
  del KEYS [--previous]
  incr KEY [AMOUNT] [--min N] [--max N] [--previous]
  max KEY NUMBER [--previous]
  min KEY NUMBER [--previous]
  append KEY SUFFIX [--length-max N] [--previous]
  list [PREFIX] [--range FIRST END] [--limit N] [--reverse] [--keys-only] [--sort ORDER]
  count [PREFIX] [--range FIRST END] [--limit N]
  if COMPARE     starts the operations that run if all comparisons hold
  and COMPARE    adds a comparison, directly after an if or another and
  else           starts the operations that run if a comparison fails
  end            closes the if

  COMPARE        exists KEYS, missing KEYS, or FIELD KEYS RELATION OPERAND
  FIELD          value, number, version, create-revision, mod-revision or lease
  KEYS           KEY, or every key of --prefix PREFIX or --range FIRST END
  ORDER          key, version, create-revision or mod-revision
  RELATION       =, !=, < or >; value compares bytes, and number compares the value as a whole number

list and count also take the revision filters of `decree list`, such as --min-mod-revision N.
Put words that contain spaces in double quotes. Escapes: \" \\ \t \n \r \xHH. # starts a comment.

Comparisons see the state before the transaction; get, list and count also see the writes above them.
For an absent key all numeric fields are 0 and every value comparison fails. A number comparison fails
if the value is not a whole number. A key may be written only once. If an operation breaks a bound or
limit, nothing changes. A put --if-absent of an existing key does nothing and the other operations still
run; use `if missing` to stop them. The exit code is 4 if the whole transaction is one if and its
comparison fails.

Errors count from 1. "operation 3" is the third operation started, counting nested ifs. "then 2" is the
second operation of an if or of the whole transaction, and "otherwise 2" the second of an else.)";

// kInvalidArgument begins with "LINE:COLUMN: ". A text that is a single `if` becomes the transaction itself; any other
// becomes its `then`.
StatusOr<v1::TxnRequest> ParseTxn(std::string_view text);

}  // namespace decree::rpc::cli
