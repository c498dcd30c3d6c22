// Tests which series are removed with their workload or endpoint.
#include "agent/runtime/host/prometheus_stale_series.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

TEST(StaleSeries, GoAtTheSecondSweepWithoutTheirSubject) {
  collector::Instruments instruments;
  StaleSeries stale(instruments);
  View view;
  view.instances[1].workload = "here";
  view.services.services["web"].endpoints[7].workload = "far";
  for (const char* name : {"here", "gone"}) {
    instruments.count("muster_restarts_total", {{"workload", name}});
    instruments.observe("muster_probe_duration_seconds", 1,
                        {{"workload", name}, {"probe", "liveness"}});
  }
  for (const char* instance : {"7", "8"})
    instruments.count("muster_router_requests_total", {{"workload", "far"}, {"copy", instance}});
  instruments.set("muster_workload_wanted", {{"workload", "far"}}, 1);
  const auto shows = [&](const char* text) {
    return instruments.text().find(text) != std::string::npos;
  };

  const Instant start{1h};
  stale.sweep_if_due(view, start);
  stale.sweep_if_due(view, start + 20s);
  EXPECT_TRUE(shows("\"gone\""));
  stale.sweep_if_due(view, start + 30s);
  EXPECT_FALSE(shows("\"gone\""));
  EXPECT_FALSE(shows("copy=\"8\""));
  EXPECT_TRUE(shows("copy=\"7\""));
  EXPECT_TRUE(shows("muster_restarts_total{workload=\"here\"}"));
  EXPECT_TRUE(shows("muster_workload_wanted{workload=\"far\"}"));
}

}  // namespace
}  // namespace muster::agent
