#include "agent/core/master/watch_feed.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include <nlohmann/json.hpp>

#include "alerting/rules.h"
#include "base/json_text.h"
#include "base/quantity.h"
#include "base/wire/fields.h"

namespace muster::agent {
namespace {

// Writes the receivers of muster.yaml as an alerting configuration.
std::string document_of(const alerting::AlertingConfig& config) {
  using nlohmann::json;
  if (config.receivers.empty()) return "{}";
  json routes = json::array();
  json receivers = json::array();
  for (const alerting::Receiver& receiver : config.receivers) {
    json webhooks = json::array();
    for (const alerting::Integration& one : receiver.integrations) {
      const std::map<std::string, std::string> headers(one.headers.begin(), one.headers.end());
      webhooks.push_back({{"url", one.url.text}, {"headers", headers}});
    }
    routes.push_back({{"receiver", receiver.name}, {"continue", true}});
    receivers.push_back({{"name", receiver.name}, {"webhook_configs", webhooks}});
  }
  const json route{{"receiver", config.receivers.front().name},
                   {"repeat_interval", duration_text(config.route.repeat_interval)},
                   {"routes", routes}};
  return write_json({{"route", route}, {"receivers", receivers}});
}

}  // namespace

WatchFeed::WatchFeed(const MasterOptions& options, const alerting::DeliveryOptions& in_force,
                     NodeName self, std::string zone, Emit emit)
    : options_(options),
      in_force_(in_force),
      self_(std::move(self)),
      zone_(std::move(zone)),
      emit_(std::move(emit)) {
  NodeInfo master;
  master.name = self_;
  master.zone = zone_;
  alert_.labels = alerting::node_failed_labels(options.rules.cluster, master);
}

StreamId WatchFeed::choose_worker(const ClusterState& state, const AgentSessions& sessions) const {
  const NodeRecord* oldest = nullptr;
  for (const auto& [name, node] : state.nodes) {
    const bool is_revoked = options_.secured && !state.certificates.contains(name);
    if (name == self_ || node.state != NodeState::Alive || node.cut_off || is_revoked) continue;
    if (oldest == nullptr || node.since < oldest->since) oldest = &node;
  }
  // No other worker stands in while this one reconnects.
  const AgentSession* agent = oldest == nullptr ? nullptr : sessions.of_node(oldest->info.name);
  if (agent == nullptr || !agent->admitted) return 0;
  return sessions.stream_of(agent->node);
}

// No error quotes the parser, whose message may contain a secret.
Result<rpc::MasterWatch> WatchFeed::receivers_of(const ClusterState& state) const {
  const std::string& stored = state.alerting.text;
  const auto excerpt = options_.excerpt_config(
      stored.empty() ? document_of(*in_force_.config) : stored, alert_.labels);
  if (excerpt && excerpt->empty()) return rpc::MasterWatch{};
  const auto config =
      excerpt ? options_.read_config(*excerpt, {.stored = true}) : tl::unexpected(excerpt.error());
  if (!config) return fail(Code::InvalidArgument, "its receivers cannot be passed on");
  rpc::MasterWatch watch{.config = *excerpt,
                         .external_url = in_force_.external_url.substr(0, protobuf::kTextBytesMax)};
  std::size_t bytes = watch.config.size();
  for (const std::string& name : (*config)->secrets) {
    // MasterAlerts reports a secret that is missing.
    const auto known = state.secrets.find(name);
    if (known == state.secrets.end()) continue;
    const auto value = options_.coordinator.vault.secret(name, known->second.versions.back());
    if (!value || (*value)->size() > protobuf::kTextBytesMax) continue;
    bytes += (*value)->size();
    watch.secrets[name] = **value;
  }
  if (bytes > rpc::kMasterWatchBytesMax)
    return fail(Code::Exhausted, "its receivers are too large");
  return watch;
}

void WatchFeed::add_muting(const ClusterState& state, WallTime wall, rpc::MasterWatch& watch) {
  if (!muting_ || !muting_->holds_for(state, wall))
    muting_.emplace(state, in_force_.config, in_force_.whole_match, wall);
  for (const std::string& id : muting_->of(alert_).silenced_by) {
    if (const auto silence = state.silences.find(id); silence != state.silences.end())
      watch.silenced_until = std::max(watch.silenced_until, silence->second.ends);
  }
  const auto own = state.nodes.find(self_);
  watch.in_maintenance = own != state.nodes.end() && own->second.maintenance != Maintenance::None;
}

void WatchFeed::take_back(const AgentSessions& sessions) {
  const StreamId stream = std::exchange(stream_, 0);
  if (!sessions.registered_on(stream).empty()) emit_(SendFrame{stream, rpc::MasterWatch{}});
}

void WatchFeed::update(const ClusterState& state, const AgentSessions& sessions, bool is_only_voter,
                       WallTime wall) {
  const bool is_wanted =
      is_only_voter && options_.coordinator.sends_secrets && options_.excerpt_config;
  const StreamId stream = is_wanted ? choose_worker(state, sessions) : 0;
  if (stream != stream_) take_back(sessions);
  if (stream == 0) return;
  if (!receivers_) {
    const Result<rpc::MasterWatch> found = receivers_of(state);
    if (!found)
      emit_(Notice{Level::Error, "no worker will report a failure of this master, the only one: " +
                                     found.error().text});
    receivers_ = found.value_or(rpc::MasterWatch{});
  }
  if (receivers_->config.empty()) return take_back(sessions);
  rpc::MasterWatch watch = *receivers_;
  watch.zone = zone_;
  watch.is_stopping = is_stopping_;
  add_muting(state, wall, watch);
  if (std::exchange(stream_, stream) != stream) {
    const NodeName worker = sessions.registered_on(stream);
    emit_(Notice{Level::Info,
                 worker + " gets the receivers of NodeFailed, because this is the only master",
                 {.node = worker}});
  } else if (watch == sent_) {
    return;
  }
  sent_ = watch;
  emit_(SendFrame{stream, std::move(watch)});
}

}  // namespace muster::agent
