// The syntax of the commands that read and write keys.

#include <algorithm>
#include <charconv>
#include <concepts>
#include <limits>
#include <memory>
#include <utility>

#include "kv/limits.h"
#include "rpc/cli/leases.h"
#include "rpc/cli/ranges.h"
#include "rpc/cli/recipes.h"
#include "rpc/cli/syntax/arguments.h"
#include "rpc/cli/txn/format.h"
#include "rpc/cli/txn/txn.h"
#include "rpc/cli/update.h"
#include "rpc/cli/writes.h"
#include "rpc/common/options/checks.h"

namespace decree::rpc::cli {
namespace {

// ---- Options ----

// CLI11 would read 010 as octal, and a number that is too large as the largest.
template <typename Number>
Number ParseDecimal(const std::string& option, const std::string& text) {
  Number number = 0;
  const char* const end = text.data() + text.size();
  const bool has_plus = text.starts_with('+') && !text.starts_with("+-");
  const std::from_chars_result parsed = std::from_chars(text.data() + (has_plus ? 1 : 0), end, number);
  if (parsed.ec == std::errc() && parsed.ptr == end) return number;
  using Limits = std::numeric_limits<Number>;
  throw CLI::ValidationError(
      option, StrCat("\"", text, "\" is not a whole number from ", Limits::min(), " to ", Limits::max()));
}

template <typename Number>
CLI::Option* AddNumber(CLI::App& command, const std::string& name, std::function<void(Number)> set, const char* what) {
  const auto parse = [name, set](const std::string& text) { set(ParseDecimal<Number>(name, text)); };
  return command.add_option_function<std::string>(name, parse, what)->type_name("NUMBER");
}

// An option that sets a field of a request.
template <typename Request, typename Number>
CLI::Option* AddField(CLI::App& command, const char* name, Request& request, void (Request::*set)(Number),
                      const char* what) {
  return AddNumber<Number>(
      command, name, [&request, set](Number number) { (request.*set)(number); }, what);
}

void AddGuard(CLI::App& command, Arguments& arguments) {
  const auto set = [&arguments](const std::string& text) {
    const size_t at = text.rfind('@');
    if (at == std::string::npos) throw CLI::ValidationError("--guard", "give KEY@REVISION, such as lock@17");
    v1::Guard& guard = *arguments.header.mutable_guard();
    guard.set_key(text.substr(0, at));
    guard.set_create_revision(ParseDecimal<uint64_t>("--guard", text.substr(at + 1)));
  };
  OnlyOnce(command.add_option_function<std::string>(
               "--guard", set,
               "Write only if KEY exists and was created at REVISION; with revision 0, only if KEY is absent"))
      ->type_name("KEY@REVISION")
      ->transform(Unescaped());
}

void AddLeaseOptions(CLI::App& command, Arguments& arguments) {
  AddTtl(command, "--ttl", arguments.ttl, "Delete the key after this time, through a new lease")
      ->excludes(AddLeaseId(command, "--lease", arguments.lease,
                            "Attach the key to this lease. Without --ttl or --lease the key stops expiring"));
}

CLI::Option* AddPrevious(CLI::App& command, Arguments& arguments) {
  return command.add_flag("--previous", arguments.tells_previous, "Also print the previous value, as KEY<TAB>VALUE");
}

template <typename Request>
CLI::Option_group* AddExpectation(CLI::App& command, Request& request, const char* how_many) {
  CLI::Option_group* const group = command.add_option_group("expected", how_many);
  group->add_option_function<std::string>(
      "--expect", [&request](const std::string& value) { request.set_expected_value(value); },
      "Require this current value, given without escapes");
  AddField(*group, "--expect-version", request, &Request::set_expected_version,
           "Require this version; 0 requires that the key is absent");
  AddField(*group, "--expect-revision", request, &Request::set_expected_mod_revision,
           "Require that the key was last modified at this revision");
  for (CLI::Option* const option : group->get_options()) OnlyOnce(option);
  return group;
}

template <typename Request>
CLI::Option* AddBounds(CLI::App& command, Request& request) {
  const auto set = [&request](const CLI::results_t& bounds) {
    if (bounds.size() > 2) throw CLI::ValidationError("--range", "the option is given more than once; give one range");
    if (!bounds.at(1).empty() && bounds.at(1) < bounds.at(0)) {
      throw CLI::ValidationError("--range", "END comes before FIRST; give the lower bound first, also with --reverse");
    }
    request.set_first(bounds.at(0));
    request.set_end(bounds.at(1));
    return true;
  };
  return command
      .add_option("--range", set, "Select the keys from FIRST up to but excluding END; \"\" leaves a side open")
      ->type_name("FIRST END")
      ->type_size(2)
      ->take_all()
      ->transform(Unescaped());
}

// ---- Writes ----

// Fills in what all writes have.
template <typename Request>
Request Completed(const Arguments& arguments, Request request) {
  *request.mutable_header() = arguments.header;
  if constexpr (requires { request.key(); }) request.set_key(arguments.key);
  if constexpr (requires { request.return_previous(); }) request.set_return_previous(arguments.tells_previous);
  return request;
}

// Whether somebody who does not know if it was carried out can just run it again.
template <typename Request>
constexpr bool kMayBeRepeated = std::same_as<Request, v1::PutRequest> || std::same_as<Request, v1::MaxRequest> ||
                                std::same_as<Request, v1::MinRequest>;

// Makes the write the command that is run.
template <typename Request>
void RunWrite(Arguments& arguments, const Request& request) {
  arguments.has_session = !kMayBeRepeated<Request>;
  arguments.run = [&arguments, request = Completed(arguments, request)](Client& client) mutable {
    StatusOr<std::string> value = ReadValue(arguments.value);
    if (!value.ok()) return Fail(arguments.output, value.status());
    if constexpr (requires { request.value(); }) request.set_value(*std::move(value));
    if constexpr (requires { request.suffix(); }) request.set_suffix(*std::move(value));
    return WithLease(client, arguments.output, arguments.lease, arguments.ttl, [&](uint64_t lease) {
      if constexpr (requires { request.lease(); }) request.set_lease(lease);
      return Write(client, arguments.output, std::move(request));
    });
  };
}

// Makes the command a write of one key. Returns its request, which lives as long, for further options to fill in.
template <typename Request>
Request& MakeWrite(CLI::App& command, Arguments& arguments) {
  const auto request = std::make_shared<Request>();
  AddKey(command, arguments.key, "The key, up to 4,096 bytes")->required();
  AddGuard(command, arguments);
  if constexpr (requires { request->return_previous(); }) AddPrevious(command, arguments);
  command.callback([&arguments, request] { RunWrite(arguments, *request); });
  return *request;
}

void RunSequentialPut(Arguments& arguments) {
  arguments.has_session = true;
  arguments.run = [&arguments](Client& client) {
    const StatusOr<std::string> value = ReadValue(arguments.value);
    if (!value.ok()) return Fail(arguments.output, value.status());
    return WithLease(client, arguments.output, arguments.lease, arguments.ttl, [&](uint64_t lease) {
      return PutSequentialKey(client, arguments.output, arguments.key, *value, lease);
    });
  };
}

void AddPut(CLI::App& app, Arguments& arguments) {
  CLI::App* const put =
      AddCommand(app, "put", "Set the value of a key",
                 {"decree put colour blue", "date | decree put started -", "decree put session/7 alice --ttl 30s",
                  "decree put lock \"$HOSTNAME\" --if-absent", "decree put plan b --guard lock@17"});
  AddKey(*put, arguments.key, "The key, up to 4,096 bytes")->required();
  put->add_option("VALUE", arguments.value, "The value, without escapes, or - to read it from standard input")
      ->required();
  AddGuard(*put, arguments);
  AddLeaseOptions(*put, arguments);
  CLI::Option* const previous = AddPrevious(*put, arguments);
  const CLI::Option* const if_absent =
      put->add_flag("--if-absent")
          ->description("Write only if the key is absent; otherwise print its value and exit with 4")
          ->excludes(previous);
  const CLI::Option* const sequential =
      put->add_flag("--sequential")
          ->description("Append the next number, in 20 digits, to KEY, and print the new key")
          ->excludes(previous, "--if-absent", "--guard");
  put->callback([&arguments, if_absent, sequential] {
    if (sequential->count() > 0) return RunSequentialPut(arguments);
    if_absent->count() > 0 ? RunWrite(arguments, v1::PutIfAbsentRequest()) : RunWrite(arguments, v1::PutRequest());
  });
}

void AddCompareAndSwap(CLI::App& app, Arguments& arguments) {
  CLI::App* const cas =
      AddCommand(app, "cas", "Compare and swap: set a key if it matches a condition, or else print it and exit with 4",
                 {"decree cas colour green --expect blue", "decree cas owner \"$HOSTNAME\" --expect-absent",
                  "decree cas colour red --expect-version 3", "decree cas colour --with 'tr a-z A-Z'"});
  AddKey(*cas, arguments.key, "The key, up to 4,096 bytes")->required();
  AddGuard(*cas, arguments);
  AddLeaseOptions(*cas, arguments);
  const auto shared_request = std::make_shared<v1::CompareAndSwapRequest>();
  auto& request = *shared_request;
  CLI::Option* const value =
      cas->add_option("NEW", arguments.value, "The new value, or - to read it from standard input");
  CLI::Option_group* const expected = AddExpectation(*cas, request, "Conditions (give exactly one)");
  expected->add_flag_callback(
      "--expect-absent", [&request] { request.set_expected_absent(true); }, "Require that the key is absent");
  const CLI::Option* const with = expected->add_option("--with")
                                      ->description(
                                          "Instead of NEW, pipe the current value through this shell command and write "
                                          "its exact output. Retries after a concurrent write until --timeout")
                                      ->type_name("COMMAND");
  expected->require_option(1);
  cas->callback([&arguments, shared_request, value, with] {
    if (value->empty() == with->empty()) throw CLI::ValidationError("give either NEW or --with");
    if (with->empty()) return RunWrite(arguments, *shared_request);
    if (arguments.lease != 0 || arguments.ttl != Duration::zero())
      throw CLI::ValidationError("--with keeps the key's lease; leave out --ttl and --lease");
    arguments.has_session = true;
    arguments.run = [&arguments, command = with->as<std::string>()](Client& client) {
      return Update(client, arguments.output, Completed(arguments, v1::CompareAndSwapRequest()), command);
    };
  });
}

void AddIncrement(CLI::App& app, Arguments& arguments) {
  CLI::App* const incr = AddCommand(app, "incr", "Add to a counter and print the result; an absent key counts as 0",
                                    {"decree incr visits", "decree incr seats -2 --min 0"});
  auto& request = MakeWrite<v1::AddRequest>(*incr, arguments);
  request.set_amount(1);
  AddField(*incr, "AMOUNT", request, &v1::AddRequest::set_amount,
           "The amount to add, which may be negative; default: 1");
  AddField(*incr, "--min", request, &v1::AddRequest::set_min, "Reject the write if the result is below this number");
  AddField(*incr, "--max", request, &v1::AddRequest::set_max, "Reject the write if the result is above this number");
}

void AddMaxAndMin(CLI::App& app, Arguments& arguments) {
  CLI::App* const max =
      AddCommand(app, "max", "Raise a counter to at least NUMBER and print the result", {"decree max record 42"});
  AddField(*max, "NUMBER", MakeWrite<v1::MaxRequest>(*max, arguments), &v1::MaxRequest::set_number,
           "The lowest value that the counter has afterwards")
      ->required();
  CLI::App* const min =
      AddCommand(app, "min", "Lower a counter to at most NUMBER and print the result", {"decree min coldest -7"});
  AddField(*min, "NUMBER", MakeWrite<v1::MinRequest>(*min, arguments), &v1::MinRequest::set_number,
           "The highest value that the counter has afterwards")
      ->required();
}

void AddAppend(CLI::App& app, Arguments& arguments) {
  CLI::App* const append =
      AddCommand(app, "append", "Append bytes to the value of a key",
                 {"decree append guests alice,", "date | decree append starts - --length-max 4096"});
  auto& request = MakeWrite<v1::AppendRequest>(*append, arguments);
  append->add_option("SUFFIX", arguments.value, "The bytes to append, or - to read them from standard input")
      ->required();
  AddField(*append, "--length-max", request, &v1::AppendRequest::set_length_max,
           "Reject the write if the value would exceed this many bytes")
      ->check(Between(1, kv::kBaseValueBytesMax));
}

// An unset variable in a script gives an empty bound too.
void WarnOfOpenSide(const Output& output, const v1::DeleteRangeRequest& range) {
  constexpr char kAdvice[] = " key; add --open-ended if that is intended";
  if (range.first().empty())
    Warn(output, StrCat("FIRST of --range is empty, so the range starts at the first", kAdvice));
  if (range.end().empty()) Warn(output, StrCat("END of --range is empty, so the range extends past the last", kAdvice));
}

void AddDelete(CLI::App& app, Arguments& arguments) {
  CLI::App* const del = AddCommand(app, "del", "Delete keys by name, prefix or range",
                                   {"decree del colour", "decree del lock --expect \"$HOSTNAME\"",
                                    "decree del --prefix users/alice/ --yes", "decree del --range log/2024 log/2026",
                                    "decree list users/alice/ --keys-only | xargs -r -d '\\n' decree del --"});
  const auto range = std::make_shared<v1::DeleteRangeRequest>();
  const auto compared = std::make_shared<v1::CompareAndDeleteRequest>();
  const CLI::Option* const keys = AddKeys(*del, arguments.keys);
  const CLI::Option* const prefix =
      OnlyOnce(AddPrefix(*del, "--prefix", *range->mutable_prefix(), "Delete all keys with this prefix"));
  const CLI::Option* const bounds = AddBounds(*del, *range);
  del->add_flag("--yes", arguments.is_sure, "Delete a prefix or range without asking for confirmation");
  const CLI::Option* const open_ended =
      del->add_flag("--open-ended")->description("Do not warn if a side of --range is empty, which leaves it open");
  AddGuard(*del, arguments);
  AddPrevious(*del, arguments);
  const CLI::App* const expected =
      AddExpectation(*del, *compared, "Conditions (at most one, for a single key)")->require_option(0, 1);
  del->callback([=, &arguments] {
    const bool is_range = prefix->count() + bounds->count() > 0;
    if ((keys->count() > 0) == is_range) {
      throw CLI::ValidationError("del", "give either one or more KEYs, or --prefix or --range");
    }
    // A variable of a script that was left empty must not stand for all keys.
    if (is_range && range->prefix().empty() && range->first().empty() && range->end().empty()) {
      throw CLI::ValidationError("del", "the range has no bounds; for all keys, write --range '\\x00' '' --open-ended");
    }
    arguments.has_session = is_range || expected->count_all() > 0;
    if (expected->count_all() > 0) {
      if (keys->count() != 1) throw CLI::ValidationError("del", "the --expect options need exactly one KEY");
      arguments.key = keys->results().front();
      arguments.run = [=, &arguments](Client& client) {
        return DeleteIfAsExpected(client, arguments.output, Completed(arguments, *compared), arguments.tells_previous);
      };
      return;
    }
    arguments.run = [=, &arguments](Client& client) {
      if (bounds->count() > 0 && open_ended->count() == 0) WarnOfOpenSide(arguments.output, *range);
      return is_range ? DeleteRange(client, arguments.output, Completed(arguments, *range), arguments.is_sure)
                      : Delete(client, arguments.output, Completed(arguments, v1::DeleteRequest()), keys->results());
    };
  });
}

void AddTxn(CLI::App& app, Arguments& arguments) {
  CLI::App* const txn =
      AddCommand(app, "txn", "Compare, read and write several keys in one atomic transaction",
                 {"decree txn transfer.txt", "printf 'incr alice -10 --min 0\\nincr bob 10\\n' | decree txn",
                  "printf 'if missing leader\\nput leader me\\nelse\\nget leader\\nend\\n' | decree txn --json"});
  txn->footer(StrCat(kTxnFormat, "\n\n", txn->get_footer()));
  const auto options = std::make_shared<v1::TxnRequest>();
  txn->add_option("FILE", arguments.file, "The file that holds the transaction; default: standard input");
  AddGuard(*txn, arguments);
  AddRead(*txn, arguments.read);
  AddField(*txn, "--keys-max", *options, &v1::TxnRequest::set_keys_max,
           "Reject the transaction if its ranges contain more keys than this")
      ->check(Between(1, kv::kBudgetKeys));
  AddField(*txn, "--bytes-max", *options, &v1::TxnRequest::set_bytes_max,
           "Reject the transaction if it reads or deletes more bytes than this")
      ->check(Between(1, kv::kBudgetBytes));
  txn->callback([&arguments, options] {
    arguments.read.ApplyTo(*options);
    arguments.has_session = true;
    arguments.run = [&arguments, options](Client& client) {
      return Transact(client, arguments.output, arguments.file.empty() ? "-" : arguments.file,
                      Completed(arguments, *options));
    };
  });
}

// ---- Reads ----

void AddGet(CLI::App& app, Arguments& arguments) {
  CLI::App* const get =
      AddCommand(app, "get", "Print the value of a key, or KEY<TAB>VALUE lines for several keys",
                 {"decree get colour", "decree get colour shape --read stale", "decree get colour --json",
                  "decree get colour --read bounded=200ms --prefer nearest",
                  "decree get colour --read at-least=$(decree put colour red --json | jq -r .token)"});
  get->footer("Several keys are read one by one. To read them at one revision, use txn or list.\n\n" +
              get->get_footer());
  CLI::Option* const keys = AddKeys(*get, arguments.keys)->required();
  // What etcd's get does, too.
  const auto refuse = [get](const char* name, const char* instead) {
    get->add_flag_callback(name, [=] { throw CLI::ValidationError(name, instead); })->group("");
  };
  refuse("--prefix", "for many keys, write decree list PREFIX");
  refuse("--range", "for many keys, write decree list --range FIRST END");
  refuse("--revision", "for a key as it was, write decree history KEY --revision NUMBER --limit 1");
  AddRead(*get, arguments.read);
  get->callback([&arguments, keys] {
    arguments.run = [&arguments, keys](Client& client) {
      return Get(client, arguments.output, keys->results(), arguments.read);
    };
  });
}

// Makes the command one that reads a range. Returns its request, which lives as long, for further options to fill in.
v1::RangeRequest& MakeRange(CLI::App& command, Arguments& arguments) {
  using Request = v1::RangeRequest;
  const auto range = std::make_shared<Request>();
  OnlyOnce(AddPrefix(command, "--prefix,PREFIX", *range->mutable_prefix(), "Select the keys with this prefix"));
  AddBounds(command, *range);
  const auto add = [&](const char* name, auto set, const char* what) {
    AddField(command, name, *range, set, what)->check(AtLeast(1));
  };
  add("--limit", &Request::set_limit, "Stop after this many results");
  add("--min-create-revision", &Request::set_min_create_revision, "Select keys created at or after this revision");
  add("--max-create-revision", &Request::set_max_create_revision, "Select keys created at or before this revision");
  add("--min-mod-revision", &Request::set_min_mod_revision, "Select keys last modified at or after this revision");
  add("--max-mod-revision", &Request::set_max_mod_revision, "Select keys last modified at or before this revision");
  AddRevision(command, arguments.number);
  AddRead(command, arguments.read);
  command.callback([&arguments, range] {
    range->set_revision(arguments.number);
    arguments.read.ApplyTo(*range);
    arguments.run = [&arguments, range](Client& client) { return List(client, arguments.output, *range); };
  });
  return *range;
}

void AddSort(CLI::App& command, v1::RangeRequest& range) {
  // In the order of RangeRequest.Sort.
  const std::vector<std::string> names{"key", "version", "create-revision", "mod-revision", "value"};
  const auto set = [&range, names](const std::string& name) {
    range.set_sort(static_cast<v1::RangeRequest::Sort>(std::ranges::find(names, name) - names.begin()));
  };
  command
      .add_option_function<std::string>("--sort", set,
                                        "Sort by this field. Any order other than key is limited to 10,000 keys")
      ->default_str("key")
      ->check(OneOf(names));
}

void AddList(CLI::App& app, Arguments& arguments) {
  CLI::App* const list = AddCommand(app, "list", "Print all keys, a prefix or a range as KEY<TAB>VALUE lines",
                                    {"decree list users/", "decree list --range a n --keys-only",
                                     "decree list jobs/ --sort mod-revision --reverse --limit 10"});
  v1::RangeRequest& range = MakeRange(*list, arguments);
  AddSort(*list, range);
  list->add_flag_callback(
      "--reverse", [&range] { range.set_reverse(true); }, "Sort in descending order");
  CLI::Option* const keys_only = list->add_flag_callback(
      "--keys-only", [&range] { range.set_keys_only(true); }, "Print the keys without their values");
  list->add_flag_callback(
          "--count", [&range] { range.set_count_only(true); }, "Print only the number of keys")
      ->excludes(keys_only);
}

void AddCount(CLI::App& app, Arguments& arguments) {
  CLI::App* const count = AddCommand(app, "count", "Count all keys, a prefix or a range",
                                     {"decree count", "decree count users/ --min-mod-revision 5000"});
  MakeRange(*count, arguments).set_count_only(true);
}

void AddHistory(CLI::App& app, Arguments& arguments) {
  CLI::App* const history = AddCommand(
      app, "history", "Print a key's changes, newest first, as REVISION<TAB>put<TAB>VALUE or REVISION<TAB>del",
      {"decree history colour", "decree history colour --limit 2 --json"});
  const auto request = std::make_shared<v1::HistoryRequest>();
  AddKey(*history, *request->mutable_key(), "The key, up to 4,096 bytes")->required();
  AddField(*history, "--limit", *request, &v1::HistoryRequest::set_limit, "Stop after this many results")
      ->check(AtLeast(1));
  AddField(*history, "--revision", *request, &v1::HistoryRequest::set_revision, "Omit the changes after this revision")
      ->check(AtLeast(1));
  AddRead(*history, arguments.read);
  history->callback([&arguments, request] {
    arguments.read.ApplyTo(*request);
    arguments.run = [&arguments, request](Client& client) { return History(client, arguments.output, *request); };
  });
}

}  // namespace

void AddKeyCommands(CLI::App& app, Arguments& arguments) {
  AddPut(app, arguments);
  AddGet(app, arguments);
  AddDelete(app, arguments);
  AddCompareAndSwap(app, arguments);
  AddIncrement(app, arguments);
  AddMaxAndMin(app, arguments);
  AddAppend(app, arguments);
  AddTxn(app, arguments);
  AddList(app, arguments);
  AddCount(app, arguments);
  AddHistory(app, arguments);
}

}  // namespace decree::rpc::cli
