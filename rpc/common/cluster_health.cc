#include "rpc/common/cluster_health.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"
#include "rpc/common/version_skew.h"

namespace decree::rpc {
namespace {

using v1::Problem;
using NodeStatus = v1::NodeStatusResponse;

constexpr uint64_t kLagSlotsMax = 1000;

// The options with which the node's directory would be formatted now.
std::vector<std::string> FoundingOptions(const NodeStatus& status) {
  std::vector<std::string> options;
  for (const v1::Member& member : status.members()) {
    options.push_back(StrCat("--member ", member.id(), "=", member.peer_address(), ",", member.client_address()));
  }
  options.push_back(StrCat("--q1 ", status.q1()));
  options.push_back(StrCat("--q2 ", status.q2()));
  options.push_back(StrCat("--lease-time ", status.lease_ms(), "ms"));
  return options;
}

// Empty unless `a` has something that shows it to belong to another cluster than `b`.
std::string Difference(const NodeStatus& a, const NodeStatus& b) {
  constexpr char kSplit[] = ", so they do not share data";
  if (a.cluster() != b.cluster()) {
    return StrCat(NodeName(a), " belongs to cluster \"", a.cluster(), "\", and ", NodeName(b), " to \"", b.cluster(),
                  "\"", kSplit, "; check the addresses");
  }
  // After the bootstrap, the members may differ while a change spreads.
  if (a.cluster_id() != 0 || b.cluster_id() != 0) {
    if (a.cluster_id() == 0 || b.cluster_id() == 0 || a.cluster_id() == b.cluster_id()) return {};
    return StrCat(NodeName(a), " and ", NodeName(b), " belong to two clusters that are both named \"", a.cluster(),
                  "\"", kSplit, "; check the addresses");
  }
  const std::vector<std::string> options = FoundingOptions(b);
  for (const std::string& option : FoundingOptions(a)) {
    if (std::ranges::count(options, option) > 0) continue;
    return StrCat(NodeName(a), " was formatted with `", option, "`, and ", NodeName(b), " was not", kSplit,
                  "; format all with the same options");
  }
  return {};
}

const Problem* FindReported(const NodeStatus& node, Problem::Code code) {
  for (const Problem& problem : node.problems()) {
    if (problem.code() == code) return &problem;
  }
  return nullptr;
}

// Adds a node's report, or merges it with another node's report of the same cause.
void Merge(const Problem& problem, uint32_t reporter, std::vector<Finding>& findings) {
  auto same = std::ranges::find_if(findings, [&problem](const Finding& finding) {
    const Problem& other = finding.problem;
    return other.code() == problem.code() &&
           (problem.peer() != 0 ? other.peer() == problem.peer() : other.text() == problem.text());
  });
  Finding& finding = same != findings.end() ? *same : findings.emplace_back();
  finding.reporters.insert(reporter);
  if (problem.lasting_ms() >= finding.problem.lasting_ms()) finding.problem = problem;
}

class Diagnosis {
 public:
  explicit Diagnosis(const std::vector<NodeAnswer>& answers) : answers_(answers) {
    for (const NodeAnswer& answer : answers) {
      if (!answer.status.ok()) continue;
      const NodeStatus& node = *answer.status;
      nodes_.push_back(&node);
      if (newest_ == nullptr || node.applied_index() > newest_->applied_index()) newest_ = &node;
      has_leader_ |= node.is_serving();
      is_read_only_ |= node.refuses_writes();
      if (FindReported(node, Problem::CODE_NO_QUORUM) != nullptr) isolated_.insert(node.node());
    }
    for (const NodeAnswer& answer : answers) {
      if (const uint32_t id = NodeIdOf(answer, answers); !answer.status.ok() && id != 0) down_.insert(id);
    }
    // A node may have responded at another of its addresses.
    for (const NodeStatus* node : nodes_) down_.erase(node->node());
  }

  ClusterHealth Run() && {
    if (nodes_.empty()) {
      Add(Problem::CODE_PEER_UNREACHABLE, "no node responds; check --endpoints, and that the nodes are running");
    } else if (!AddSplit()) {
      const bool lacks_quorum = AddLostQuorum();
      if (!lacks_quorum) AddDownMembers();
      for (const NodeStatus* node : nodes_) AddReported(*node, lacks_quorum);
      AddSymptoms();
      AddUnknownEndpoints();
    }
    for (const NodeStatus* node : nodes_) {
      for (const Problem& warning : node->warnings()) health_.warnings.push_back({warning, {node->node()}});
    }
    if (const auto skew = FindVersionSkew(nodes_)) health_.warnings.push_back({*skew, {}});
    if (!health_.problems.empty()) health_.verdict = Verdict::kDegraded;
    if (is_read_only_) health_.verdict = Verdict::kReadOnly;
    if (!has_leader_) health_.verdict = Verdict::kUnavailable;
    return std::move(health_);
  }

