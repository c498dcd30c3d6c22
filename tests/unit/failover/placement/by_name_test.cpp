#include "failover/placement/by_name.h"

#include <map>

#include <gtest/gtest.h>

#include "base/rng.h"

namespace muster::failover {
namespace {

TEST(ByName, BehavesLikeAMapAndKeepsAddressesStable) {
  Rng rng(1);
  ByName<int> table;
  std::map<std::string, const int*> places;
  for (int step = 0; step < 20'000; ++step) {
    const std::string name = std::to_string(rng.below(300));
    const auto known = places.find(name);
    ASSERT_EQ(table.find(name), known == places.end() ? nullptr : known->second) << step;
    if (rng.below(2) == 0) {
      places.emplace(name, &table[name]);
    } else {
      table.erase(name);
      places.erase(name);
    }
  }
}

}  // namespace
}  // namespace muster::failover
