// Tests that the autoscaler computes the same counts as Kubernetes' rules for recorded samples.
#include <filesystem>
#include <fstream>
#include <sstream>

#include <gtest/gtest.h>

#include "failover/autoscale/autoscaler.h"

namespace muster::failover {
namespace {

void expect_the_counts_of(const std::filesystem::path& path) {
  std::ifstream file(path);
  std::optional<Autoscaler> scaler;
  ScaleSpec spec;
  std::string name;
  std::uint32_t replicas = 0;
  int loads = 0;
  for (std::string line, word; std::getline(file, line);) {
    std::istringstream in(line);
    if (!(in >> word) || word.starts_with('#')) continue;
    if (word == "load") {
      spec = {};
      in >> name >> spec.min >> spec.max >> replicas;
      for (double target = 0; in >> target;)
        spec.metrics.push_back({{}, millionths_of(target).value()});
      scaler.emplace(replicas, Instant{});
      ++loads;
      continue;
    }
    const Instant now{std::chrono::seconds(std::stoi(word))};
    Autoscaler::Situation situation{replicas};
    std::uint32_t unready = 0;
    for (in >> replicas >> unready; in >> word; in.clear()) {
      Observed& seen = situation.seen.emplace_back(Observed{.unready = unready});
      in >> seen.silent;
      for (double value = 0; in >> value;) seen.values.emplace(seen.values.size(), value);
    }
    EXPECT_EQ(scaler->decide(spec, std::move(situation), now).replicas, replicas)
        << name << ": " << line;
  }
  EXPECT_EQ(loads, 20);
}

TEST(RecordedLoads, GiveTheCountsOfTheModel) { expect_the_counts_of(SCALING_LOADS); }

TEST(RecordedLoads, GiveTheCountsThatKubernetesSet) {
  expect_the_counts_of(std::filesystem::path(SCALING_LOADS).replace_filename("real_loads.txt"));
}

}  // namespace
}  // namespace muster::failover
