#pragma once
// The method table of a port: each method's properties, and the code that receives its calls.

#include <list>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>

#include <glog/logging.h>

#include "rpc/transport/method.h"
#include "rpc/transport/method_metrics.h"
#include "rpc/transport/server_call.h"

namespace decree::rpc {

class Methods {
 public:
  // Logs requests that take at least this long, for the methods that are added from now on.
  void LogRequestsSlowerThan(Duration threshold) { slow_after_ = threshold; }
  // Whatever `receive` refers to must outlive all calls.
  template <typename Request, typename Response>
  void Add(Method method, ServerCall::Receive receive) {
    method.request_type = Request::descriptor();
    method.request_prototype = &Request::default_instance();
    method.receive = std::move(receive);
    method.response_type = Response::descriptor();
    // A method without a time limit is meant to take long.
    const bool may_be_slow = method.default_timeout == Duration::max();
    method.metrics = &metrics_.emplace_back(std::string(method.label()), may_be_slow ? Duration::max() : slow_after_);
    const std::string path = method.path;
    CHECK(entries_.try_emplace(path, std::move(method)).second) << path << " is added twice";
  }
  // Null if the port has no such method.
  const Method* Find(const std::string& path) const {
    const auto found = entries_.find(path);
    return found == entries_.end() ? nullptr : &found->second;
  }
  // By path.
  const std::unordered_map<std::string, Method>& entries() const { return entries_; }
  // The full names of the services that the methods belong to.
  std::set<std::string> Services() const {
    std::set<std::string> services;
    for (const auto& [path, method] : entries_) services.emplace(method.service());
    return services;
  }

 private:
  Duration slow_after_ = Duration::max();
  std::list<MethodMetrics> metrics_;
  std::unordered_map<std::string, Method> entries_;
};

}  // namespace decree::rpc
