#include "health/membership/instability.h"

#include <gtest/gtest.h>

namespace muster::health {
namespace {

constexpr Instant kBegin{std::chrono::hours(1)};

Instability after(int notes, std::size_t members) {
  Instability instability;
  for (int i = 0; i < notes; ++i) instability.note(members, kBegin);
  return instability;
}

TEST(InstabilityTest, ACountThatIsNormalForTheClusterSizeCausesNoBackoff) {
  EXPECT_EQ(Instability().stretch(3, kBegin), 1);
  EXPECT_EQ(after(15, 16).stretch(16, kBegin), 1);
  EXPECT_EQ(after(16, 17).stretch(17, kBegin), 2);
  EXPECT_EQ(after(499, 5000).stretch(5000, kBegin), 1);
  EXPECT_EQ(after(500, 5000).stretch(5000, kBegin), 2);
}

TEST(InstabilityTest, AnyBackoffEndsAfterThreeHalfLives) {
  const Instability instability = after(100'000, 200);
  EXPECT_EQ(instability.stretch(200, kBegin), kStretchMax);
  EXPECT_EQ(instability.stretch(200, kBegin + 2 * kInstabilityHalfLife), 3);
  EXPECT_EQ(instability.stretch(200, kBegin + 3 * kInstabilityHalfLife), 1);
}

}  // namespace
}  // namespace muster::health
