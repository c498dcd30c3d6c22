// Provides the collaborators of the classes that Node owns. The test plays the coordinator.
#pragma once

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "agent/core/instance/supervisor.h"
#include "agent/core/node/effect_queue.h"
#include "agent/core/node/membership.h"
#include "agent/core/node/session.h"

namespace muster::agent {

using namespace std::chrono_literals;

struct NodePartsFixture : testing::Test {
  static NodeInfo own_info() {
    NodeInfo info;
    info.name = "n4";
    info.gossip = {"10.0.0.4", 7946};
    info.rpc = {"10.0.0.4", 7947};
    return info;
  }
  // Registers the session with the coordinator n1.
  void connect() {
    session.tick(now);
    StreamId stream = 0;
    for (const SessionEffect& effect : session.take_effects()) {
      if (const auto* open = get_if<OpenStream>(&effect)) stream = open->stream;
    }
    session.on_opened(stream, now);
    rpc::HelloReply reply;
    reply.here = true;
    reply.coordinator = "n1";
    session.on_frame(stream, reply, now);
    ASSERT_TRUE(session.registered());
    (void)session.take_effects();
  }
  // Empties the session's effects, and returns its frames of type T.
  template <class T>
  std::vector<T> sent() {
    std::vector<T> found;
    for (const SessionEffect& effect : session.take_effects()) {
      const auto* send = get_if<SendFrame>(&effect);
      if (send != nullptr && holds_alternative<T>(send->frame))
        found.push_back(get<T>(send->frame));
    }
    return found;
  }
  // Empties the queue, and returns its effects of type T.
  template <class T>
  std::vector<T> emitted() {
    std::vector<T> found;
    for (const Effect& effect : effects.take()) {
      if (const auto* one = get_if<T>(&effect)) found.push_back(*one);
    }
    return found;
  }

  Instant now{100s};
  WallAnchor wall{now, WallTime{500'000h}};
  Rng rng{1};
  StreamIds ids;
  NodeInfo self = own_info();
  EffectQueue effects;
  Membership membership{health::SwimOptions{}, "test", self, rng, now};
  Session session{
      SessionOptions{}, {{"n1", Address{"10.0.0.1", 7947}}}, rpc::Hello{}, ids, rng, now};
  Supervisor supervisor{"test", self.name, self.rpc.host, wall, rng, {}, now};
};

}  // namespace muster::agent
