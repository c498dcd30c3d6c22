// The part of Node that takes configuration: that of its instances, and its own.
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

void Node::on_supplies(const ConfigUpdate& news, Instant now) {
  supervisor_.on_supplies(news, now);
  set_downloads(downloads_.prefetches, now);
  set_certificates();
  drain_supervisor(now);  // files are written first
  emit(KeepSupplies{news});
}

void Node::set_downloads(std::vector<Prefetch> prefetches, Instant now) {
  supervisor_.await_download_secrets(download_secrets_, now);
  SetDownloads wanted{std::move(prefetches),
                      configuration::secrets_in(supervisor_.stock(), download_secrets_)};
  if (wanted == downloads_) return;
  downloads_ = wanted;
  emit(std::move(wanted));
}

void Node::set_certificates() {
  if (!certificate_pins_) return;
  RouteCertificates wanted;
  for (const Pin& pin : *certificate_pins_) {
    const Supply* supply =
        configuration::supply_of(supervisor_.stock(), *certificate_pins_, pin.source, pin.name);
    wanted[pin.name] = {pin.version != 0, supply != nullptr ? supply->bytes : nullptr};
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

void Node::tell_files(const FilesTold& told, Instant now) {
  reports_.put(told.status);
  const FilesStatus& files = told.status.files;
  const Subject about{told.workload, told.status.instance};
  if (files.changed_at != told.before.changed_at) {
    emit(Notice{Level::Info, copy_text(about) + ": files have changed: " + files.changed, about});
    measure_propagation(told.caused_at, now);
  }
  if (files.kept.empty() || files.kept == told.before.kept) return;
  emit(Notice{Level::Warning, copy_text(about) + ": files stay as they are: " + files.kept, about});
  emit(Measured{kFailures, 1, {{"reason", reason_of(told.failure)}}});
}

void Node::on(const AgentsConfigUsed& event, Instant now) {
  if (event.used && event.config.attempt != 0) measure_propagation(event.config.at, now);
  trial_.on_used(event.config, event.used, now);
}

bool Node::drain_trial() {
  std::vector<configuration::TrialEffect> effects = trial_.take_effects();
  for (configuration::TrialEffect& effect : effects) {
    std::visit(Overloaded{
                   [&](AgentsReport& report) {
                     // An older coordinator would cut the stream.
                     if (session_.peer_reads() >= kConfigSince) session_.send(std::move(report));
                   },
                   [&](configuration::TrialFailed& failed) {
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
