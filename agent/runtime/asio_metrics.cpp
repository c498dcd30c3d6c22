#include "agent/runtime/asio_metrics.h"

#include <algorithm>
#include <set>
#include <utility>

#include <asio/post.hpp>

#include "agent/net/posix_clock.h"
#include "agent/runtime/asio_start.h"
#include "agent/runtime/history_families.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "alerting/rules.h"
#include "api/check_metrics.h"
#include "collector/node/collectors.h"
#include "collector/systemd/sdbus_units.h"

namespace muster::agent {
namespace {

std::shared_ptr<const std::vector<collector::Copy>> instances_of(const View& view) {
  auto instances = std::make_shared<std::vector<collector::Copy>>();
  instances->reserve(view.instances.size());
  for (const auto& [id, instance] : view.instances) {
    instances->push_back({instance.workload, id, instance.status.pid, instance.start_time,
                          instance.status.restarts});
  }
  return instances;
}

// The names of the collectors in `all` that feed the history or are listed in `more`.
std::vector<std::string> collectors_of_history(const std::vector<collector::Collector>& all,
                                               const std::set<std::string>& more) {
  std::vector<std::string> names;
  for (const collector::Collector& one : all) {
    if (collector::feeds_history(one.name) || more.contains(one.name)) names.push_back(one.name);
  }
  return names;
}

}  // namespace

AsioMetrics::AsioMetrics(const Config& config, asio::io_context& io,
                         collector::Instruments& instruments, const Published<View>& views,
                         const AsioNetwork& network, collector::CollectorOptions collectors,
                         std::optional<collector::SqliteHistory> history, bool is_boot_unclean,
                         Happened happened)
    : io_(io),
      happened_(std::move(happened)),
      views_(views),
      network_(network),
      instruments_(instruments),
      host_fs_(std::make_shared<const collector::PosixHostFs>(host_roots(config.metrics))),
      collecting_(collecting(config.metrics, std::move(collectors))),
      scrapes_([this] { return collecting_.read()->gathering; }, instruments_,
               [this] { return measured(); },
               [](const collector::ErrorNews::Line& line) {
                 say(line.good ? Level::Info : Level::Warning, line.text);
               }),
      rules_(config, *own_fs_, is_boot_unclean,
             [this](const auto&... asked) { return history_.recorded(asked...); }),
      history_(
          io, config.data_dir + "/history.db", std::move(history), config.history,
          [this](WallTime at) { return recorded(at); },
          [this](const auto&... measured) { evaluate(measured...); },
          [](const collector::HistoryNotice& notice) {
            say(notice.trouble ? Level::Warning : Level::Info, notice.text);
          }) {}

std::shared_ptr<const AsioMetrics::Collecting> AsioMetrics::collecting(
    const MetricsConfig& metrics, collector::CollectorOptions options) const {
  std::vector<collector::Collector> all =
      chosen(collector::all_collectors(completed(std::move(options))), metrics);
  std::vector<std::string> of_history = collectors_of_history(all, {});
  std::vector<std::string> of_builtin =
      collectors_of_history(all, {"bonding", "mdadm", "textfile", "time"});
  return std::make_shared<const Collecting>(
      Collecting{std::make_shared<collector::PosixGathering>(watched_host_, std::move(all),
                                                             relay_limits(metrics)),
                 std::move(of_history), std::move(of_builtin)});
}

std::shared_ptr<const void> AsioMetrics::exchange(const MetricsConfig& metrics,
                                                  collector::CollectorOptions options) {
  auto before = collecting_.read();
  collecting_.publish(collecting(metrics, std::move(options)));
  return before;
}

collector::CollectorOptions AsioMetrics::completed(collector::CollectorOptions options) const {
  options.copies = [instances = instances_] { return *instances->read(); };
  collector::SystemdOptions systemd;
  systemd.units = options.systemd_units;
  systemd.compat_1_5 = options.compat_1_5;
  const auto units = std::make_shared<collector::SdbusUnits>(std::move(systemd));
  options.systemd = [units] { return units->families(); };
  return options;
}

void AsioMetrics::start() { history_.start(); }

void AsioMetrics::set(const collector::HistoryOptions& options) {
  if (options.interval > Duration{0}) rules_.set_interval(options.interval);
  history_.set(options);
}

void AsioMetrics::stop() {
  history_.stop();
  rules_.save(true);
}

void AsioMetrics::act(RunRules& effect) {
  if (rules_.set(effect.text)) history_.measure_within(Duration::zero());
}

void AsioMetrics::published(const View& view) {
  instances_->publish(instances_of(view));
  // A restarted master learns from its history whether it had a leader, so record a change
  // promptly.
  decltype(leaderless_) leaderless;
  if (view.master && view.master->leaderless_since) {
    const WallTime since = *view.master->leaderless_since;
    leaderless.emplace(since, view.master->quorum_lost,
                       view.now >= since + alerting::kLeaderlessFor);
  }
  if (leaderless == std::exchange(leaderless_, leaderless)) return;
  history_.hurry();
}

void AsioMetrics::remove_stale_series(const View& view) {
  stale_series_.sweep_if_due(view, control_now());
}

Families AsioMetrics::measured() {
  const AsioNetwork::Traffic traffic = network_.traffic();
  measures_.measure(*views_.read(), traffic.streams);
  instruments_.set("muster_mounts_parked", {}, static_cast<double>(watched_host_->parked()));
  measures_.measure_traffic(traffic.received, traffic.sent);
  Families families = own_process_.measure().value_or(Families{});
  for (Family& family : check_families(*views_.read())) families.push_back(std::move(family));
  return families;
}

// A collector's failure is logged once, whether a scrape or the history hit it. Its series get a
// gap.
Families AsioMetrics::recorded(WallTime at) {
  constexpr Duration kCollectTimeout = std::chrono::seconds(5);
  Families families = history_families(*views_.read(), at);
  const auto add = [&](const Families& more) {
    families.insert(families.end(), more.begin(), more.end());
  };
  if (const auto own = recorded_process_.measure()) add(*own);
  rules_.prepare();
  rules_.add_certificates(at, families);
  const auto collecting = collecting_.read();
  const bool all = rules_.reads_metrics();
  const std::vector<std::string>& some =
      rules_.reads_builtin() ? collecting->of_builtin : collecting->of_history;
  if (all || !some.empty()) {
    if (const auto gathered = collecting->gathering->gather(all ? std::vector<std::string>() : some,
                                                            kCollectTimeout)) {
      scrapes_.note(*gathered);
      add(gathered->report->families);
    }
  }
  if (all) add(scrapes_.own());
  if (all) add(check_families(*views_.read()));
  const bool has_units = std::find(some.begin(), some.end(), "systemd") != some.end();
  if (!has_units) add(failed_units_.families());
  return families;
}

void AsioMetrics::evaluate(WallTime at, const collector::Measured& series,
                           const Families& families) {
  const Instant begun = control_now();
  auto evaluated = rules_.evaluate(at, series, families);
  if (!evaluated) return;
  instruments_.observe("muster_rule_evaluation_seconds", seconds(control_now() - begun));
  asio::post(io_, [this, found = std::move(*evaluated)]() mutable {
    if (!history_.is_kept()) return;
    if (found.due) history_.measure_within(*found.due);
    happened_(RulesEvaluated{std::move(found.firing), std::move(found.idle)});
  });
  rules_.save(false);
}

}  // namespace muster::agent
