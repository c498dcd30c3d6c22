// Does an instance have its workload's lease, until when, and does it have its address?
//
// A core; owned by an Instance, or by Node for the coordinator's address. It counts from before the
// heartbeat was sent that the coordinator answered (failover/leases/lease.h). Its owner decides
// when the lease is wanted and ends what must not outlast it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/model/rpc.h"
#include "base/model/workload.h"
#include "base/time.h"
#include "failover/leases/lease.h"

namespace muster::failover {

struct WantLease {  // for the session: heartbeats ask for it from now on, or no more
  InstanceId instance = 0;
  bool wanted = false;
  Instant held_until{};  // rpc::LeaseAsk::held
  Duration renew_every{};
  std::uint64_t paused_token = 0;  // as in rpc::LeaseAsk
  Instant promised_until{};        // rpc::LeaseAsk::promised
  bool operator==(const WantLease&) const = default;
};
// For the second fencer, which outlives this agent: unless it is told again, it pauses or ends the
// instance at `until` and takes its address away. Said before the instance is started or promoted,
// and at every renewal. Answered only by PauseFailed.
struct Guard {
  InstanceId instance = 0;  // 0: the coordinator's address
  Instant until{};
  bool processes = false;  // false: only the address goes
  std::int64_t pid = 0;    // 0: not known, or it is being started
  std::uint64_t start_time = 0;
  WorkloadSpec spec{};
  Duration pause{};           // how long it stays frozen after `until` before it is killed
  bool paused = false;        // it is frozen now, and thawed by a later Guard without this
  std::uint64_t token = 0;    // with which it has the lease
  bool stays_frozen = false;  // it has its lease again, and is not thawed yet
};
struct PauseFailed {  // it could not be frozen, and runs on
  InstanceId instance = 0;
  std::string why;
};
struct ResumedGuard {  // the last Guard of an earlier agent
  Instant until{};
  std::uint64_t token = 0;  // 0: it may not be paused
};
struct Unguard {  // nothing of it has to be ended any more; not answered
  InstanceId instance = 0;
};
// Said again at every renewal. The first one checks for a duplicate, adds the address and announces
// it; it is never added after `until`. Answered by AddressChanged whenever that has news.
struct HoldAddress {
  enum class Check {  // what it means when another host answers for the address
    Delays,           // it is added after a bounded time all the same: no former holder has it
    Decides,          // it is not added
    Only,             // it is never added. The answer is Free once no host seems to have it
  };
  InstanceId instance = 0;  // as in Guard
  FloatingAddress address;
  Instant until{};
  Check check = Check::Delays;
  std::uint16_t port =
      0;  // for Check::Only: an answer counts while this port answers too; 0: always
};
struct DropAddress {  // it is gone before the next effect is carried out; not answered
  InstanceId instance = 0;
  FloatingAddress address;
  bool resets = true;  // its connections first; false: it may be back after a pause
};
struct AddressChanged {  // of a HoldAddress, until its DropAddress; repeats do nothing
  enum class State {
    Held,        // it is on its interface, and the neighbours are told
    Free,        // as HoldAddress::Check::Only says
    Waiting,     // another host answers it, or the link is down: the driver tries on
    Impossible,  // no such interface, or this agent may not: likewise, but less often
  };
  InstanceId instance = 0;
  State state = State::Held;
  // For people; the same words for the same cause. With Held: another host answers for it too.
  std::string why{};
  std::string ip{};  // FloatingAddress::ip
};
using LeaseEffect = std::variant<WantLease, Guard, Unguard, HoldAddress, DropAddress>;

class WorkloadLease {
 public:
  WorkloadLease(InstanceId instance, Duration lease) : instance_(instance), times_{lease} {}

  void resume(const ResumedGuard& guard);
  void on_answer(const rpc::LeaseAnswer& answer, Instant sent_at, Instant now);
  void on(const AddressChanged& event);
  // The machine may have stood still: the lease ends soon, unless it is renewed.
  void doubt(Instant now);
  // Before this agent registers: the masters forget then that the lease was extended for a restart.
  void end_extension(Instant now);

  // What runs under it does not end when it is told to. With true, nothing renews the lease: it
  // runs out as if the node were cut off, and is given back only then.
  void let_lapse(bool lapses) { lapses_ = lapses; }

