// How does an agent find the coordinator and stay registered with it?
//
// A core; owned by Node, never does IO. It asks one known master after another who the coordinator
// is; a master that does not know keeps the stream and answers again when it does. Registered, it
// sends heartbeats; a broken or silent stream restarts the search. In a large cluster, the
// coordinator asks agents without leases to send fewer heartbeats, and to wait before that search.
// Those agents also keep standby streams to the other masters.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "agent/core/node/heartbeats.h"
#include "agent/core/node/leader_rumors.h"
#include "agent/core/node/master_list.h"
#include "agent/core/node/standby_streams.h"
#include "agent/core/streams.h"
#include "base/model/rpc.h"
#include "base/rng.h"
#include "base/time.h"
#include "failover/leases/lease.h"
#include "failover/leases/workload_lease.h"

namespace muster::agent {

struct SessionOptions {
  Duration connect_timeout = std::chrono::milliseconds(500);  // until the master's host answers
  // From then on for the handshake, and for the HelloReply. Doubles, up to the cap, whenever all
  // masters have left it at that: one whom a thousand ask at once needs its time, and who gives up
  // and asks again makes it do the work twice. The first reply sets it back.
  Duration reply_timeout = std::chrono::milliseconds(2000);
  Duration reply_timeout_cap = std::chrono::milliseconds(8000);
  Duration patience = std::chrono::milliseconds(1000);  // with a master that knows nobody
  Duration heartbeat_interval = rpc::kHeartbeatInterval;
  Duration silence_max = std::chrono::milliseconds(2000);  // no ack: the stream is dead
  Duration doubt_max = std::chrono::milliseconds(200);     // likewise, once another is said to lead
  // Such words are not heeded more often; doubles up to the cap until an agent is registered.
  Duration word_interval = std::chrono::seconds(1);
  Duration word_interval_cap = std::chrono::seconds(16);
  Duration retry_initial = std::chrono::milliseconds(20);  // doubles up to the cap
  Duration retry_cap = std::chrono::milliseconds(500);
  // When every master that is known belongs to another cluster, which will not change soon.
  Duration foreign_pause = std::chrono::seconds(10);
  bool is_master = false;  // this agent
};

struct SessionUp {  // registered: Node sends Register itself through send()
  NodeName coordinator;
};
struct SessionDown {
  NodeName coordinator;  // the one that was lost
  std::string why;
  Instant last_heard{};
};
struct SessionRefused {  // final: this agent must not go on as it is
  std::string why;
};
struct SessionRebuffed {  // by one master; another may take this agent: the search goes on
  NodeName master;
  std::string why;
};
struct LeasesAnswered {
  Instant sent_at;  // the heartbeat that asked
  std::vector<rpc::LeaseAnswer> answers;
};
using SessionEffect = std::variant<OpenStream, SendFrame, CloseStream, SessionUp, SessionDown,
                                   SessionRefused, SessionRebuffed, LeasesAnswered>;

class Session {
 public:
  // `masters`: not empty. `hello`: sent on every stream.
  Session(SessionOptions options, std::vector<std::pair<NodeName, Address>> masters,
          rpc::Hello hello, StreamIds& ids, Rng& rng, Instant now);

  [[nodiscard]] bool owns(StreamId stream) const { return stream != 0 && stream == stream_; }
  // The master at the other end of the current stream or of a standby stream; otherwise empty.
  [[nodiscard]] NodeName master_on(StreamId stream) const {
    return owns(stream) ? peer_ : standbys_.master_on(stream);
  }
  // The host at the other end is there; the handshake is still to come.
  void on_reached(StreamId stream, Instant now);
  void on_opened(StreamId stream, Instant now);
  void on_closed(StreamId stream, const std::string& why, Instant now);
  // HelloReply and HeartbeatAck; other frames are Node's business.
  void on_frame(StreamId stream, const rpc::Frame& frame, Instant now);
  void on_progress(Instant now) {
    heartbeats_.on_progress(now);
  }  // of a large frame, on its stream
  // This node, a master itself, learnt who the coordinator is.
  void on_coordinator(const NodeName& name, Instant now);
  // Word of mouth has it that this master became coordinator in `term`. An agent without a
  // coordinator asks it next; a registered one makes sure first that it has lost its own.
  void on_leader_heard(const NodeName& name, std::uint64_t term, Instant now);
  // These are the masters now, as the cluster says; the configured ones are asked beside them, for
  // the word may be old. An empty list changes nothing.
  void on_masters(const std::vector<rpc::MasterAddress>& masters) {
    masters_.set_reported(masters);
  }
  // These call themselves masters where agents gossip: asked beside the others, and believed only
  // as far as they prove who they are.
  [[nodiscard]] bool knows(const NodeName& master) const {
    return masters_.address_of(master).has_value();
  }
  void on_masters_heard(const std::vector<rpc::MasterAddress>& masters,
                        const std::vector<rpc::MasterAddress>& ours = {}) {
    masters_.set_gossiped(masters, ours);
  }
  // It may be a master: asked once, in turn with the others, unless a coordinator is found first.
  // Its refusal counts for nothing.
  void try_once(const rpc::MasterAddress& master) { masters_.add_candidate(master); }
  // From now on heartbeats say this: what a master's state has come to, and how its disk is.
  void set_vitals(std::uint64_t applied, bool disk_failing) {
    heartbeats_.set_vitals(applied, disk_failing);
  }
  void set_health(rpc::NodeHealth health, Instant now);  // a change is said at once
  [[nodiscard]] const rpc::NodeHealth& health() const { return heartbeats_.health(); }
  // From now on heartbeats say what this clock says.
  void set_wall(const WallAnchor& wall) { heartbeats_.set_wall(wall); }
  // From now on Hellos say this.
  void set_cluster_id(const std::string& id) { hello_.cluster_id = id; }

