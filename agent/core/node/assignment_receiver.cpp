// The part of Node that receives configuration, for its instances and for the agent itself.
#include <algorithm>

#include "agent/core/node/node.h"
#include "base/overloaded.h"

namespace muster::agent {
namespace {

constexpr const char* kFailures = "muster_config_failures_total";

const char* reason_of(Code failure) {
  if (failure == Code::NotFound) return "missing";
  if (failure == Code::Unavailable) return "empty";
  return failure == Code::Internal ? "write" : "render";
}

}  // namespace

void Node::on_config_update(const ConfigUpdate& update, Instant now) {
  supervisor_.on_config_update(update, now);
  set_downloads(downloads_.prefetches, now);
  set_certificates();
  drain_supervisor(now);  // files are written first
  emit(StoreConfigItems{update});
}

void Node::set_downloads(std::vector<Prefetch> prefetches, Instant now) {
  supervisor_.await_download_secrets(download_secrets_, now);
  SetDownloads wanted{std::move(prefetches),
                      configuration::secrets_in(supervisor_.cache(), download_secrets_)};
  if (wanted == downloads_) return;
  downloads_ = wanted;
  emit(std::move(wanted));
}

void Node::set_certificates() {
  if (!certificate_pins_) return;
  RouteCertificates wanted;
  for (const Pin& pin : *certificate_pins_) {
    const ConfigItem* item =
        configuration::pinned_item(supervisor_.cache(), *certificate_pins_, pin.source, pin.name);
    wanted[pin.name] = {pin.version != 0, item != nullptr ? item->bytes : nullptr};
  }
  if (wanted == certificates_) return;
  certificates_ = wanted;
  emit(SetCertificates{std::move(wanted)});
}

void Node::measure_propagation(WallTime caused_at, Instant now) {
  if (caused_at == WallTime{}) return;
  emit(Measured{"muster_config_propagation_seconds",
                std::max(0.0, seconds(wall_.wall_at(now) - caused_at))});
}

void Node::report_files(const FilesStatusChanged& change, Instant now) {
  reports_.put(change.status);
  const FilesStatus& files = change.status.files;
  const Subject about{change.workload, change.status.instance};
  if (files.changed_at != change.before.changed_at) {
    emit(Notice{Level::Info, instance_label(about) + ": files have changed: " + files.changed,
                about});
    measure_propagation(change.caused_at, now);
  }
  if (files.kept.empty() || files.kept == change.before.kept) return;
  emit(Notice{Level::Warning, instance_label(about) + ": files stay as they are: " + files.kept,
              about});
  emit(Measured{kFailures, 1, {{"reason", reason_of(change.failure)}}});
}

void Node::on(const AgentsConfigUsed& event, Instant now) {
  if (event.used && event.config.attempt != 0) measure_propagation(event.config.at, now);
  probation_.on_used(event.config, event.used, now);
}

bool Node::drain_probation() {
  std::vector<configuration::ProbationEffect> effects = probation_.take_effects();
  for (configuration::ProbationEffect& effect : effects) {
    std::visit(Overloaded{
                   [&](AgentsReport& report) {
                     // An older coordinator would close the stream.
                     if (session_.peer_reads() >= kRelease0_9) session_.send(std::move(report));
                   },
                   [&](configuration::ProbationFailed& failed) {
                     emit(Notice{Level::Error, std::move(failed.text)});
                     emit(Measured{kFailures, 1, {{"reason", failed.reason}}});
                   },
                   [&](auto& other) { emit(std::move(other)); },
               },
               effect);
  }
  return !effects.empty();
}

}  // namespace muster::agent
