#include "rpc/api/standard/reflection_service.h"

#include <set>
#include <utility>

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

#include "grpc/reflection/v1alpha/reflection.pb.h"
#include "paxos/base/status.h"
#include "rpc/common/failure.h"
#include "rpc/limits/budget.h"

namespace decree::rpc {
namespace {

using google::protobuf::DescriptorPool;
using google::protobuf::FileDescriptor;
using google::protobuf::FileDescriptorProto;
using grpc::reflection::v1alpha::FileDescriptorResponse;
using Request = grpc::reflection::v1alpha::ServerReflectionRequest;
using Response = grpc::reflection::v1alpha::ServerReflectionResponse;

// No answer is larger; a test makes sure of it.
constexpr size_t kAnswerBytes = 64 << 10;
// How long a question waits for room for its answer.
constexpr Duration kRoomPatience = Seconds(5);

// Adds a file and everything that it imports, each once.
void AddFile(const FileDescriptor& file, std::set<const FileDescriptor*>& added, FileDescriptorResponse& response) {
  if (!added.insert(&file).second) return;
  FileDescriptorProto description;
  file.CopyTo(&description);
  response.add_file_descriptor_proto(description.SerializeAsString());
  for (int i = 0; i < file.dependency_count(); ++i) AddFile(*file.dependency(i), added, response);
}

// The file that is asked for, or null.
const FileDescriptor* FindFile(const Request& request) {
  const DescriptorPool& pool = *DescriptorPool::generated_pool();
  switch (request.message_request_case()) {
    case Request::kFileByFilename:
      return pool.FindFileByName(request.file_by_filename());
    case Request::kFileContainingSymbol:
      return pool.FindFileContainingSymbol(request.file_containing_symbol());
    default:
      return nullptr;
  }
}

Response AnswerTo(const Request& request, const std::set<std::string>& services) {
  Response response;
  response.set_valid_host(request.host());
  *response.mutable_original_request() = request;
  if (request.has_list_services()) {
    for (const std::string& name : services) response.mutable_list_services_response()->add_service()->set_name(name);
    return response;
  }
  if (const FileDescriptor* const file = FindFile(request)) {
    std::set<const FileDescriptor*> added;
    AddFile(*file, added, *response.mutable_file_descriptor_response());
    return response;
  }
  response.mutable_error_response()->set_error_code(grpc::StatusCode::NOT_FOUND);
  response.mutable_error_response()->set_error_message("the requested file or symbol is unknown");
  return response;
}

}  // namespace

// Answers one client, one question at a time.
class ReflectionService::Session final : public Stream<Request, Response> {
 public:
  Session(ReflectionService& owner, std::unique_ptr<ServerCall> call)
      : Stream(owner.sessions_, std::move(call)), owner_(owner) {}

 private:
  void OnMessage() override {
    Request request;
    if (!Take(request)) return;
    wire().SetBusy(true);
    is_answering_ = true;
    taker().WhenRoom(
        owner_.loop_.Now() + kRoomPatience, [] { return Budget::SizeOf(kAnswerBytes); },
        [this, self = shared_from_this(), request](bool has_room) { Answer(request, has_room); });
  }
  void Answer(const Request& request, bool has_room) {
    if (has_ended()) return;
    if (!has_room) return Fail(Overloaded(kNoRoomForAnswer));
    wire().SetBusy(false);
    is_answering_ = false;
    must_read_ = true;
    Send(AnswerTo(request, owner_.methods_.Services()));
  }
  void OnDrained() override {
    if (std::exchange(must_read_, false)) Read();
  }
  bool OwesResponses() const override { return is_answering_; }

  const ReflectionService& owner_;
  bool is_answering_ = false;
  bool must_read_ = false;  // once the answer is written
};

ReflectionService::ReflectionService(Scheduler& loop, Methods& methods, Budget& answers)
    : loop_(loop), methods_(methods), sessions_(answers) {
  methods.Add<Request, Response>(
      {.path = "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", .access = Access::kPublic},
      [this](std::unique_ptr<ServerCall> call) { std::make_shared<Session>(*this, std::move(call))->Begin(); });
}

void ReflectionService::Close() {
  sessions_.Shutdown([] { return AskAnother("the node is shutting down"); });
}

}  // namespace decree::rpc
