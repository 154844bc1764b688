#include "rpc/api/etcd/large_response.h"

#include <utility>

#include "rpc/api/etcd/errors.h"

namespace decree::rpc::etcd {

void LargeResponse::Reserve(Time until, const std::function<void(bool)>& then) {
  if (is_reserved() || wire_.is_ending()) return then(!wire_.is_ending());
  if (!holder_.has_value()) {
    holder_.emplace(pool_, wire_.connection()->client(), [this] { return wire_.connection()->CutOff(); });
  }
  holder_->Await(Budget::Size::kLarge, until, [this, then](bool has_capacity) {
    if (has_capacity) {
      memory_ = holder_->Charge(bytes_max_);
      memory_.Excuse();
    }
    then(has_capacity);
  });
}

Failure LargeResponse::TooLargeError() const {
  return Verbatim(absl::StatusCode::kResourceExhausted,
                  StrCat("the response needs more memory than the node's --range-max of ", bytes_max_ >> 20,
                         " MiB; ask for fewer keys at a time, or raise that option"));
}

void LargeResponse::Add(const google::protobuf::Message& part) {
  bytes_ += slices_.emplace_back(part.SerializeAsString()).size();
}

grpc::ByteBuffer LargeResponse::TakeBytes() {
  bytes_ = 0;
  const std::vector<grpc::Slice> slices = std::exchange(slices_, {});
  return {slices.data(), slices.size()};
}

Budget::Piece LargeResponse::TakeMemory(size_t bytes) {
  // A new piece, so that the time to build the response does not count as the client's delay.
  return std::exchange(memory_, {}) ? holder_->Charge(bytes) : Budget::Piece();
}

void LargeResponse::Close() {
  if (holder_.has_value()) holder_->Close();
}

}  // namespace decree::rpc::etcd
