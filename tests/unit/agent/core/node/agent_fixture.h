// A fixture for tests of one agent that is not a master. The test plays the coordinator n1, and
// injects the agent's events.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "agent/core/node/node.h"

namespace muster::agent {

using namespace std::chrono_literals;

struct AgentTest : testing::Test {
  AgentTest() {
    begin({});
    find_coordinator();
  }
  void begin(Recovered recovered) {
    NodeOptions options;
    options.cluster = "lab";
    options.info.name = "a1";
    options.info.rpc = {"10.0.0.9", 7947};
    options.info.gossip = {"10.0.0.9", 7946};
    options.masters = {{"n1", {"10.0.0.1", 7947}}};
    node.emplace(options, std::move(recovered), Codec{}, WallTime{}, now);
  }
  void find_coordinator() {
    now += 1s;
    inject(Tick{});
    inject(StreamOpened{stream});
    rpc::HelloReply here;
    here.here = true;
    here.coordinator = "n1";
    here.state_version = kStateVersion;
    inject(FrameArrived{stream, here});
  }
  void inject(const Event& event) {
    node->handle(event, now);
    for (Effect& effect : node->take_effects()) {
      if (const auto* open = get_if<OpenStream>(&effect)) stream = open->stream;
      if (const auto* notice = get_if<Notice>(&effect)) lines.push_back(*notice);
      if (const auto* halt = get_if<Halt>(&effect)) ended = halt->exit_code;
      const auto* sent = get_if<SendFrame>(&effect);
      if (sent == nullptr) continue;
      if (holds_alternative<ShutdownNotice>(sent->frame)) ++shutdown_notices;
      const auto* registration = get_if<rpc::Register>(&sent->frame);
      if (registration != nullptr) registrations.push_back(*registration);
    }
  }
  void assign_web() {
    rpc::Assignments assignments;
    assignments.epoch = 1;
    assignments.items.emplace_back();
    assignments.items.back().instance = 7;
    assignments.items.back().spec.name = "web";
    assignments.items.back().spec.command = {"/bin/web"};
    inject(FrameArrived{stream, assignments});
  }
  Instant now{1h};
  StreamId stream = 0;
  std::vector<Notice> lines;
  int shutdown_notices = 0;  // the number that the agent has sent
  std::vector<rpc::Register> registrations;
  std::optional<int> ended;  // the agent's exit status
  std::optional<Node> node;
};

}  // namespace muster::agent
