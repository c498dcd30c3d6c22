// The part of Master that keeps the document for alerts in force, and has alerts told.
#include <algorithm>
#include <utility>

#include "agent/core/common_version.h"
#include "agent/core/master.h"

namespace muster::agent {
namespace {

constexpr Duration kEvaluateEvery = std::chrono::seconds(1);

}  // namespace

void Master::follow_document() {
  const AlertDocument& kept = std::as_const(*state_).alerting;
  const std::pair which(kept.revision, kept.applied_at);
  if (std::exchange(document_, which) == which) return;
  const std::shared_ptr<const alerting::Document> before = alerting_.document;
  alerting_.document = options_.alerts.document;
  alerting_.external_url = options_.alerts.external_url;
  if (!kept.text.empty() && options_.read_document) {
    const auto read = options_.read_document(kept.text, {.stored = true});
    alerting_.document = read ? with_secrets(*read) : before;
    // Not what is wrong with it: that may quote a secret.
    if (!read)
      emit(Notice{Level::Error,
                  "this master cannot read the document for alerts, and goes by the one before"});
    for (const std::string& warning : alerting_.document->warnings)
      emit(Notice{Level::Error, warning});
  }
  own_alert_.configure(alerting_);
  coordinator_.set_alert_rules(alerting_.document->for_nodes);
  if (coordinating_) coordinating_->alerts->configure(alerting_);
}

Status Master::prepare_alerts(Command& command) const {
  if (auto* posted = std::get_if<PostAlerts>(&command.body)) {
    const auto lasts = std::chrono::ceil<WallTime::duration>(alerting_.document->resolve_timeout);
    for (AlertRecord& alert : posted->alerts) {
      if (alert.ends_at != WallTime{}) continue;
      alert.ends_at = command.at + lasts;
      if (alert.starts_at > alert.ends_at)
        alert.starts_at = command.at;  // by a clock that is ahead
    }
  }
  const auto* put = std::get_if<PutAlertDocument>(&command.body);
  if (put == nullptr || put->text.empty()) return {};
  if (!options_.read_document) return fail(Code::Internal, "this master reads no documents");
  const auto read = options_.read_document(put->text, alerting::reading_for(*state_));
  if (!read) return tl::unexpected(read.error());
  if ((*read)->secrets.empty()) return {};
  return fail(Code::Conflict, "it names secrets, for which a master is too old: upgrade it first");
}

void Master::evaluate_alerts(Instant now) {
  next_evaluation_ = now + kEvaluateEvery;
  step_due_ = true;
  rotation_due_ = true;
  const WallTime wall = wall_.wall_at(now);
  std::optional<alerting::Alert> lost;
  if (quorum_lost_) lost = alerting::quorum_lost(options_.rules.cluster, self_, leaderless_at_);
  own_alert_.set(std::move(lost), *state_, wall, now);
  if (!coordinating_) return;
  if (now >= coordinating_->clocks_due) look_at_clocks(now);
  yield_lead(now);
  options_.rules.brakes = coordinator_.brakes();
  std::vector<alerting::Alert> alerts =
      alerting::evaluate(*state_, wall, options_.rules, &coordinating_->notables);
  if (const AbortHistory* aborts = breaker_.suspension()) {
    alerts.push_back(alerting::planner_suspended(options_.rules.cluster, aborts->workload,
                                                 suspension_text(self_, *aborts),
                                                 coordinating_->since));
  }
  coordinating_->alerts->of_cluster(std::move(alerts));
}

// A master that is new to the record counts as an old one for a moment. But none that is too old
// for what the log has already can take part.
std::uint32_t Master::alerts_version() const {
  return std::max(state_->version, common_version(*state_, electorate_.masters()).version);
}

bool Master::step_alerts(Instant now) {
  const WallTime wall = wall_.wall_at(now);
  for (alerting::Deliver& order : own_alert_.tick(wall, now)) emit(std::move(order));
  if (!coordinating_) return false;
  Coordinating& role = *coordinating_;
  if (role.alerts_open == 0 && role.alerts_written) {
    role.alerts->on_written(*std::exchange(role.alerts_written, std::nullopt), now);
  }
  if (const auto leads = std::exchange(role.alerts_confirmed, std::nullopt))
    role.alerts->on_confirmed(*leads, now);
  // One that no quorum answers may have a successor, who has told of an end already.
  if (role.unwritable_since != kNever && now - role.unwritable_since >= options_.disk_patience &&
      leader_contact() == kNever) {
    role.alerts->go_on_unwritten(wall, now);
  }
  const std::uint32_t version = role.version = std::max(role.version, alerts_version());
  role.alerts->step(*state_, version, wall, now);
  for (alerting::Deliver& order : role.alerts->take_deliveries()) emit(std::move(order));
  if (role.alerts->take_question(now)) engine_->read(role.alerts_asked = ++last_read_, now);
  std::vector<CommandBody> bodies = role.alerts->take_commands(now);
  if (bodies.empty()) return false;
  role.alerts_written = true;
  std::vector<Proposal> proposals;
  for (CommandBody& body : bodies) {
    Command command{std::move(body), wall};
    command.version = version_for(command.body, version);
    Result<Proposal> made = proposal_of(OwnAlerting{role.term}, command);
    if (made) proposals.push_back(std::move(*made));
    if (!made) emit(Notice{Level::Error, "a change of alerts was dropped: " + made.error().text});
  }
  role.alerts_open = proposals.size();
  if (!proposals.empty()) propose(std::move(proposals), now);
  return true;
}

void Master::on_alerts_written(const OwnAlerting& origin, bool done) {
  if (!coordinating_ || coordinating_->term != origin.term || coordinating_->alerts_open == 0)
    return;
  --coordinating_->alerts_open;
  if (!done) coordinating_->alerts_written = false;
}

void Master::on_own_rules_evaluated(Instant now) {
  if (coordinating_) coordinating_->alerts->on_own_rules_evaluated();
  settle(now);
}

void Master::on(const DeliveryEnded& event, Instant now) {
  const WallTime wall = wall_.wall_at(now);
  own_alert_.on_delivery(event.id, event.outcome, wall, now);  // each knows its own
  if (coordinating_) coordinating_->alerts->on_delivery(event.id, event.outcome, wall, now);
  settle(now);
}

}  // namespace muster::agent
