#include "failover/leases/workload_lease.h"

#include <algorithm>
#include <utility>

namespace muster::failover {

void WorkloadLease::resume(const ResumedGuard& guard) {
  renewed_ = guard.until - times_.guard();
  source_ = Source::Promises;  // the source is unknown, and may have been promises
  granted_ = *renewed_;
  token_ = guard.token;
  guarded_ = Guarded{guard.until, true, -1};
  holding_ = Instant::min();  // the address may still be on the interface
}

void WorkloadLease::on_answer(const rpc::LeaseAnswer& answer, Instant sent_at, Instant now) {
  if (!wanted_ || lapses_ || sent_at <= void_until_) return;
  refusal_ = answer.refusal;
  const bool granted = answer.refusal.empty();
  // Each activation has its own token. With a different token, another instance may have had the
  // lease in between.
  if (paused() && (answer.taken || (granted && answer.token != token_))) {
    token_ = 0;
    return;
  }
  if (granted) {
    const Instant from = sent_at + std::chrono::milliseconds(answer.extension_ms);
    if (!renewed_ || from >= *renewed_) {
      renewed_ = from;
      source_ = Source::Coordinator;
    }
    granted_ = std::max(granted_, sent_at);
    token_ = answer.token;
    unproven_ = answer.unproven;
    if (held(now)) paused_until_.reset();
  }
  // This happens only if the clock has stood still. The lease expired long ago.
  if (answer.taken && held(now) && sent_at > *renewed_) {
    renewed_ = now - times_.kill();
    token_ = 0;
  }
}

void WorkloadLease::on(const AddressChanged& event) {
  if (event.state == AddressChanged::State::Held) note_predecessor();  // of its next attempt
  if (holding_) addresses_.insert_or_assign(event.ip, event);
}

std::optional<AddressChanged> WorkloadLease::address() const {
  const auto worst = std::ranges::max_element(addresses_, {},
                                              [](const auto& entry) { return entry.second.state; });
  if (worst == addresses_.end()) return std::nullopt;
  const bool all_done = worst->second.state < AddressChanged::State::Waiting;
  if (all_done && addresses_.size() < address_count_) return std::nullopt;
  return worst->second;
}

bool WorkloadLease::is_address(AddressChanged::State state) const {
  const std::optional<AddressChanged> worst = address();
  return worst && worst->state == state;
}

std::string WorkloadLease::address_conflict() const {
  for (const auto& [ip, one] : addresses_) {
    if ((one.state == AddressChanged::State::Held || one.is_served) && !one.why.empty())
      return one.why;
  }
  return "";
}

static std::uint16_t served_port(const WorkloadSpec& spec) {
  return spec.port != 0 || !spec.readiness ? spec.port : spec.readiness->port;
}

void WorkloadLease::doubt(Instant now) {
  if (!held(now)) return;
  renewed_ = std::min(*renewed_, now + 3 * times_.renew_every() - times_.terminate());
  void_until_ = now - Duration(1);
}

void WorkloadLease::end_extension(Instant now) {
  if (renewed_) renewed_ = std::min(*renewed_, now);
  granted_ = std::min(granted_, now);
}

void WorkloadLease::renew_by_promises(Instant sent_at, Instant now) {
  if ((!held(now) && !paused()) || sent_at <= std::max(*renewed_, void_until_)) return;
  if (token_ == 0 || lapses_ || now >= sent_at + times_.terminate()) return;
  renewed_ = sent_at;
  source_ = Source::Promises;
  paused_until_.reset();
}

void WorkloadLease::renew_alone(Instant now) {
  if (lapses_) return;
  renewed_ = std::max(renewed_.value_or(now), now);
  source_ = Source::Itself;
}

bool WorkloadLease::pause(Duration limit, Instant now) {
  if (token_ == 0 || !renewed_ || limit == Duration{0} || now >= ends() + limit) return false;
  // An answer to a heartbeat from before the pause cannot show whether another instance has had the
  // lease since.
  if (!std::exchange(paused_until_, ends() + limit)) void_until_ = now - Duration(1);
  return true;
}

void WorkloadLease::end_pause() {
  paused_until_.reset();
  token_ = 0;
}

void WorkloadLease::align_guard(const Needs& needs, bool address, const WorkloadSpec& spec,
                                Instant now, std::vector<LeaseEffect>& out) {
  const Instant until = renewed_ ? *renewed_ + times_.guard() : now;
  const Duration pause = token_ == 0 ? Duration{0} : needs.pause;
  std::optional<Guarded> guarded;
  if (address || needs.processes || needs.hook)
    guarded = Guarded{until, needs.processes, needs.pid, pause, paused(), needs.frozen};
  if (guarded && guarded_ && !renewed_) guarded->until = guarded_->until;
  if (std::exchange(guarded_, guarded) == guarded) return;
  if (!guarded) {
    out.emplace_back(Unguard{instance_});
    return;
  }
  out.emplace_back(Guard{instance_, guarded->until, needs.processes, needs.pid, needs.start_time,
                         spec, pause, paused(), token_, needs.frozen});
}

std::vector<LeaseEffect> WorkloadLease::align(const Needs& needs, const WorkloadSpec& spec,
                                              Instant now) {
  std::vector<LeaseEffect> out;
  const bool has_lapsed = lapses_ && (!renewed_ || now >= *renewed_ + times_.wait());
  const bool is_wanted = needs.lease && !has_lapsed;
  if (!is_wanted && (wanted_ || renewed_)) {
    renewed_.reset();
    source_ = Source::Coordinator;
    void_until_ = now;
    refusal_.clear();
    end_pause();
  }
  aligned_held_ = held(now);
  const bool address = needs.address && aligned_held_ && spec.floating_address;
  if (!address && std::exchange(holding_, std::nullopt)) {
    for (FloatingAddress& one : floating_addresses(spec))
      out.emplace_back(DropAddress{instance_, std::move(one), !paused()});
  }
  if (!address) addresses_.clear();
  align_guard(needs, address, spec, now, out);
  if (address && std::exchange(holding_, ends()) != ends()) {
    address_count_ = 1 + spec.more_addresses.size();
    // A takeover cannot wait for an operator, and must work on networks that answer ARP themselves.
    constexpr std::uint16_t kDiscardPort = 9;
    // The first holder leaves the address to a host that still serves clients there.
    const bool is_first = !has_predecessor_ && has_active(spec);
    const bool must_serve = is_first && served_port(spec) != 0;
    std::uint16_t port = must_serve ? served_port(spec) : is_first ? kDiscardPort : 0;
    if (needs.detection != HoldAddress::Detection::Delays)
      port = source_ != Source::Itself ? 0 : spec.port ? spec.port : kDiscardPort;
    for (FloatingAddress& one : floating_addresses(spec))
      out.emplace_back(
          HoldAddress{instance_, std::move(one), ends(), needs.detection, port,
                      must_serve && needs.detection == HoldAddress::Detection::Delays});
  }
  // WantLease comes last, because a successor may start as soon as the lease is released. An
  // instance that is only trying to take the address over must not push the holder out of the
  // coordinator's table.
  const bool claims =
      source_ != Source::Itself || has_address() || spec.without_quorum != WithoutQuorum::Takeover;
  const WantLease want{instance_,
                       is_wanted,
                       claims ? ends() : Instant::min(),
                       times_.renew_every(),
                       paused() ? token_ : 0,
                       needs.promised_until};
  const std::optional<WantLease> wanted = is_wanted ? std::optional(want) : std::nullopt;
  if (std::exchange(wanted_, wanted) != wanted) out.emplace_back(want);
  return out;
}

}  // namespace muster::failover
