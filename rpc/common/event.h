#pragma once
// The end of an operation on a completion queue. The event's address is the operation's tag.

namespace decree::rpc {

// An event must live until its operation has ended.
class Event {
 public:
  // `ok` is false if the operation failed, or was given up because the call or the server ended.
  virtual void OnEvent(bool ok) = 0;

 protected:
  ~Event() = default;
};

// An event that calls a method of its owner.
template <typename Owner, void (Owner::*kMethod)(bool)>
class MemberEvent final : public Event {
 public:
  explicit MemberEvent(Owner* owner) : owner_(owner) {}
  void OnEvent(bool ok) override { (owner_->*kMethod)(ok); }

 private:
  Owner* const owner_;
};

}  // namespace decree::rpc
