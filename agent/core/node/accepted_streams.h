// Tracks the streams that other agents have opened to this one, and who is at their other ends.
//
// A core; owned by Node. A stream is anonymous until its Hello is accepted, and is closed if the
// Hello does not arrive in time.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "agent/core/events.h"
#include "agent/core/node/effect_queue.h"
#include "agent/core/node/trust.h"

namespace muster::agent {

class AcceptedStreams {
 public:
  struct Peer {
    std::optional<NodeName> name;  // set once its Hello was accepted
    rpc::Purpose purpose = rpc::Purpose::Agent;
    MasterId master_id = 0;  // the ID of the peer's log, for Purpose::Master
    Instant hello_due{};
  };

  // Pre: `trust` and `effects` outlive this object.
  AcceptedStreams(Trust& trust, EffectQueue& effects) : trust_(trust), effects_(effects) {}

  // Returns false if the stream is closed instead.
  [[nodiscard]] bool accept(const StreamAccepted& event, Instant now);
  [[nodiscard]] const Peer* find(StreamId stream) const;  // null if it is not an accepted stream
  // Pre: find(stream).
  void identify(StreamId stream, const rpc::Hello& hello);
  // Sends `reply` as a refusal of the Hello of `from`, and closes the stream.
  void refuse(StreamId stream, const NodeName& from, rpc::HelloReply reply, Instant now);
  void close(StreamId stream, const std::string& why);
  void close_all(const std::string& why);
  // Call for a stream that has ended. Returns false if it was not an accepted stream.
  bool forget(StreamId stream);

  void tick(Instant now);
  [[nodiscard]] Instant deadline() const {
    return anonymous_.empty() ? kNever : anonymous_.begin()->first;
  }

 private:
  struct Refusal {
    std::string why;
    Instant logged_at{};
  };
  [[nodiscard]] bool should_log_refusal(const NodeName& peer, const std::string& why, Instant now);

  Trust& trust_;
  EffectQueue& effects_;
  std::map<StreamId, Peer> peers_;
  std::set<std::pair<Instant, StreamId>> anonymous_;  // by Peer::hello_due
  std::map<NodeName, Refusal> refusals_;              // the last one logged for each peer
};

// Returns the ID of the log of the master that has sent `hello`.
[[nodiscard]] inline MasterId master_id_of(const rpc::Hello& hello) {
  return hello.master_id != 0 ? hello.master_id : master_id(hello.from);
}

}  // namespace muster::agent
