// The fixture for the tests of UnitInstances.
#pragma once

#include <gtest/gtest.h>

#include "agent/runtime/units/unit_instances.h"

namespace muster::agent {

// The test plays the roles of systemd and of the agent.
struct UnitInstancesTest : testing::Test {
  void SetUp() override { instances.on_connected(); }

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
    orders = instances.take_orders();
    events = instances.take_events();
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
  std::vector<T> reported() {
    std::vector<T> found;
    for (const Event& event : events) {
      if (const auto* one = get_if<T>(&event)) found.push_back(*one);
    }
    return found;
  }
  void start(const std::string& unit, InstanceId instance = 7) {
    instances.start(StartProcess{instance, 1, spec_of(unit), {}});
    take();
  }
  void stop(const std::string& unit, Signal signal = Signal::Terminate, InstanceId instance = 7) {
    instances.signal(SignalProcess{instance, 0, 1, signal, spec_of(unit)});
    take();
  }
  void read(const std::string& unit, const UnitState& state) {
    instances.on_read(unit, state);
    take();
  }
  void signalled(const std::string& unit, const UnitState& state) {
    *instances.signalled(unit) = state;
    instances.on_signalled(unit);
    take();
  }
  void queued(const std::string& unit, const std::string& job = "/job/1") {
    instances.on_queued(unit, job);
    take();
  }
  void job_ended(const std::string& result = "done") {
    instances.on_job_ended("/job/1", result);
    take();
  }
  // Starts a unit, or a command if `unit` is empty, with process 100 as its main process.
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
  UnitInstances instances{{"lab", 4711}};
  std::vector<UnitOrder> orders;
  std::vector<Event> events;
};

}  // namespace muster::agent
