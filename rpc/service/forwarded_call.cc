#include "rpc/service/forwarded_call.h"

#include <algorithm>
#include <utility>

namespace decree::rpc {
namespace {

// The longest time that a forwarded write may take.
constexpr uint64_t kTimeLeftMaxUs = uint64_t{3600} * 1'000'000;

}  // namespace

ForwardedCall::ForwardedCall(std::shared_ptr<Source> source, v1::ForwardedWrite& write)
    : source_(std::move(source)),
      number_(write.number()),
      time_left_(std::chrono::microseconds(std::min(write.time_left_us(), kTimeLeftMaxUs))),
      origin_{.client = write.client(), .connection = write.connection()},
      may_be_shed_(write.may_be_shed()),
      is_member_change_(write.has_member_change()),
      command_(std::move(is_member_change_ ? *write.mutable_member_change() : *write.mutable_command())) {}

void ForwardedCall::Answer(std::string result) const {
  v1::ForwardAnswer* const answer = source_->AddAnswer(number_, result.size());
  if (answer != nullptr) answer->set_result(std::move(result));
}

void ForwardedCall::Fail(const Failure& failure) const {
  v1::ForwardAnswer* const answer = source_->AddAnswer(number_, failure.text.size());
  if (answer != nullptr) *answer->mutable_error() = failure.ToRequestError();
}

}  // namespace decree::rpc