 private:
  Problem& Add(Problem::Code code, std::string text, uint32_t peer = 0) {
    Problem& problem = health_.problems.emplace_back().problem;
    problem.set_code(code);
    problem.set_text(std::move(text));
    problem.set_peer(peer);
    return problem;
  }

  // The longest-lasting report with this code about a member, or null.
  const Problem* FindAbout(uint32_t peer, Problem::Code code) const {
    const Problem* found = nullptr;
    for (const NodeStatus* node : nodes_) {
      for (const Problem& problem : node->problems()) {
        if (problem.code() != code || problem.peer() != peer) continue;
        if (found == nullptr || problem.lasting_ms() > found->lasting_ms()) found = &problem;
      }
    }
    return found;
  }

  std::set<uint32_t> Voters() const {
    std::set<uint32_t> voters;
    for (const v1::Member& member : newest_->members()) {
      if (member.voter()) voters.insert(member.id());
    }
    return voters;
  }

  bool AddSplit() {
    for (const NodeStatus* a : nodes_) {
      for (const NodeStatus* b : nodes_) {
        std::string difference = Difference(*a, *b);
        if (difference.empty()) continue;
        Add(Problem::CODE_PEER_REJECTED, std::move(difference));
        return true;
      }
    }
    return false;
  }

  bool AddLostQuorum() {
    const std::set<uint32_t> voters = Voters();
    std::set<uint32_t> lost = voters;
    std::erase_if(lost, [this](uint32_t id) { return !down_.contains(id); });
    // A survivor takes an election timeout to notice that it has lost its leader or its quorum.
    const auto is_disconnected = [this](uint32_t id) {
      return FindAbout(id, Problem::CODE_PEER_UNREACHABLE) != nullptr;
    };
    if (!lost.empty() && voters.size() - std::ranges::count_if(lost, is_disconnected) < newest_->q2())
      has_leader_ = false;
    const size_t needed = std::max(newest_->q1(), newest_->q2());
    if (has_leader_ || newest_->cluster_id() == 0 || lost.empty() || voters.size() - lost.size() >= needed)
      return false;
    Add(Problem::CODE_NO_QUORUM,
        StrCat(
            "no quorum: there is no response from ", NodeNames(lost), ", and ", needed, " of ", voters.size(),
            " voting members are needed. Only stale reads work. Start the missing members, or make them reachable. If "
            "they are permanently lost, create a new cluster from a surviving node with `decreed backup` and `decreed "
            "restore`"));
    return true;
  }

  void AddDownMembers() {
    for (const uint32_t id : down_) {
      if (FindAbout(id, Problem::CODE_OLD_DIRECTORY) != nullptr) continue;
      std::string text = StrCat("n", id, " does not respond. Start it, or check that it is reachable");
      // A membership change is a write.
      if (has_leader_ && !is_read_only_) {
        text += Voters().contains(id)
                    ? StrCat("; if its disk is lost, replace it with `decreed join --replace n", id, "`")
                    : StrCat("; if it is not needed, run `decree member remove n", id, "`");
      }
      const Problem* const reported = FindAbout(id, Problem::CODE_PEER_UNREACHABLE);
      Add(Problem::CODE_PEER_UNREACHABLE, std::move(text), id)
          .set_lasting_ms(reported != nullptr ? reported->lasting_ms() : 0);
    }
  }

  void AddReported(const NodeStatus& node, bool lacks_quorum) {
    std::string broken_links;
    for (const Problem& problem : node.problems()) {
      if (problem.code() == Problem::CODE_NO_QUORUM) continue;
      if (problem.code() == Problem::CODE_PEER_UNREACHABLE) {
        if (down_.contains(problem.peer())) continue;
        if (isolated_.contains(node.node())) broken_links += "; " + problem.text();
        if (!lacks_quorum && (isolated_.contains(node.node()) || isolated_.contains(problem.peer()))) continue;
      }
      Merge(problem, node.node(), health_.problems);
    }
    const Problem* const no_quorum = FindReported(node, Problem::CODE_NO_QUORUM);
    if (no_quorum == nullptr || lacks_quorum) return;
    Problem explained = *no_quorum;
    explained.mutable_text()->append(broken_links);
    Merge(explained, node.node(), health_.problems);
  }

