// How do tests speak to UnitInstances?
#pragma once

#include <gtest/gtest.h>

#include "agent/runtime/workloads/unit_instances.h"

namespace muster::agent {

// The test is systemd and the agent.
struct UnitCopiesTest : testing::Test {
  void SetUp() override { copies.on_connected(); }

  static WorkloadSpec spec_of(const std::string& unit) {
    WorkloadSpec spec;
    spec.name = "web";
    spec.driver = "systemd";
    spec.unit = unit;
    if (unit.empty()) spec.command = {"/bin/web"};
    return spec;
  }
  static UnitState state_of(const std::string& unit, const std::string& active,
                            const std::string& sub, std::uint64_t pid = 0) {
    UnitState state;
    state.id = unit;
    state.load = "loaded";
    state.active = active;
    state.sub = sub;
    state.restart = "no";
    state.result = "success";
    state.main_pid = pid;
    state.tried_at = 1;
    return state;
  }
  static UnitState failed(const std::string& unit, std::uint64_t status) {
    UnitState state = state_of(unit, "failed", "failed");
    state.result = "exit-code";
    state.exit_code = 1;
    state.exit_status = status;
    return state;
  }

  void take() {
    orders = copies.take_orders();
    events = copies.take_events();
  }
  template <class T>
  std::vector<T> ordered() {
    std::vector<T> found;
    for (const UnitOrder& order : orders) {
      if (const auto* one = get_if<T>(&order)) found.push_back(*one);
    }
    return found;
  }
  template <class T>
  std::vector<T> told() {
    std::vector<T> found;
    for (const Event& event : events) {
      if (const auto* one = get_if<T>(&event)) found.push_back(*one);
    }
    return found;
  }
  void start(const std::string& unit, InstanceId instance = 7) {
    copies.start(StartProcess{instance, 1, spec_of(unit), {}});
    take();
  }
  void stop(const std::string& unit, Signal signal = Signal::Terminate, InstanceId instance = 7) {
    copies.signal(SignalProcess{instance, 0, 1, signal, spec_of(unit)});
    take();
  }
  void read(const std::string& unit, const UnitState& state) {
    copies.on_read(unit, state);
    take();
  }
  void signalled(const std::string& unit, const UnitState& state) {
    *copies.signalled(unit) = state;
    copies.on_signalled(unit);
    take();
  }
  void queued(const std::string& unit, const std::string& job = "/job/1") {
    copies.on_queued(unit, job);
    take();
  }
  void job_ended(const std::string& result = "done") {
    copies.on_job_ended("/job/1", result);
    take();
  }
  // A unit of the node, or a command, runs as process 100.
  void running(const std::string& unit) {
    start(unit);
    const std::string name = unit.empty() ? kCommand : unit;
    read(name, state_of(name, "inactive", "dead"));
    queued(name);
    signalled(name, state_of(name, "active", "running", 100));
    job_ended();
    read(name, state_of(name, "active", "running", 100));
  }

  static constexpr const char* kCommand = "muster-lab-web-7.service";
  static constexpr const char* kUnit = "db.service";
  UnitInstances copies{{"lab", 4711}};
  std::vector<UnitOrder> orders;
  std::vector<Event> events;
};

}  // namespace muster::agent
