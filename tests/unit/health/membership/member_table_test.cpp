#include "health/membership/member_table.h"

#include <gtest/gtest.h>

#include "tests/unit/health/membership/swim_net.h"

namespace muster::health {
namespace {

TEST(MemberTableTest, FindsExactlyTheCurrentMembersDespiteHashCollisions) {
  const auto numbered = [](int i) {
    return Member{card(SwimNet::name_of(i), {"10.0.0.1", 1}), MemberState::Alive, 0, {}, {}};
  };
  Rng rng(1);
  MemberTable table(numbered(0));
  for (int i = 1; i < 8000; ++i) table.insert(numbered(i), rng);
  for (int i = 1; i < 8000; i += 2) table.erase(SwimNet::name_of(i));
  for (int i = 8000; i < 12000; i += 2) table.insert(numbered(i), rng);  // reuses the freed slots
  for (int i = 0; i < 12000; ++i) {
    const Member* found = table.find(SwimNet::name_of(i));
    ASSERT_EQ(found == nullptr ? "" : found->name(), i % 2 == 0 ? SwimNet::name_of(i) : "");
  }
}

}  // namespace
}  // namespace muster::health