  // A heartbeat is due at once when a lease is newly wanted, paused or given back.
  void want(const failover::WantLease& lease, Instant now);
  void beat_now(Instant now);
  void hurry(Instant now);  // it does not let others reconnect first
  [[nodiscard]] bool wants_leases() const { return heartbeats_.wants_leases(); }

  // Sends on the registered stream; false, and nothing sent, when there is none.
  bool send(rpc::Frame frame);

  void tick(Instant now);
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] std::vector<SessionEffect> take_effects();

  [[nodiscard]] bool registered() const { return state_ == State::Registered; }
  // Whom the present stream leads to; empty: there is none.
  [[nodiscard]] NodeName peer() const { return stream_ == 0 ? NodeName() : peer_; }
  // The newest commands that the peer of the present stream reads: by others it would be cut.
  [[nodiscard]] std::uint32_t peer_reads() const { return peer_reads_; }
  // Why the last master that refused this agent did; empty: none since it was registered.
  [[nodiscard]] const std::string& refusal() const { return refusal_; }
  // Of the registered stream, or the last one heard of; may be empty.
  [[nodiscard]] const NodeName& coordinator() const { return coordinator_; }
  [[nodiscard]] const failover::LeaseHolder& lease() const { return heartbeats_.lease(); }
  // The coordinator's wall clock and the own one, at its last word; nothing when it does not say.
  using Clocks = Heartbeats::Clocks;
  [[nodiscard]] const std::optional<Clocks>& clocks() const { return heartbeats_.clocks(); }
  using Unreached = MasterList::Unreached;
  // The masters to which no connection could be made since this agent was last registered.
  [[nodiscard]] const std::map<NodeName, Unreached>& unreached() const {
    return masters_.unreached();
  }

 private:
  enum class State { Idle, Connecting, Shaking, Asking, Waiting, Registered };

  void connect(NodeName name, Address to, Instant now);
  void connect_next(Instant now);
  void switch_to(const NodeName& coordinator, const Address& at, Instant now);
  void drop(const std::string& why, Instant retry_at, Instant now);
  void give_up(const std::string& why, Instant now);
  void avoid_coordinator(Instant now);
  void beat(Instant now);
  void on_ack(const rpc::HeartbeatAck& ack, Instant now);
  void lose_registration(const std::string& why, Instant now);
  void note_unreached(const std::string& why, Instant now);
  void on_reply(const rpc::HelloReply& reply, Instant now);
  void keep_standbys(Instant now);
  void on_standby_reply(StreamId stream, const rpc::HelloReply& reply, Instant now);
  void drain_standbys();
  // `foreign`: whoever says it belongs to another cluster.
  void on_refusal(const std::string& why, bool foreign, Instant now);

  SessionOptions options_;
  MasterList masters_;
  Heartbeats heartbeats_;
  LeaderRumors rumors_;
  StandbyStreams standbys_;
  bool is_trying_once_ = false;  // the last stream was for a master of try_once()
  bool is_second_try_ = false;   // of the coordinator whose stream has broken
  rpc::Hello hello_;
  bool named_cluster_ = false;  // the one that was sent last
  StreamIds& ids_;
  Rng& rng_;
  State state_ = State::Idle;
  StreamId stream_ = 0;  // 0: none
  NodeName peer_;        // at the other end of stream_
  std::uint32_t peer_reads_ = kOldestPeer;
  NodeName coordinator_;
  Duration retry_;
  Duration reply_timeout_;
  std::size_t unanswered_ = 0;  // masters that let it pass, since it was set
  std::string refusal_;         // the last one; empty: none since it was registered
  Instant deadline_;
  Instant connect_not_before_{};
  std::optional<MasterList::Entry> postponed_;  // whom to connect to then
  std::vector<SessionEffect> effects_;
};

}  // namespace muster::agent
