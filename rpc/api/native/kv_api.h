#pragma once
// Serves decree.v1.KV: its entries in the method table, which pass unary calls and pipelined requests to `KvService`.
//
// Not thread-safe.

#include <memory>
#include <string>
#include <vector>

#include "rpc/api/native/pipeline_service.h"
#include "rpc/limits/admission.h"
#include "rpc/limits/budget.h"
#include "rpc/service/kv/kv_service.h"
#include "rpc/transport/methods.h"

namespace decree::rpc {

class KvApi {
 public:
  // All references must outlive this object, and this object all calls.
  KvApi(EventLoop& loop, Methods& methods, KvService& service, Admission& admission, Budget& answers);

  // Writes the pipelines' responses. Call it after `KvService::BeforeTurn` and after `KvService::AfterTurn`.
  void Flush() { pipelines_.Flush(); }
  // Reads no more from the pipelines, which end once their requests in progress are answered.
  void ClosePipelines();
  // Whether requests have arrived that were not admitted yet.
  bool has_unserved() const { return pipelines_.has_unserved(); }

 private:
  template <typename Request, typename Response>
  void Offer(Methods& methods, Method method);
  void OfferStreamRange(Methods& methods, Budget& answers);
  void OnPipelined(const std::shared_ptr<PipelineService::Pipeline>& pipeline, PipelineService::Timing timing,
                   v1::PipelinedRequest& wire, Admission::Place place);

  KvService& service_;
  Admission& admission_;
  std::vector<MethodMetrics*> pipelined_metrics_;  // by `PipelinedRequest::request_case`
  PipelineService pipelines_;
};

}  // namespace decree::rpc
