#include "tests/process/soak/trouble.h"

#include <signal.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <thread>
#include <utility>

#include <glog/logging.h>

namespace decree::process {
namespace {

constexpr Duration kWellWithin = Seconds(180);

void Sleep(Duration duration) { std::this_thread::sleep_for(std::chrono::nanoseconds(duration)); }

}  // namespace

const std::vector<Trouble::Kind>& Trouble::Kinds() {
  static const std::vector<Kind> kinds = {
      {"kill", &Trouble::Kill},         {"restart", &Trouble::Restart},  {"pause", &Trouble::Pause},
      {"absence", &Trouble::StayAway},  {"kill-all", &Trouble::KillAll}, {"replace", &Trouble::Replace},
      {"rebuild", &Trouble::Rebuild},   {"backup", &Trouble::BackUp},    {"compact", &Trouble::Compact},
      {"transfer", &Trouble::Transfer},
  };
  return kinds;
}

Trouble::Trouble(ProcessCluster& cluster, std::string decree, uint64_t seed,
                 std::function<void(const std::vector<std::string>&)> on_move)
    : cluster_(cluster), decree_(std::move(decree)), random_(seed), on_move_(std::move(on_move)) {
  for (uint32_t node = 1; node <= cluster.size(); ++node) members_.push_back(node);
}

std::string Trouble::Make() {
  const Kind& kind = Kinds()[random_.Below(Kinds().size())];
  ++counts_[kind.name];
  (this->*kind.make)();
  if (problem_.empty() && !WaitFor([this] { return IsWell(); }, kWellWithin)) {
    problem_ = StrCat("the cluster is not well again after: ", kind.name);
    for (const uint32_t node : members_) {
      const auto status = cluster_.NewClientOf(node)->NodeStatus(0);
      problem_ += StrCat("\n  n", node, ": ", status.ok() ? "" : status.status().message());
      if (!status.ok()) continue;
      for (const std::string& text : ProblemsIn(*status)) problem_ += text + "; ";
    }
  }
  return problem_;
}

std::vector<std::string> Trouble::Endpoints() const {
  std::vector<std::string> endpoints;
  for (const uint32_t node : members_) endpoints.push_back(cluster_.Endpoint(node));
  return endpoints;
}

bool Trouble::IsWell() const {
  return std::all_of(members_.begin(), members_.end(), [this](uint32_t node) {
    const auto status = cluster_.NewClientOf(node)->NodeStatus(0);
    return status.ok() && status->is_serving() && ProblemsIn(*status).empty() &&
           status->members_size() == static_cast<int>(members_.size());
  });
}

void Trouble::End(uint32_t node) {
  cluster_.Signal(node, SIGTERM);
  if (const int code = cluster_.Wait(node); code != 0) problem_ = StrCat("n", node, " has ended with ", code);
}

void Trouble::Kill() {
  const uint32_t node = AnyMember();
  cluster_.Kill(node);
  Sleep(random_.Between(Duration(0), Seconds(3)));
  cluster_.Start(node);
}

void Trouble::Restart() {
  const uint32_t node = AnyMember();
  End(node);
  cluster_.Start(node);
}

void Trouble::Pause() {
  const uint32_t node = AnyMember();
  cluster_.Signal(node, SIGSTOP);
  Sleep(random_.Between(Milliseconds(100), Seconds(8)));
  cluster_.Signal(node, SIGCONT);
}

// So long that no log has what it lacks.
void Trouble::StayAway() {
  const uint32_t node = AnyMember();
  cluster_.Kill(node);
  Sleep(random_.Between(Seconds(10), Seconds(40)));
  cluster_.Start(node);
}

void Trouble::KillAll() {
  for (const uint32_t node : members_) cluster_.Kill(node);
  for (const uint32_t node : members_) cluster_.Start(node);
}

void Trouble::Replace() {
  uint32_t& old = members_[random_.Below(members_.size())];
  cluster_.Kill(old);
  const uint32_t next = cluster_.AddSpare();
  cluster_.Join(next, old);
  cluster_.Start(next);
  std::filesystem::remove_all(cluster_.DataDirectory(old));
  old = next;
  on_move_(Endpoints());
}

void Trouble::Rebuild() {
  const uint32_t node = AnyMember();
  End(node);
  cluster_.Rebuild(node);
  cluster_.Start(node);
}

void Trouble::BackUp() {
  std::string endpoints;
  for (const std::string& endpoint : Endpoints()) endpoints += (endpoints.empty() ? "" : ",") + endpoint;
  const std::string file = cluster_.DataDirectory(members_.front()) + ".backup";
  const std::string program = StrCat(decree_, " --endpoints ", endpoints, " --timeout 60s backup ");
  for (const std::string& command : {program + file, program + "--verify " + file}) {
    if (std::system((command + " >/dev/null").c_str()) != 0) problem_ = "failed: " + command;
  }
  std::filesystem::remove(file);
}

void Trouble::Compact() {
  const auto compacted = cluster_.NewClientOf(AnyMember(), Seconds(30))->Compact(0);
  if (!compacted.ok()) problem_ = compacted.status().message();
}

void Trouble::Transfer() {
  // Nobody may be ready just now.
  static_cast<void>(cluster_.NewClientOf(AnyMember(), Seconds(30))->TransferLeadership(0));
}

}  // namespace decree::process
