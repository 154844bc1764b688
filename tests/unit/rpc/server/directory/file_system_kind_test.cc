#include "rpc/server/directory/file_system_kind.h"

#include <linux/magic.h>

#include <gtest/gtest.h>

namespace decree::rpc {
namespace {

TEST(FileSystemKindTest, NamesOnlyCopyOnWriteFileSystems) {
  EXPECT_EQ(CopyOnWriteName(BTRFS_SUPER_MAGIC), "btrfs");
  EXPECT_EQ(CopyOnWriteName(EXT4_SUPER_MAGIC), "");
  EXPECT_EQ(CopyOnWriteName(XFS_SUPER_MAGIC), "");
}

}  // namespace
}  // namespace decree::rpc