  // --- without a coordinator ---
  // All others have promised not to take over, in answer to what was sent at `sent_at`. That ends a
  // pause too, but it is too late for a lease that has run out otherwise.
  void renew_by_promises(Instant sent_at, Instant now);
  void renew_alone(Instant now);  // withoutQuorum: takeover
  [[nodiscard]] bool rests_on_coordinator() const { return source_ == Source::Coordinator; }
  // No other instance can have the floating IPs of `spec`.
  [[nodiscard]] bool is_proven(const WorkloadSpec& spec) const {
    return !unproven_ && (rests_on_coordinator() || !only_shares_address(spec));
  }
  // From then on the coordinator's renewal is overdue.
  [[nodiscard]] Instant overdue_at() const { return granted_ + times_.overdue(); }
  [[nodiscard]] std::uint64_t token() const { return token_; }  // 0: not known

  // --- the pause ---
  // The lease has run out. It is held again only if the coordinator, or the promises of all other
  // instances, confirm that nobody else has had it. False: that cannot be, or `limit` is over.
  [[nodiscard]] bool pause(Duration limit, Instant now);
  void end_pause();  // nothing that ran under it goes on
  [[nodiscard]] bool paused() const { return paused_until_.has_value(); }

  struct Needs {
    bool lease = false;      // without it, it is given back
    bool address = false;    // for as long as the lease is held
    bool processes = false;  // run under it, or may: also after it has run out
    std::int64_t pid = 0;
    std::uint64_t start_time = 0;
    Duration pause{};          // for how long they may be paused as they are now
    Instant promised_until{};  // as in WantLease
    bool hook = false;         // one runs that must not outlast the lease
    bool frozen = false;       // as Guard::stays_frozen
    HoldAddress::Check check = HoldAddress::Check::Delays;
  };
  // What has to be said so that the world is as `needs` has it; after every change of either.
  [[nodiscard]] std::vector<LeaseEffect> align(const Needs& needs, const WorkloadSpec& spec,
                                               Instant now);

  [[nodiscard]] bool held(Instant now) const { return now < ends(); }
  // Then the pause or SIGTERM, and SIGKILL; the past: it was never held.
  [[nodiscard]] Instant ends() const {
    return renewed_ ? *renewed_ + times_.terminate() : Instant::min();
  }
  [[nodiscard]] Instant kill_at() const {
    return renewed_ ? *renewed_ + times_.kill() : Instant::min();
  }
  // When align() or pause() has something to say although nothing has happened.
  [[nodiscard]] Instant deadline() const {
    if (lapses_ && !aligned_held_ && renewed_) return *renewed_ + times_.wait();
    return paused_until_.value_or(aligned_held_ ? ends() : kNever);
  }
  [[nodiscard]] const std::string& refusal() const { return refusal_; }  // the coordinator's last
  // Of all its addresses the one that is worst off; nothing: some are still being added.
  [[nodiscard]] std::optional<AddressChanged> address() const;
  [[nodiscard]] bool has_address() const { return is_address(AddressChanged::State::Held); }
  [[nodiscard]] bool is_address(AddressChanged::State state) const;
  [[nodiscard]] std::string address_conflict() const;  // as in InstanceStatus

 private:
  enum class Source { Coordinator, Promises, Itself };  // of the last renewal
  struct Guarded {
    Instant until{};
    bool processes = false;
    std::int64_t pid = 0;
    Duration pause{};
    bool paused = false;
    bool frozen = false;
    bool operator==(const Guarded&) const = default;
  };
  void align_guard(const Needs& needs, bool address, const WorkloadSpec& spec, Instant now,
                   std::vector<LeaseEffect>& out);

  InstanceId instance_;
  LeaseTimes times_;
  std::optional<Instant> renewed_;
  Source source_ = Source::Coordinator;
  Instant granted_{};  // the last renewal by a coordinator
  std::uint64_t token_ = 0;
  bool unproven_ = false;  // by the last grant
  std::optional<Instant> paused_until_;
  Instant void_until_ = Instant::min();  // heartbeats that were sent until then renew nothing
  std::string refusal_;
  std::map<std::string, AddressChanged> addresses_;  // by their IPs
  std::size_t address_count_ = 0;
  // As the world was last told:
  std::optional<WantLease> wanted_;
  std::optional<Guarded> guarded_;
  std::optional<Instant> holding_;  // HoldAddress::until
  bool aligned_held_ = false;
  bool lapses_ = false;
};

}  // namespace muster::failover
