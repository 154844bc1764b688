#pragma once
// Serves auth.proto: issues tokens, and lists and changes users and roles.
//
// Not thread-safe.

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "decree/v1/auth.pb.h"
#include "rpc/limits/fair_line.h"
#include "rpc/limits/rate_limiter.h"
#include "rpc/service/auth/auth_options.h"
#include "rpc/service/kv/kv_service.h"

namespace decree::rpc {

class AuthService {
 public:
  using LoginCall = CallPtr<v1::AuthenticateRequest, v1::AuthenticateResponse>;
  using GetCall = CallPtr<v1::GetAuthRequest, v1::GetAuthResponse>;
  using ChangeCall = CallPtr<v1::ChangeAuthRequest, v1::ChangeAuthResponse>;

  // All references must outlive the service. `hashing` runs bcrypt. Enabling authentication returns `warnings`.
  AuthService(Scheduler& loop, KvService& kv, Executor& hashing, AuthOptions options,
              std::vector<std::string> warnings);

  void Serve(const LoginCall& call);
  void Serve(const GetCall& call);
  void Serve(const ChangeCall& call);

 private:
  void Verify(const LoginCall& call);
  void IssueToken(const LoginCall& call, uint64_t generation);
  void List(const GetCall& call);
  void Change(const ChangeCall& call);
  // Applies the operation, and calls `then` once this node has it too, or has waited for that in vain.
  void Write(const AnyCallPtr& call, v1::Command command, const v1::AuthOperation& operation,
             const std::function<void()>& then);
  // Runs `hash` outside the loop when the client's turn comes, and then `done`, unless `admit` returns false or the
  // call has timed out.
  void RunHashing(const AnyCallPtr& call, const std::function<bool()>& admit, const std::function<void()>& hash,
                  const std::function<void()>& done);

  Scheduler& loop_;
  KvService& kv_;
  AccessControl& access_;
  Executor& hashing_;
  const AuthOptions options_;
  const std::vector<std::string> warnings_;
  const std::string recovery_hash_;
  FairLine hashing_queue_{1};
  RateLimiter failed_logins_{{.per_second = 1, .burst = 10}};  // by client and user
};

}  // namespace decree::rpc
