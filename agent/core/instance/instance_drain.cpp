#include "agent/core/instance/instance_drain.h"

#include <algorithm>
#include <string>
#include <utility>

#include "workloads/spec/container.h"

namespace muster::agent {
namespace {

// Longer than an election. After this time without a coordinator, a confirmation is unlikely to
// come.
constexpr Duration kDrainWithoutCoordinator = std::chrono::seconds(5);

}  // namespace

Duration drain_of(const WorkloadSpec& spec) {
  const bool drains = spec.service && spec.service->drain > Duration{0};
  return drains ? kServiceUpdateInterval + spec.service->drain : Duration{0};
}

void InstanceDrain::follow_status(Instant now) {
  const bool serves = (status_.phase == Phase::Ready || status_.timed_out) &&
                      (!spec().group || status_.standing == Standing::Active);
  if (std::exchange(listed_, serves)) drained_at_ = now + drain_of(spec());
}

BoxedOptional<Drain> InstanceDrain::make_request(bool even_if_unlisted) {
  const bool may_have_requests = listed_ || even_if_unlisted;
  const bool has_had_coordinator = context_.registered_at != Instant{};
  if (!may_have_requests || !has_had_coordinator || spec().port == 0 || assignment_.released)
    return {};
  Drain drain{.instance = status_.instance,
              .service = std::string(service_of(spec())),
              .address = {workloads::served_at(spec(), spec().port, context_.address), spec().port},
              .ports = spec().named_ports};
  if (const auto& own = spec().service) {
    drain.via_router = !own->routes.empty() || own->listen != 0;
    drain.via_service_ip = own->address;
  }
  // Another workload of the same service may define the routes.
  if (const Service* listed = context_.cache.services.find(drain.service)) {
    const ServiceSettings& terms = listed->terms;
    drain.via_router = drain.via_router || !terms.routes.empty() || terms.listen != 0;
    drain.via_service_ip = drain.via_service_ip || terms.address_number != 0;
  }
  if (!drain.via_router && !drain.via_service_ip) return {};
  drain.id = ++context_.last_drain;
  return drain;
}

Instant InstanceDrain::unconfirmed_end(Instant timeout) const {
  const Instant alone_since = context_.alone_since;
  const Instant gives_up = alone_since == kNever ? kNever : alone_since + kDrainWithoutCoordinator;
  return std::max(drained_at_, std::min(timeout, gives_up));
}

}  // namespace muster::agent
