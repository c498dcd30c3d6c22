// Tests the packing of single values. A round trip of a whole state cannot reveal a member that
// packing loses, because both compared states are packed.
#include <gtest/gtest.h>

#include "base/model/cluster_state.h"
#include "tests/driver/base/wire/random_values.h"

namespace muster {
namespace {

TEST(PackedValues, EveryMemberOfARevisionAndOfASetbackIsKept) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    Rng rng(seed);
    RandomValues values(rng);
    const Revision revision = values.revision();
    EXPECT_TRUE(PackedList<Revision>{revision}.back() == revision) << "seed " << seed;
    const Setback setback = values.setback();
    EXPECT_TRUE(Setbacks{setback}.back() == setback) << "seed " << seed;
  }
}

TEST(PackedValues, AnOrdinaryRevisionAndAMoveAreSmall) {
  const auto packed_size = [](const auto& value) {
    Packer out;
    pack(value, out);
    return out.bytes().size();
  };
  const WallTime at{std::chrono::years(60)};
  Revision revision{.number = 7, .spec = {}, .at = at, .by = "admin"};
  revision.spec.name = "web";
  revision.spec.command = {"/usr/local/bin/web", "--port", "8080"};
  revision.spec.env["VERSION"] = "1.2.3";
  revision.spec.readiness.emplace().path = "/healthz";
  EXPECT_LE(packed_size(revision), 220U);
  EXPECT_LE(packed_size(Setback{.at = at, .what = "moved off n12", .moved_off = "n12"}), 26U);
}

}  // namespace
}  // namespace muster
