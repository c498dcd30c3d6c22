#include "agent/core/node/effect_queue.h"

#include <vector>

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

TEST(EffectQueueTest, KeepsTheOrderAndStaysHalted) {
  EffectQueue queue;
  queue.push(BeginLeaving{});
  EXPECT_FALSE(queue.halted());
  queue.push(Halt{0, "done"});
  const std::vector<Effect> taken = queue.take();
  ASSERT_EQ(taken.size(), 2U);
  EXPECT_TRUE(holds_alternative<Halt>(taken[1]));
  EXPECT_TRUE(queue.take().empty());
  EXPECT_TRUE(queue.halted());
}

}  // namespace
}  // namespace muster::agent
