#pragma once
// A response that may exceed a page. etcd's protocol sends a whole range, or a whole revision of a watch, as one
// message.
//
// The size is not known in advance, so a response first reserves the whole pool, and returns the rest when it is
// complete. A pool thus builds one at a time, and holds less than twice --range-max.
//
// Not thread-safe.

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "rpc/limits/response_pools.h"
#include "rpc/transport/unary_call.h"

namespace decree::rpc::etcd {

class LargeResponse {
 public:
  // `pool` and `wire` must outlive this object.
  LargeResponse(Budget& pool, size_t bytes_max, const ServerCall& wire)
      : pool_(pool), bytes_max_(bytes_max), wire_(wire) {}

  // Calls `then` once, with false if the time ran out or `Close` came first. `then` must keep this object alive.
  void Reserve(Time until, const std::function<void(bool)>& then);
  bool is_reserved() const { return static_cast<bool>(memory_); }
  // Whether a reservation covers `bytes` beside what was added.
  bool Fits(size_t bytes) const { return bytes_ + bytes <= bytes_max_; }
  Failure TooLargeError() const;

  // Appends the fields of `part`. Protobuf parses concatenated messages as one.
  void Add(const google::protobuf::Message& part);
  // Counts memory that the caller holds elsewhere.
  void Count(size_t bytes) { bytes_ += bytes; }
  size_t bytes() const { return bytes_; }

  // Returns what was added, and starts a new response.
  grpc::ByteBuffer TakeBytes();
  // Shrinks the reservation, if any, and hands it over. It must not outlive this object.
  Budget::Piece TakeMemory(size_t bytes);
  // Ends a wait in `Reserve`.
  void Close();

 private:
  Budget& pool_;
  const size_t bytes_max_;
  const ServerCall& wire_;
  std::optional<Budget::Holder> holder_;
  Budget::Piece memory_;
  std::vector<grpc::Slice> slices_;
  size_t bytes_ = 0;
};

// A unary call whose response is `large()` followed by `response()`.
template <typename Request, typename Response>
class LargeCall final : public UnaryCall<Request, Response> {
 public:
  using Base = UnaryCall<Request, Response>;

  LargeCall(std::unique_ptr<ServerCall> wire, Admission& admission, ResponsePools& pools,
            const typename Base::Serve& serve)
      : Base(std::move(wire), &admission, serve), large_(pools.large, pools.large_bytes_max, this->wire()) {}

  LargeResponse& large() { return large_; }

  void Finish() override {
    if (large_.bytes() == 0 && !large_.is_reserved()) return Base::Finish();
    large_.Add(std::exchange(this->response_, {}));
    const grpc::ByteBuffer bytes = large_.TakeBytes();
    memory_ = large_.TakeMemory(bytes.Length());
    this->FinishEncoded(bytes, memory_ ? 0 : bytes.Length());
  }

  void Fail(const Failure& failure) override {
    this->response_ = Response();
    large_.TakeBytes();
    large_.TakeMemory(0);
    Base::Fail(failure);
  }

 private:
  void OnGone() override {
    Base::OnGone();
    large_.Close();
  }

  LargeResponse large_;
  Budget::Piece memory_;  // until the client has read the response
};

template <typename Request, typename Response>
using LargeCallPtr = std::shared_ptr<LargeCall<Request, Response>>;

}  // namespace decree::rpc::etcd
