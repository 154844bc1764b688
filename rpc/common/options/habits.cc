#include "rpc/common/options/habits.h"

#include <utility>

namespace decree::rpc {

std::string PointerForHabit(std::string_view typed) {
  static constexpr std::pair<std::string_view, const char*> kHabits[] = {
      {"decree set", "`decree put KEY VALUE`"},
      {"decree SET", "`decree put KEY VALUE`"},
      {"decree ping", "`decree health`"},
      {"decree ttl", "`decree get KEY --json` for the key's lease, and then `decree lease show LEASE`"},
      {"decree lease timetolive", "`decree lease show LEASE`"},
      {"decree get -w", "--json"},
      {"decree get -recurse", "`decree list PREFIX`"},
      {"decree create", "`decree put KEY VALUE --if-absent`"},
      {"decree rm", "`decree del KEY`"},
      {"decree remove", "`decree del KEY`"},
      {"decree ls", "`decree list PREFIX`"},
      {"decree keys", "`decree list PREFIX --keys-only`"},
      {"decree decr", "`decree incr KEY -1`"},
      {"decree kv", "`decree put`, `decree get` or `decree del`"},
      {"decree snapshot", "`decree backup FILE`, and `decreed restore FILE` to restore it"},
      {"decree restore", "`decreed restore FILE` on each node of the new cluster"},
      {"decree endpoint", "`decree health` or `decree status`"},
      {"decree move-leader", "`decree leader transfer NODE`"},
      {"decree make-mirror", "`decree mirror --from-etcd HOST:PORT`"},
      {"decree defrag", "`decree compact`; the store reclaims the space by itself"},
      {"decree dev", "`decreed dev`"},
      {"decree version", "`decree --version`"},
      {"decree get --rev", "`decree history KEY --revision NUMBER --limit 1`"},
      {"decree watch --rev", "--from REVISION"},
      {"decree cas *", "`decree cas KEY NEW --expect OLD`, and quote a value that contains spaces"},
      {"decree member add *", "`decree member add` alone, which prints the command to run on the new machine"},
      {"decreed -dev", "`decreed dev`"},
      {"decreed --dev", "`decreed dev`"},
      {"decreed agent", "`decreed dev` for a local node, or `decreed serve`"},
      {"decreed start", "`decreed dev` for a local node, or `decreed serve`"},
      {"decreed version", "`decreed --version`"},
  };
  for (const auto& [habit, instead] : kHabits) {
    if (habit == typed) return std::string("; use ") + instead;
  }
  return {};
}

}  // namespace decree::rpc
