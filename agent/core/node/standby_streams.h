// Keeps a stream open to each master that is not the coordinator, so that the agents of a large
// cluster need no TLS handshake after an election.
//
// A core; owned by Session. A master answers the Hello again whenever it learns of another
// coordinator. A stream is used only after its master has said on it that it coordinates, so a
// stream that is broken without notice delays nothing.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "agent/core/node/master_list.h"
#include "agent/core/streams.h"
#include "base/model/rpc.h"
#include "base/rng.h"
#include "base/time.h"

namespace muster::agent {

class StandbyStreams {
 public:
  using Effect = std::variant<OpenStream, CloseStream>;
  struct Answered {
    NodeName master;
    StreamId stream = 0;
    rpc::HelloReply reply;
  };

  StandbyStreams(StreamIds& ids, Rng& rng) : ids_(ids), rng_(rng) {}

  // Keeps streams to these masters, and closes the others. A stream is opened after one to two
  // times `spread`, because other agents may still be registering. Pre: `spread` > 0 or `masters`
  // is empty.
  void keep(const std::vector<MasterList::Entry>& masters, Duration spread, Instant now);

  [[nodiscard]] NodeName master_on(StreamId stream) const;  // empty if it is not a standby stream
  // Pre for these two: master_on(stream) is not empty.
  void on_reply(StreamId stream, const rpc::HelloReply& reply, Instant now);
  void on_closed(StreamId stream, Instant now);

  // The master that coordinates the newest term after `term`, with its address.
  [[nodiscard]] std::optional<MasterList::Entry> coordinator_after(std::uint64_t term) const;
  // Hands the stream over to the caller. Pre: coordinator_after() has returned this master.
  [[nodiscard]] Answered take(const NodeName& master);

  void tick(Instant now);
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] std::vector<Effect> take_effects() { return std::exchange(effects_, {}); }

 private:
  struct Standby {
    Address address;
    Instant due{};          // to open the stream, or to give up waiting for its first reply
    unsigned attempts = 0;  // since the last reply
    StreamId stream = 0;    // 0: none
    rpc::HelloReply reply{};
  };
  // Grows with each failed attempt, because the master may be too busy for all the handshakes.
  [[nodiscard]] Duration pause_of(const Standby& standby) const;
  void open_later(Standby& standby, Instant now);

  StreamIds& ids_;
  Rng& rng_;
  Duration spread_{0};
  std::map<NodeName, Standby> standbys_;
  std::vector<Effect> effects_;
};

}  // namespace muster::agent
