// The holder's side of a lease: tracks whether an instance holds its workload's lease and until
// when, and whether it has its floating IP.
//
// A core; owned by an Instance, or by Node for the coordinator's floating IP. The lease is timed
// from just before the granted heartbeat was sent (failover/leases/lease.h). The owner decides when
// the lease is wanted, and stops everything that must not outlast it.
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

struct WantLease {  // Makes the Session start or stop requesting the lease in its heartbeats.
  InstanceId instance = 0;
  bool wanted = false;
  Instant held_until{};  // for rpc::LeaseRequest::held
  Duration renew_every{};
  std::uint64_t paused_token = 0;  // as in rpc::LeaseRequest
  Instant promised_until{};        // for rpc::LeaseRequest::promised
  bool operator==(const WantLease&) const = default;
};
// An order for the lease keeper, which outlives this agent. Unless a later Guard arrives, the
// keeper pauses or kills the instance at `until`, and removes its address. Sent before the instance
// is started or promoted, and at every renewal. The only reply is PauseFailed.
struct Guard {
  InstanceId instance = 0;  // 0 for the coordinator's floating IP
  Instant until{};
  bool processes = false;  // if false, only the address is removed
  std::int64_t pid = 0;    // 0 if unknown, or while the process is being started
  std::uint64_t start_time = 0;
  WorkloadSpec spec{};
  Duration pause{};         // how long the instance stays frozen after `until` before it is killed
  bool paused = false;      // frozen now; a later Guard without this flag thaws it
  std::uint64_t token = 0;  // the fencing token of its lease
  bool stays_frozen = false;  // the lease is held again, but the instance stays frozen
};
struct PauseFailed {  // the instance could not be frozen, and is still running
  InstanceId instance = 0;
  std::string why;
};
struct ResumedGuard {  // the last Guard of an earlier agent
  Instant until{};
  std::uint64_t token = 0;  // 0 if the instance must not be paused
};
struct Unguard {  // Cancels a Guard, because nothing is left to fence. There is no reply.
  InstanceId instance = 0;
};
// An order to hold a floating IP, repeated at every renewal. The first order runs duplicate address
// detection, adds the address and announces it. The address is never added after `until`. Every
// change of its state is reported by AddressChanged.
struct HoldAddress {
  enum class Detection {  // the effect of duplicate address detection, if another host answers
    Delays,   // the address is added after a bounded delay: no former holder can have it
    Decides,  // the address is not added while the other host answers
    Only,     // only detects: never adds the address, and reports Free if no host has it
  };
  InstanceId instance = 0;  // as in Guard
  FloatingAddress address;
  Instant until{};
  Detection detection = Detection::Delays;
  // For Detection::Only: another host's answer counts only while this port answers too. With 0, it
  // always counts. For Detection::Delays: the delay lasts while this port answers.
  std::uint16_t port = 0;
  bool must_serve = false;  // a refused connection is no answer
};
// Removes the address before the next effect is carried out. There is no reply.
struct DropAddress {
  InstanceId instance = 0;
  FloatingAddress address;
  bool resets = true;  // reset its connections first; false if it may return after a pause
};
// Reports the state of an address between HoldAddress and DropAddress. Repeats have no effect.
struct AddressChanged {
  enum class State {
    Held,        // the address is on its interface, and was announced
    Free,        // see HoldAddress::Detection::Only
    Waiting,     // another host answers for it, or the link is down; the driver retries
    Impossible,  // no such interface, or no permission; the driver retries less often
  };
  InstanceId instance = 0;
  State state = State::Held;
  // A message, which is always the same for the same cause. With Held, it means that another host
  // answers for the address too.
  std::string why{};
  std::string ip{};        // FloatingAddress::ip
  bool is_served = false;  // with Waiting: the other host accepts connections (`must_serve`)
};
using LeaseEffect = std::variant<WantLease, Guard, Unguard, HoldAddress, DropAddress>;

class WorkloadLease {
 public:
  WorkloadLease(InstanceId instance, Duration lease) : instance_(instance), times_{lease} {}

  void resume(const ResumedGuard& guard);
  void on_answer(const rpc::LeaseAnswer& answer, Instant sent_at, Instant now);
  void on(const AddressChanged& event);
  // Another instance is active. Whatever answers for its address later must not block a failover.
  void note_predecessor() { has_predecessor_ = true; }
  // The machine may have been suspended, so the lease expires soon unless it is renewed.
  void doubt(Instant now);
  // Call this before the agent registers, because the masters then forget that the lease was
  // extended for a restart.
  void end_extension(Instant now);

