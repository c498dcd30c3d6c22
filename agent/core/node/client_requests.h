// Passes the requests of this agent's clients to the coordinator, and returns the answers.
//
// A core; owned by Node. A request goes to this node's own Master if that is the coordinator, and
// over the session otherwise.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "agent/core/events.h"
#include "agent/core/hand_overs.h"
#include "agent/core/node/effect_queue.h"
#include "agent/core/node/questions.h"
#include "agent/core/node/session.h"
#include "health/membership/member_table.h"

namespace muster::agent {

class Master;

class ClientRequests {
 public:
  // Pre: all references outlive this object.
  ClientRequests(NodeName self, const WallAnchor& wall, const health::MemberTable& members,
                 Session& session, EffectQueue& effects)
      : self_(std::move(self)),
        wall_(wall),
        members_(members),
        session_(session),
        effects_(effects) {}

  // `master` is this node's Master, or null on a worker.
  void on(const WriteRequested& event, Master* master, Instant now);
  void on(const ReadRequested& event, Master* master, Instant now);
  void on(const MastersChangeRequested& event, Master* master, Instant now);
  void on(const JoinRequested& event, Master* master, Instant now);
  void on(const RotationRequested& event, Master* master, Instant now);
  void on(const CertifyRequested& event, Master* master, Instant now);
  // Returns an ID for another request to the coordinator, which no client's request will have.
  [[nodiscard]] std::uint64_t next_id() { return questions_.next_id(); }

  void on_reply(const rpc::WriteReply& reply);
  void on_reply(const rpc::ReadReply& reply);
  // Call with an answer from this node's Master. Returns false if the client must not get the
  // answer, because the request is repeated with the next coordinator.
  [[nodiscard]] bool answered_here(const WriteDone& done, Instant now) {
    return questions_.answered_here(done, now);
  }
  void on_progress(Instant now) { questions_.on_progress(now); }  // on the session's stream
  void on_registered(const NodeName& coordinator);
  void on_coordinator_lost(const std::string& why);

  void tick(Instant now);
  [[nodiscard]] Instant deadline() const {
    return std::min(questions_.deadline(), hand_overs_.deadline());
  }

 private:
  // Sends `frame`, which carries `id`, to a coordinator on another node.
  void forward(std::uint64_t id, std::uint64_t request, rpc::Frame frame, Duration timeout,
               Instant now);

  NodeName self_;
  const WallAnchor& wall_;
  const health::MemberTable& members_;
  Session& session_;
  EffectQueue& effects_;
  Questions questions_;
  HandOvers hand_overs_;
};

}  // namespace muster::agent
