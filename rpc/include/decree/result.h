#pragma once
// What a request ends with: an answer, or an error that says what went wrong and what to do next.
//
//   const decree::Result<decree::v1::PutResponse> put = client.Put("colour", "blue");
//   if (!put.ok()) std::cerr << put.status() << '\n';

#include <iosfwd>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "decree/v1/kv.pb.h"

namespace decree {

// Converts to an `absl::Status` and back without losing anything.
class CallStatus {
 public:
  CallStatus() = default;
  explicit CallStatus(absl::Status status) : status_(std::move(status)) {}
  operator absl::Status() const { return status_; }  // NOLINT: so that it can be returned as one

  bool ok() const { return status_.ok(); }
  // kv.proto says what each code means. The library adds kCancelled, and uses kInvalidArgument and
  // kFailedPrecondition also for its own misuse.
  absl::StatusCode code() const { return status_.code(); }
  // A sentence for people.
  std::string message() const { return std::string(status_.message()); }

  // The write may have been carried out, or may yet be, even after later ones. `Client::Settle` finds out.
  bool may_have_happened() const { return detail().outcome() == v1::ErrorDetail::OUTCOME_UNKNOWN; }
  // The same request may succeed later, without anybody's help.
  bool is_transient() const { return detail().transient(); }
  // All that is known about the error; empty if nothing is.
  v1::ErrorDetail detail() const;

 private:
  absl::Status status_;
};

// Prints the message, or "OK".
std::ostream& operator<<(std::ostream& out, const CallStatus& status);

// An `absl::StatusOr` whose status tells more.
template <typename T>
class [[nodiscard]] Result : public absl::StatusOr<T> {
 public:
  using absl::StatusOr<T>::StatusOr;

  CallStatus status() const { return CallStatus(absl::StatusOr<T>::status()); }
};

}  // namespace decree
