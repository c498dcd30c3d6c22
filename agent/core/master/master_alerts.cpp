#include "agent/core/master/master_alerts.h"

#include <algorithm>

#include "agent/core/coordinator/rule_warnings.h"
#include "agent/core/state_size.h"

namespace muster::agent {

namespace {

// QuorumLost ends when this master has learned which incidents the coordinator opened meanwhile.
constexpr Duration kCatchesUpWithin = std::chrono::seconds(3);
constexpr std::size_t kAlertsPerPause = 20;      // alerts per 1 ms of pause between evaluations
constexpr std::size_t kNodesPerAlertPause = 25;  // nodes per 1 ms of pause between evaluations
constexpr Duration kEvaluateEvery = std::chrono::seconds(1);

alerting::DeliveryOptions alerting_of(const MasterOptions& options) {
  alerting::DeliveryOptions own = options.alerts;
  own.whole_match = options.whole_match;
  own.last_delivery = std::make_shared<std::uint64_t>(0);
  return own;
}

std::shared_ptr<const alerting::AlertingConfig> with_secrets(
    const ClusterState& state, const configuration::Vault& vault,
    std::shared_ptr<const alerting::AlertingConfig> config) {
  if (config->secrets.empty()) return config;
  const auto& secrets = state.secrets;
  return std::make_shared<const alerting::AlertingConfig>(
      alerting::with_secrets(*config, [&](const std::string& name) -> Result<Blob> {
        const auto known = secrets.find(name);
        if (known == secrets.end()) return fail(Code::NotFound, "there is no secret " + name);
        return vault.secret(name, known->second.versions.back());
      }));
}

}  // namespace

MasterAlerts::MasterAlerts(const MasterOptions& options, NodeName self, Emit emit, std::string zone)
    : options_(options),
      self_(std::move(self)),
      emit_(std::move(emit)),
      configured_(options.alerts),
      in_force_(alerting_of(options)),
      watch_(options, in_force_, self_, std::move(zone), emit_) {}

bool MasterAlerts::follow_configuration(const ClusterState& state) {
  const StoredAlertingConfig& kept = state.alerting;
  const std::pair which(kept.revision, kept.applied_at);
  if (std::exchange(revision_, which) == which) return false;
  const std::shared_ptr<const alerting::AlertingConfig> before = in_force_.config;
  in_force_.config = configured_.config;
  in_force_.external_url = configured_.external_url;
  if (!kept.text.empty() && options_.read_config) {
    const auto read = options_.read_config(kept.text, {.stored = true});
    in_force_.config = read ? with_secrets(state, options_.coordinator.vault, *read) : before;
    // The parser's error is not logged, because it may quote a secret.
    if (!read)
      emit_(
          Notice{Level::Error,
                 "this master cannot read the alerting configuration, and keeps the previous one"});
    for (const std::string& warning : in_force_.config->warnings)
      emit_(Notice{Level::Error, warning});
  }
  quorum_lost_.configure(in_force_);
  watch_.on_config_changed();
  if (role_) {
    role_->dispatcher->configure(in_force_);
    role_->workload_rules->on_rules_changed();
  }
  return true;
}

void MasterAlerts::on_secrets_changed() {
  if (!in_force_.config->secrets.empty()) revision_.reset();
}

void MasterAlerts::on_settings(const alerting::DeliveryOptions& configured,
                               const ClusterState& state) {
  configured_ = configured;
  if (state.alerting.text.empty()) revision_.reset();
}

void MasterAlerts::evaluate_own(std::optional<WallTime> quorum_lost_since, bool is_alone,
                                const ClusterState& state, WallTime wall, Instant now) {
  next_evaluation_ = now + kEvaluateEvery;
  std::optional<alerting::Alert> lost;
  // A master that was cut off could not reach its receivers either. Now that it is back, a retry
  // would page for something that is over, or is about to be.
  const bool is_back = std::exchange(was_alone_, quorum_lost_since && is_alone) && !is_alone;
  if (is_back && quorum_lost_since) held_until_ = now + kCatchesUpWithin;
  if (quorum_lost_since) {
    if (now < held_until_) return quorum_lost_.hold();
    if (!stopping_) stopping_ = alerting::workloads_needing_quorum(state);
    lost = alerting::quorum_lost(options_.rules.cluster, self_, *quorum_lost_since, *stopping_,
                                 is_alone);
    lost_until_ = now + kCatchesUpWithin;
  } else if (now < std::max(lost_until_, held_until_)) {
    return quorum_lost_.hold();
  } else {
    stopping_.reset();
  }
  quorum_lost_.set(std::move(lost), state, wall, now);
}

void MasterAlerts::deliver_own(WallTime wall, Instant now) {
  for (alerting::Deliver& order : quorum_lost_.tick(wall, now)) emit_(std::move(order));
}

void MasterAlerts::on_delivery(const DeliveryEnded& event, WallTime wall, Instant now) {
  quorum_lost_.on_delivery(event.id, event.outcome, wall, now);  // each ignores unknown IDs
  if (role_) role_->dispatcher->on_delivery(event.id, event.outcome, wall, now);
}

Instant MasterAlerts::deadline() const {
  return std::min(
      {next_evaluation_, quorum_lost_.deadline(), role_ ? role_->dispatcher->deadline() : kNever});
}

void MasterAlerts::begin(raft::Term term, const ClusterState& state, WallTime wall, Instant now) {
  role_.emplace(Role{nullptr, term, wall});
  role_->dispatcher = std::make_unique<alerting::Dispatcher>(in_force_, self_, state, now);
  role_->clients.emplace(options_.rules.cluster);
  role_->workload_rules.emplace(
      alerting::EvaluatorOptions{.own = {{"cluster", options_.rules.cluster}},
                                 .node_labels = {},
                                 .render = options_.render_annotation});
  if (is_large_with_alerts(state)) role_->evaluates_from = now + kEvaluateEvery;
}

void MasterAlerts::evaluate_workloads(const ClusterState& state, Coordinator& coordinator,
                                      WallTime wall, Instant now,
                                      std::vector<alerting::Alert>& alerts) {
  const ClientObservations& clients = *coordinator.clients();
  failover::Sampling& sampling = *coordinator.sampling();
  role_->clients->evaluate(state, clients, wall, now, alerts);
  const auto read = [&](const std::string& workload, const Measure& measure) {
    return measure.kind == MeasureKind::Traffic ? clients.measure(workload, 0, measure, now)
                                                : sampling.sum_of(workload, measure);
  };
  role_->workload_rules->evaluate(in_force_.config->workload_rules, state, read, wall, alerts);
  sampling.set_rule_measures(role_->workload_rules->wanted());
}

void MasterAlerts::update_rule_warnings(const AgentSessions& sessions) {
  rule_warnings_ = find_idle_rules(sessions, in_force_.config->nodes.rules);
  if (!role_) return;
  for (const std::string& text : role_->workload_rules->warnings())
    rule_warnings_.texts.push_back(text);
}

void MasterAlerts::evaluate_cluster(const ClusterState& state, Coordinator& coordinator,
                                    const alerting::AvailabilityContext& around,
                                    const AbortHistory* aborts, WallTime wall, Instant now) {
  if (now < role_->evaluates_from) return;
  alerting::RuleOptions rules = options_.rules;
  rules.brakes = coordinator.brakes();
  std::vector<alerting::Alert> alerts = alerting::evaluate(state, wall, rules, &role_->notables);
  role_->availability.evaluate(state, wall, rules.cluster, around, alerts);
  role_->checks.evaluate(state, rules.cluster, wall, alerts, coordinator.check_observations());
  role_->components.evaluate(state, rules.cluster, *in_force_.config, in_force_.whole_match, wall,
                             alerts);
  evaluate_workloads(state, coordinator, wall, now, alerts);
  role_->incidents.complete(state, around, wall, alerts);
  not_before_ = now + std::chrono::milliseconds(alerts.size() / kAlertsPerPause +
                                                state.nodes.size() / kNodesPerAlertPause);
  if (aborts != nullptr) {
    alerts.push_back(alerting::planner_suspended(rules.cluster, aborts->workload,
                                                 suspension_text(self_, *aborts), role_->since));
  }
  role_->dispatcher->of_cluster(std::move(alerts));
}

void MasterAlerts::on_node_alerts(const NodeName& node, const rpc::NodeAlerts& alerts) {
  if (role_) role_->dispatcher->of_node(node, alerts);
}

void MasterAlerts::on_own_rules_evaluated() {
  if (role_) role_->dispatcher->on_own_rules_evaluated();
}

MasterAlerts::Step MasterAlerts::step(const ClusterState& state, std::uint32_t version,
                                      bool unwritable, WallTime wall, Instant now) {
  Role& role = *role_;
  alerting::Dispatcher& dispatcher = *role.dispatcher;
  if (role.open == 0 && role.written)
    dispatcher.on_written(*std::exchange(role.written, std::nullopt), now);
  if (const auto leads = std::exchange(role.confirmed, std::nullopt))
    dispatcher.on_confirmed(*leads, now);
  if (unwritable) dispatcher.continue_without_writes(wall, now);
  dispatcher.step(state, wall, now);
  for (alerting::Deliver& order : dispatcher.take_deliveries()) emit_(std::move(order));
  Step next{dispatcher.take_leadership_query(now), {}, role.term};
  for (CommandBody& body : dispatcher.take_commands(now)) {
    Command& command = next.commands.emplace_back(Command{std::move(body), wall});
    command.version = version;
    role.written = true;
  }
  return next;
}

void MasterAlerts::on_written(raft::Term term, bool done) {
  if (!role_ || role_->term != term || role_->open == 0) return;
  --role_->open;
  if (!done) role_->written = false;
}

}  // namespace muster::agent
