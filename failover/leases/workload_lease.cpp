#include "failover/leases/workload_lease.h"

#include <algorithm>
#include <utility>

namespace muster::failover {

void WorkloadLease::resume(Instant guarded_until) {
  renewed_ = guarded_until - times_.guard();
  guarded_ = Guarded{guarded_until, true, -1};
  holding_ = Instant::min();  // the address may be there
}

void WorkloadLease::on_answer(const rpc::LeaseAnswer& answer, Instant sent_at, Instant now) {
  if (!wanted_ || sent_at <= void_until_) return;
  refusal_ = answer.refusal;
  if (answer.refusal.empty()) renewed_ = std::max(renewed_.value_or(sent_at), sent_at);
  // Only where a clock has stood still: it has been over for long.
  if (answer.taken && held(now) && sent_at > *renewed_) renewed_ = now - times_.kill();
}

void WorkloadLease::on(const AddressChanged& event) {
  if (holding_) address_ = event;
}

void WorkloadLease::doubt(Instant now) {
  if (!held(now)) return;
  renewed_ = std::min(*renewed_, now + 3 * times_.renew_every() - times_.terminate());
  void_until_ = now - Duration(1);
}

std::vector<LeaseEffect> WorkloadLease::align(const Needs& needs, const WorkloadSpec& spec,
                                              Instant now) {
  std::vector<LeaseEffect> out;
  if (!needs.lease && (wanted_ || renewed_)) {
    renewed_.reset();
    void_until_ = now;
    refusal_.clear();
  }
  aligned_held_ = held(now);
  const bool address = needs.address && aligned_held_ && spec.floating_address;
  if (!address && std::exchange(holding_, std::nullopt) && spec.floating_address) {
    out.emplace_back(DropAddress{instance_, *spec.floating_address});
  }
  if (!address) address_.reset();

  const Instant until = renewed_ ? *renewed_ + times_.guard() : now;
  std::optional<Guarded> guarded;
  if (address || needs.processes) guarded = Guarded{until, needs.processes, needs.pid};
  if (guarded && guarded_ && !renewed_) guarded->until = guarded_->until;
  if (guarded != guarded_) {
    guarded_ = guarded;
    if (guarded) {
      out.emplace_back(
          Guard{instance_, guarded->until, needs.processes, needs.pid, needs.start_time, spec});
    } else {
      out.emplace_back(Unguard{instance_});
    }
  }
  if (address && std::exchange(holding_, ends()) != ends()) {
    out.emplace_back(HoldAddress{instance_, *spec.floating_address, ends()});
  }
  // Last: whoever hears that it is given back may start at once.
  const std::optional<Instant> wanted = needs.lease ? std::optional(ends()) : std::nullopt;
  if (std::exchange(wanted_, wanted) != wanted) {
    out.emplace_back(WantLease{instance_, needs.lease, ends(), times_.renew_every()});
  }
  return out;
}

}  // namespace muster::failover