  // Call this with true if processes under the lease do not exit when they are stopped. Nothing
  // renews the lease then. It expires as if the node were cut off, and is released only after that.
  void let_lapse(bool lapses) { lapses_ = lapses; }
  [[nodiscard]] bool lapses() const { return lapses_; }

  // --- without a coordinator ---
  // All other instances have promised not to take over, in answer to the request sent at `sent_at`.
  // This also ends a pause, but cannot revive a lease that has expired without a pause.
  void renew_by_promises(Instant sent_at, Instant now);
  void renew_alone(Instant now);  // withoutQuorum: takeover
  [[nodiscard]] bool rests_on_coordinator() const { return source_ == Source::Coordinator; }
  // True if no other instance can have the floating IPs of `spec`.
  [[nodiscard]] bool is_proven(const WorkloadSpec& spec) const {
    return !unproven_ && (rests_on_coordinator() || !only_shares_address(spec));
  }
  // The time from which the coordinator's renewal is overdue.
  [[nodiscard]] Instant overdue_at() const { return granted_ + times_.overdue(); }
  [[nodiscard]] std::uint64_t token() const { return token_; }  // 0 if unknown

  // --- the pause ---
  // Call this when the lease has expired. The lease is held again only if the coordinator, or the
  // promises of all other instances, confirm that no other instance has had it. Returns false if
  // such a confirmation is impossible, or `limit` has passed.
  [[nodiscard]] bool pause(Duration limit, Instant now);
  void end_pause();  // nothing that ran under the lease will continue
  [[nodiscard]] bool paused() const { return paused_until_.has_value(); }

  struct Needs {
    bool lease = false;      // if false, the lease is released
    bool address = false;    // wanted for as long as the lease is held
    bool processes = false;  // processes may be running under the lease, even after it has expired
    std::int64_t pid = 0;
    std::uint64_t start_time = 0;
    Duration pause{};          // how long the processes may be paused in their current state
    Instant promised_until{};  // as in WantLease
    bool hook = false;         // a hook is running that must not outlast the lease
    bool frozen = false;       // as in Guard::stays_frozen
    HoldAddress::Detection detection = HoldAddress::Detection::Delays;
  };
  // Returns the effects that bring the node in line with `needs`. Call this after every change of
  // the lease or of `needs`.
  [[nodiscard]] std::vector<LeaseEffect> align(const Needs& needs, const WorkloadSpec& spec,
                                               Instant now);

  [[nodiscard]] bool held(Instant now) const { return now < ends(); }
  // The time at which the instance is paused or gets SIGTERM. kill_at() is the time of SIGKILL.
  // Both are in the past if the lease was never held.
  [[nodiscard]] Instant ends() const {
    return renewed_ ? *renewed_ + times_.terminate() : Instant::min();
  }
  [[nodiscard]] Instant kill_at() const {
    return renewed_ ? *renewed_ + times_.kill() : Instant::min();
  }
  // The time at which align() or pause() must be called, even if no event has occurred.
  [[nodiscard]] Instant deadline() const {
    if (lapses_ && !aligned_held_ && renewed_) return *renewed_ + times_.wait();
    return paused_until_.value_or(aligned_held_ ? ends() : kNever);
  }
  // The reason for the coordinator's last refusal.
  [[nodiscard]] const std::string& refusal() const { return refusal_; }
  // Returns the worst state among the instance's addresses, or nothing while some are still being
  // added.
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
  bool unproven_ = false;  // as the last grant reported
  bool has_predecessor_ = false;
  std::optional<Instant> paused_until_;
  Instant void_until_ = Instant::min();  // heartbeats sent up to this time renew nothing
  std::string refusal_;
  std::map<std::string, AddressChanged> addresses_;  // by IP address
  std::size_t address_count_ = 0;
  // The effects that were emitted last:
  std::optional<WantLease> wanted_;
  std::optional<Guarded> guarded_;
  std::optional<Instant> holding_;  // HoldAddress::until
  bool aligned_held_ = false;
  bool lapses_ = false;
};

}  // namespace muster::failover
