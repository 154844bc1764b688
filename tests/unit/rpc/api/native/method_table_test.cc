// The client port's method table against the protos.

#include <gmock/gmock.h>
#include <google/protobuf/descriptor.h>
#include <gtest/gtest.h>

#include "tests/unit/rpc/served_node.h"

namespace decree::rpc {
namespace {

TEST(MethodTableTest, HasEveryRpcOfItsServicesWithTheRightTypes) {
  ServedNode node(1);
  const Methods& methods = node.port().methods();
  EXPECT_THAT(methods.Services(), testing::SizeIs(16));
  for (const std::string& name : methods.Services()) {
    const auto* const service = google::protobuf::DescriptorPool::generated_pool()->FindServiceByName(name);
    ASSERT_NE(service, nullptr) << name;
    for (int i = 0; i < service->method_count(); ++i) {
      const google::protobuf::MethodDescriptor& rpc = *service->method(i);
      const Method* const entry = methods.Find(StrCat("/", name, "/", rpc.name()));
      ASSERT_NE(entry, nullptr) << rpc.full_name();
      EXPECT_EQ(entry->request_type, rpc.input_type()) << rpc.full_name();
      EXPECT_EQ(entry->response_type, rpc.output_type()) << rpc.full_name();
    }
  }
}

}  // namespace
}  // namespace decree::rpc