  // States that need a line unless a reported cause explains them.
  void AddSymptoms() {
    const auto has = [this](Problem::Code code) {
      return std::ranges::any_of(health_.problems,
                                 [code](const Finding& found) { return found.problem.code() == code; });
    };
    if (!has_leader_ && !has(Problem::CODE_NO_QUORUM) && !has(Problem::CODE_NOT_SERVING)) {
      Add(Problem::CODE_NOT_SERVING,
          "there is no leader, so only stale reads work; if no election succeeds within seconds, check the nodes' "
          "logs");
    }
    if (is_read_only_ && !has(Problem::CODE_DISK_SPACE) && !has(Problem::CODE_ALARM)) {
      Add(Problem::CODE_DISK_SPACE, "the leader rejects writes, because of a full disk or an alarm; reads still work");
    }
    for (const NodeAnswer& answer : answers_) {
      if (!answer.status.ok() || isolated_.contains(answer.status->node())) continue;
      const NodeStatus& node = *answer.status;
      const uint64_t lag = answer.is_caught_up ? 0 : LagOf(node, NewestChosen(answers_));
      if (lag > kLagSlotsMax || node.has_snapshot()) {
        Add(Problem::CODE_NOT_SERVING,
            StrCat(NodeName(node), " is ", lag,
                   " slots behind, and catching up; if its lag grows, check its disk and network"),
            node.node());
      } else if (has_leader_ && !node.is_serving() && node.problems().empty()) {
        Add(Problem::CODE_NOT_SERVING,
            StrCat(NodeName(node), " has not heard from the leader; if this lasts, check the network between them"),
            node.node());
      }
    }
  }

  void AddUnknownEndpoints() {
    // They may be other names of the members that are down.
    if (!down_.empty()) return;
    for (const NodeAnswer& answer : answers_) {
      if (answer.status.ok()) continue;
      Add(Problem::CODE_PEER_UNREACHABLE,
          StrCat(answer.endpoint, " does not respond",
                 NodeIdOf(answer, answers_) == 0
                     ? ". No member has this address; correct --endpoints"
                     : ", but its member does at another address; see `decree member update-address`"));
    }
  }

  const std::vector<NodeAnswer>& answers_;
  std::vector<const NodeStatus*> nodes_;  // those that responded
  const NodeStatus* newest_ = nullptr;    // the one with the newest membership
  std::set<uint32_t> down_;               // members that did not respond
  std::set<uint32_t> isolated_;           // members that responded, but cannot reach a quorum
  bool has_leader_ = false;
  bool is_read_only_ = false;
  ClusterHealth health_;
};

}  // namespace

ClusterHealth JudgeCluster(const std::vector<NodeAnswer>& answers) { return Diagnosis(answers).Run(); }

const char* NameOf(Verdict verdict) {
  switch (verdict) {
    case Verdict::kHealthy:
      return "healthy";
    case Verdict::kDegraded:
      return "degraded";
    case Verdict::kReadOnly:
      return "read-only";
    case Verdict::kUnavailable:
      break;
  }
  return "unavailable";
}

std::string NodeNames(const std::set<uint32_t>& nodes) { return "n" + absl::StrJoin(nodes, ", n"); }

uint32_t NodeIdOf(const NodeAnswer& answer, const std::vector<NodeAnswer>& answers) {
  if (answer.status.ok()) return answer.status->node();
  // A replacement may reuse an address, and has the higher id.
  uint32_t id = 0;
  for (const NodeAnswer& other : answers) {
    if (!other.status.ok()) continue;
    for (const v1::Member& member : other.status->members()) {
      if (member.client_address() == answer.endpoint) id = std::max(id, member.id());
    }
  }
  return id;
}

uint64_t NewestChosen(const std::vector<NodeAnswer>& answers) {
  uint64_t newest = 0;
  for (const NodeAnswer& answer : answers) {
    if (answer.status.ok()) newest = std::max(newest, answer.status->chosen_index());
  }
  return newest;
}

uint64_t LagOf(const v1::NodeStatusResponse& status, uint64_t newest_chosen) {
  return newest_chosen - std::min(newest_chosen, status.applied_index());
}

}  // namespace decree::rpc
