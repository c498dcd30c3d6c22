#include "agent/runtime/history_families.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <string>

#include "collector/history/history_series.h"

namespace muster::agent {
namespace {

void add_probes(const View& view, WallTime at, Families& families) {
  std::map<std::string_view, Probed> worst;
  for (const auto& [id, copy] : view.instances) {
    if (!copy.probed) continue;
    Probed& known = worst.try_emplace(copy.workload, *copy.probed).first->second;
    known = worse_of(known, *copy.probed);
  }
  Family time{"muster_probe_last_seconds", "", MetricType::Gauge, {}};
  Family failing{"muster_probe_failing", "", MetricType::Gauge, {}};
  Family left{kCertificateFamily, "", MetricType::Gauge, {}};
  for (const auto& [name, probed] : worst) {
    const std::string workload(name);
    time.samples.push_back({{{"workload", workload}}, seconds(probed.took)});
    failing.samples.push_back({{{"workload", workload}}, probed.failed ? 1.0 : 0.0});
    if (probed.certificate_ends == WallTime{}) continue;
    left.samples.push_back(certificate_sample(workload, probed.certificate_ends, at));
  }
  for (Family* one : {&time, &failing, &left}) {
    if (!one->samples.empty()) families.push_back(std::move(*one));
  }
}

// A run that has failed has no latency, and leaves a gap.
void add_check_times(const View& view, Families& families) {
  Family times{"muster_check_last_seconds", "", MetricType::Gauge, {}};
  std::size_t seen = 0;
  for (const auto& [name, run] : view.checks) {
    if (run.order->spec.registered) continue;
    if (++seen > collector::SeriesReader::kChecksMax) break;
    if (run.result.state <= CheckState::Warning)
      times.samples.push_back({{{"check", name}}, seconds(run.result.took)});
  }
  if (!times.samples.empty()) families.push_back(std::move(times));
}

}  // namespace

Sample certificate_sample(const std::string& of, WallTime ends, WallTime now) {
  return {{{"of", of}}, std::chrono::duration<double>(ends - now).count()};
}

Families history_families(const View& view, WallTime at) {
  using gossip::MemberState;
  std::map<MemberState, double> counts{
      {MemberState::Alive, 0}, {MemberState::Suspect, 0}, {MemberState::Failed, 0}};
  for (const auto& [name, member] : *view.members) ++counts[member.state];
  Family members{"muster_members", "Members by gossip state.", MetricType::Gauge, {}};
  for (const auto& [state, count] : counts) {
    members.samples.push_back({{{"state", std::string(gossip::to_text(state))}}, count});
  }
  Families families{members,
                    {"muster_instances",
                     "Instances that run here.",
                     MetricType::Gauge,
                     {{{}, static_cast<double>(view.instances.size())}}},
                    {"muster_gossip_health_score",
                     "How far this agent distrusts its own judgement.",
                     MetricType::Gauge,
                     {{{}, static_cast<double>(view.health_score)}}}};
  add_probes(view, at, families);
  add_check_times(view, families);
  if (!view.master) return families;
  double leaderless = 0;
  if (const auto since = view.master->leaderless_since) {
    // The wall clock may have been set back meanwhile; 0 says that there is a leader.
    leaderless = std::max(0.001, static_cast<double>((at - *since).count()) / 1000);
  }
  families.push_back({"muster_leaderless_seconds",
                      "For how long this master has known no leader.",
                      MetricType::Gauge,
                      {{{}, leaderless}}});
  return families;
}

std::optional<Leaderless> leaderless_before(const std::optional<collector::HistoryPoint>& newest,
                                            WallTime now) {
  using std::chrono::milliseconds;
  constexpr float kSecondsMax = 86'400.0F * 31;  // nothing is kept for longer
  if (!newest || !(newest->value > 0) || newest->value > kSecondsMax) return std::nullopt;
  if (newest->at > now || now - newest->at > kLeaderlessGapMax) return std::nullopt;
  Leaderless before;
  before.watched = milliseconds(std::llround(static_cast<double>(newest->value) * 1000));
  // Seven digits: of what lasts for days they leave out fractions of the second that it began with.
  before.since = std::chrono::round<std::chrono::seconds>(
      newest->at - std::chrono::duration_cast<milliseconds>(before.watched));
  return before;
}

}  // namespace muster::agent
