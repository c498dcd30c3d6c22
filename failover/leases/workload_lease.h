// Does an instance have its workload's lease, until when, and does it have its address?
//
// A core; owned by an Instance, or by Node for the coordinator's address. It counts from before the
// heartbeat was sent that the coordinator answered (failover/leases/lease.h). Its owner decides
// when the lease is wanted and ends what must not outlast it.
#pragma once

#include <cstdint>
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
};
// For the second fencer, which outlives this agent: unless it is told again, it ends the instance
// at `until` and takes its address away. Said before the instance is started or promoted, and at
// every renewal. Not answered.
struct Guard {
  InstanceId instance = 0;  // 0: the coordinator's address
  Instant until{};
  bool processes = false;  // false: only the address goes
  std::int64_t pid = 0;    // 0: not known, or it is being started
  std::uint64_t start_time = 0;
  WorkloadSpec spec{};
};
struct Unguard {  // nothing of it has to be ended any more; not answered
  InstanceId instance = 0;
};
// Said again at every renewal. The first one checks for a duplicate, adds the address and announces
// it; it is never added after `until`. Answered by AddressChanged whenever that has news.
struct HoldAddress {
  InstanceId instance = 0;  // as in Guard
  FloatingAddress address;
  Instant until{};
};
struct DropAddress {  // it is gone before the next effect is carried out; not answered
  InstanceId instance = 0;
  FloatingAddress address;
};
struct AddressChanged {  // of a HoldAddress, until its DropAddress; repeats do nothing
  enum class State {
    Held,        // it is on its interface, and the neighbours are told
    Waiting,     // another host answers it, or the link is down: the driver tries on
    Impossible,  // no such interface, or this agent may not: likewise, but less often
  };
  InstanceId instance = 0;
  State state = State::Held;
  std::string why{};  // for people; the same words for the same cause
};
using LeaseEffect = std::variant<WantLease, Guard, Unguard, HoldAddress, DropAddress>;

class WorkloadLease {
 public:
  WorkloadLease(InstanceId instance, Duration lease) : instance_(instance), times_{lease} {}

  // It goes on from the last Guard of an earlier agent.
  void resume(Instant guarded_until);
  void on_answer(const rpc::LeaseAnswer& answer, Instant sent_at, Instant now);
  void on(const AddressChanged& event);
  // The machine may have stood still: the lease ends soon, unless it is renewed.
  void doubt(Instant now);

  struct Needs {
    bool lease = false;      // without it, it is given back
    bool address = false;    // for as long as the lease is held
    bool processes = false;  // run under it, or may: also after it has run out
    std::int64_t pid = 0;
    std::uint64_t start_time = 0;
  };
  // What has to be said so that the world is as `needs` has it; after every change of either.
  [[nodiscard]] std::vector<LeaseEffect> align(const Needs& needs, const WorkloadSpec& spec,
                                               Instant now);

  [[nodiscard]] bool held(Instant now) const { return now < ends(); }
  // Then SIGTERM, and SIGKILL; the past: it was never held.
  [[nodiscard]] Instant ends() const {
    return renewed_ ? *renewed_ + times_.terminate() : Instant::min();
  }
  [[nodiscard]] Instant kill_at() const {
    return renewed_ ? *renewed_ + times_.kill() : Instant::min();
  }
  // When align() has something to say although nothing has happened.
  [[nodiscard]] Instant deadline() const { return aligned_held_ ? ends() : kNever; }
  [[nodiscard]] const std::string& refusal() const { return refusal_; }  // the coordinator's last
  [[nodiscard]] const std::optional<AddressChanged>& address() const { return address_; }
  [[nodiscard]] bool has_address() const {
    return address_ && address_->state == AddressChanged::State::Held;
  }

 private:
  struct Guarded {
    Instant until{};
    bool processes = false;
    std::int64_t pid = 0;
    bool operator==(const Guarded&) const = default;
  };

  InstanceId instance_;
  LeaseTimes times_;
  std::optional<Instant> renewed_;
  Instant void_until_ = Instant::min();  // heartbeats that were sent until then renew nothing
  std::string refusal_;
  std::optional<AddressChanged> address_;
  // As the world was last told:
  std::optional<Instant> wanted_;  // WantLease::held_until
  std::optional<Guarded> guarded_;
  std::optional<Instant> holding_;  // HoldAddress::until
  bool aligned_held_ = false;
};

}  // namespace muster::failover
