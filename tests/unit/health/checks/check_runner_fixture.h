// Drives a CheckRunner with one check.
#pragma once

#include <gtest/gtest.h>

#include "health/checks/check_runner.h"

namespace muster::health {

using namespace std::chrono_literals;

struct CheckRunnerTest : testing::Test {
  CheckRunnerTest() {
    spec.probe.period = 1s;
    spec.probe.timeout = 500ms;
  }
  void order(std::uint64_t stamp = 1) {
    runner.on_orders({.run = {{spec, stamp, {}, {}, bool(spec.on_failure)}}}, now);
  }
  // Advances the time, and returns the runs that start meanwhile.
  std::vector<RunCheck> advance(Duration time) {
    std::vector<RunCheck> probes;
    const Instant until = now + time;
    for (; runner.deadline(false) <= until; take(probes))
      runner.tick(now = std::max(now, runner.deadline(false)));
    now = until;
    return probes;
  }
  void take(std::vector<RunCheck>& probes) {
    for (CheckEffect& effect : runner.take_effects()) {
      if (auto* probe = get_if<RunCheck>(&effect)) probes.push_back(*probe);
      if (auto* action = get_if<RunAction>(&effect)) actions.push_back(*action);
      if (auto* save = get_if<SaveChecks>(&effect)) saved = save->checks;
    }
  }
  // Completes one run for each result, and returns the report that the coordinator then gets.
  CheckReport run(std::initializer_list<CheckState> results) {
    for (const CheckState result : results) {
      std::vector<RunCheck> probes = advance(1s);
      if (spec.on_failure)
        has_coordinator ? runner.on_registered(now) : runner.on_coordinator_lost(now);
      runner.on(
          CheckEnded{
              spec.name, probes.at(probes.size() - 1).run, {result, std::string(to_text(result))}},
          now);
      for (std::size_t i = 0; i + 1 < probes.size(); ++i)
        runner.on(CheckEnded{spec.name, probes[i].run, {}}, now);
      if (has_coordinator) runner.on_orders(answer, now);
      take(probes);
    }
    runner.on_registered(now);
    return runner.take_reports(now).at(0).items.at(0);
  }

  WallAnchor wall{{}, WallTime(1000h)};
  Instant now{1h};
  CheckRunner runner{wall};
  CheckSpec spec{.name = "shop"};
  bool has_coordinator = true;
  CheckOrders answer{.repair = {"shop"}};  // after each run
  std::vector<RunAction> actions;
  SavedChecks saved;
};

}  // namespace muster::health
