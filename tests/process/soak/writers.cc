#include "tests/process/soak/writers.h"

#include <algorithm>
#include <utility>

#include <glog/logging.h>

namespace decree::process {
namespace {

constexpr uint64_t kKeysOfAThread = 500;
constexpr uint64_t kValueBytesMax = 4000;
constexpr Duration kPatience = Seconds(30);

std::shared_ptr<Client> MakeClient(const std::vector<std::string>& endpoints) {
  StatusOr<std::unique_ptr<Client>> client =
      Client::Create({.endpoints = endpoints, .timeout = kPatience, .sessions = true});
  CHECK(client.ok()) << client.status();
  return *std::move(client);
}

}  // namespace

Writers::Writers(const std::vector<std::string>& endpoints, int threads, uint64_t seed)
    : client_(MakeClient(endpoints)), keys_(static_cast<size_t>(threads)) {
  Random random(seed);
  for (size_t i = 0; i < keys_.size(); ++i) threads_.emplace_back([this, i, own = random.Fork()] { Run(i, own); });
}

void Writers::MoveTo(const std::vector<std::string>& endpoints) {
  std::shared_ptr<Client> client = MakeClient(endpoints);
  const std::lock_guard lock(mutex_);
  client_.swap(client);  // The former one goes with its last request.
}

std::shared_ptr<Client> Writers::client() const {
  const std::lock_guard lock(mutex_);
  return client_;
}

void Writers::Stop() {
  stops_ = true;
  for (std::thread& thread : threads_) {
    if (thread.joinable()) thread.join();
  }
}

void Writers::Run(size_t thread, Random random) {
  Keys& keys = keys_[thread];
  for (uint64_t number = 0; !stops_; ++number) {
    const std::string key = StrCat("soak/", thread, "/", random.Below(kKeysOfAThread));
    std::optional<std::string> value;
    if (!random.Chance(0.1)) value = StrCat(number, ":") + std::string(random.Below(kValueBytesMax), 'v');
    Possible& possible = keys.try_emplace(key, Possible{std::nullopt}).first->second;
    if (Write(*client(), key, value)) {
      possible = {value};
      ++acknowledged_;
    } else {
      possible.push_back(value);
      ++failed_;
    }
  }
}

bool Writers::Write(Client& client, const std::string& key, const std::optional<std::string>& value) {
  return value.has_value() ? client.Put(key, *value).ok() : client.Delete(key).ok();
}

std::vector<std::string> Writers::FindLosses(Client& client) const {
  std::vector<std::string> losses;
  for (const Keys& keys : keys_) {
    for (const auto& [key, possible] : keys) {
      const auto response = client.Get(key);
      if (!response.ok()) {
        losses.push_back(StrCat(key, " cannot be read: ", response.status().message()));
        continue;
      }
      const std::optional<std::string> found = response->found() ? std::optional(response->kv().value()) : std::nullopt;
      if (std::find(possible.begin(), possible.end(), found) != possible.end()) continue;
      losses.push_back(StrCat(key, " holds ", found.has_value() ? found->substr(0, 20) : "nothing", " and not ",
                              possible.back().has_value() ? possible.back()->substr(0, 20) : "nothing"));
    }
  }
  return losses;
}

}  // namespace decree::process
