#pragma once
// Passes tags into a completion queue and out of it, and tells the thread sanitizer about the order. gRPC is built
// without the sanitizer, which therefore cannot see that a tag is taken after it was given, or how gRPC synchronises
// its own threads. In other builds this costs nothing.

#include <grpcpp/completion_queue.h>

#ifdef __SANITIZE_THREAD__
#include <sanitizer/tsan_interface.h>

extern "C" {
void AnnotateIgnoreReadsBegin(const char* file, int line);
void AnnotateIgnoreReadsEnd(const char* file, int line);
void AnnotateIgnoreWritesBegin(const char* file, int line);
void AnnotateIgnoreWritesEnd(const char* file, int line);
}
#endif

namespace decree::rpc {

inline void* GiveTag(void* tag) {
#ifdef __SANITIZE_THREAD__
  __tsan_release(tag);
#endif
  return tag;
}

// Calls the queue's AsyncNext. Only code in gRPC's headers runs inside it, which is instrumented like our own.
inline grpc::CompletionQueue::NextStatus TakeTag(grpc::CompletionQueue& queue, gpr_timespec deadline, void** tag,
                                                 bool* ok) {
#ifdef __SANITIZE_THREAD__
  AnnotateIgnoreReadsBegin(__FILE__, __LINE__);
  AnnotateIgnoreWritesBegin(__FILE__, __LINE__);
#endif
  const auto status = queue.AsyncNext(tag, ok, deadline);
#ifdef __SANITIZE_THREAD__
  AnnotateIgnoreWritesEnd(__FILE__, __LINE__);
  AnnotateIgnoreReadsEnd(__FILE__, __LINE__);
  if (status == grpc::CompletionQueue::GOT_EVENT) __tsan_acquire(*tag);
#endif
  return status;
}

}  // namespace decree::rpc
