#include "agent/core/node/assignment_receiver.h"

#include <utility>

#include "failover/placement/assignment_list.h"

namespace muster::agent {

void AssignmentReceiver::on_assignments(const rpc::Assignments& assignments, bool leaving,
                                        Instant now) {
  images_ = assignments.images;
  download_secrets_ = assignments.download_secrets;
  set_downloads(assignments.prefetches, now);
  if (serves_https_) certificate_pins_ = assignments.certificates;
  set_certificates();
  const Result<rpc::Assignments> unpacked = failover::unpack_assignments(assignments);
  if (!unpacked)
    effects_.push(Notice{Level::Error, "assignments are ignored: " + unpacked.error().text});
  // Ignore partial assignments until the whole list has arrived. Otherwise the supervisor would
  // stop all instances that they do not mention.
  if (!assignments.partial) knows_assignments_ = unpacked.has_value();
  if (unpacked && knows_assignments_ && !leaving) supervisor_.on_assignments(*unpacked, now);
  if (exclusive_units_ != assignments.exclusive_units) units_changed_ = true;
  exclusive_units_ = assignments.exclusive_units;
  unit_instances_.clear();
  if (exclusive_units_.empty()) return;
  for (const auto& [id, instance] : supervisor_.instances()) {
    if (instance.spec().exclusive && !instance.spec().unit.empty()) unit_instances_.push_back(id);
  }
}

void AssignmentReceiver::follow_leases(Instant now) {
  std::set<std::string> leased;
  for (const InstanceId id : unit_instances_) {
    const auto found = supervisor_.instances().find(id);
    if (found != supervisor_.instances().end() && found->second.has_lease(now))
      leased.insert(found->second.spec().unit);
  }
  if (!std::exchange(units_changed_, false) && leased == leased_units_) return;
  WatchUnits order{exclusive_units_};
  std::erase_if(order.units, [&](const auto& one) { return leased.contains(one.unit); });
  leased_units_ = std::move(leased);
  effects_.push(std::move(order));
}

void AssignmentReceiver::on_config_update(const ConfigUpdate& update, Instant now) {
  supervisor_.on_config_update(update, now);
  set_downloads(downloads_.prefetches, now);
  set_certificates();
}

void AssignmentReceiver::set_downloads(std::vector<Prefetch> prefetches, Instant now) {
  supervisor_.await_download_secrets(download_secrets_, now);
  SetDownloads wanted{std::move(prefetches),
                      configuration::secrets_in(supervisor_.cache(), download_secrets_)};
  if (wanted == downloads_) return;
  downloads_ = wanted;
  effects_.push(std::move(wanted));
}

void AssignmentReceiver::set_certificates() {
  if (!certificate_pins_) return;
  RouteCertificates wanted;
  for (const Pin& pin : *certificate_pins_) {
    const ConfigItem* item =
        configuration::pinned_item(supervisor_.cache(), *certificate_pins_, pin.source, pin.name);
    wanted[pin.name] = {pin.version != 0, item != nullptr ? item->bytes : nullptr};
  }
  if (wanted == certificates_) return;
  certificates_ = wanted;
  effects_.push(SetCertificates{std::move(wanted)});
}

}  // namespace muster::agent
