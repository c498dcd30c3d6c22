#include "agent/runtime/asio_metrics.h"

#include <utility>

#include "agent/runtime/asio_start.h"
#include "agent/runtime/history_families.h"
#include "agent/runtime/spdlog_journal.h"
#include "collector/collectors.h"
#include "collector/sdbus_units.h"

namespace muster::agent {
namespace {

std::shared_ptr<const std::vector<collector::Copy>> copies_of(const View& view) {
  auto copies = std::make_shared<std::vector<collector::Copy>>();
  copies->reserve(view.instances.size());
  for (const auto& [id, instance] : view.instances) {
    copies->push_back({instance.workload, id, instance.status.pid, instance.start_time,
                       instance.status.restarts});
  }
  return copies;
}

std::vector<std::string> collectors_of_history(const std::vector<collector::Collector>& all) {
  std::vector<std::string> names;
  for (const collector::Collector& one : all) {
    if (collector::feeds_history(one.name)) names.push_back(one.name);
  }
  return names;
}

}  // namespace

AsioMetrics::AsioMetrics(const Config& config, asio::io_context& io,
                         collector::Instruments& instruments, const Published<View>& views,
                         const AsioNetwork& network, collector::CollectorOptions collectors,
                         std::optional<collector::SqliteHistory> history)
    : views_(views),
      network_(network),
      instruments_(instruments),
      host_fs_(std::make_shared<const collector::PosixHostFs>(host_roots(config.metrics))),
      collecting_(collecting(config.metrics, std::move(collectors))),
      scrapes_([this] { return collecting_.read()->gathering; }, instruments_,
               [this] { return measured(); },
               [](const collector::ErrorNews::Line& line) {
                 say(line.good ? Level::Info : Level::Warning, line.text);
               }) {
  if (!history) return;
  history_ = std::make_unique<AsioHistory>(
      io, std::move(*history), config.history, [this](WallTime at) { return recorded(at); },
      [](const collector::HistoryNotice& notice) {
        say(notice.trouble ? Level::Warning : Level::Info, notice.text);
      });
}

std::shared_ptr<const AsioMetrics::Collecting> AsioMetrics::collecting(
    const MetricsConfig& metrics, collector::CollectorOptions options) const {
  std::vector<collector::Collector> all =
      chosen(collector::all_collectors(completed(std::move(options))), metrics);
  std::vector<std::string> of_history = collectors_of_history(all);
  return std::make_shared<const Collecting>(
      Collecting{std::make_shared<collector::PosixGathering>(watched_host_, std::move(all),
                                                             relay_limits(metrics)),
                 std::move(of_history)});
}

std::shared_ptr<const void> AsioMetrics::exchange(const MetricsConfig& metrics,
                                                  collector::CollectorOptions options) {
  auto before = collecting_.read();
  collecting_.publish(collecting(metrics, std::move(options)));
  return before;
}

collector::CollectorOptions AsioMetrics::completed(collector::CollectorOptions options) const {
  options.copies = [copies = copies_] { return *copies->read(); };
  collector::SystemdOptions systemd;
  systemd.units = options.systemd_units;
  systemd.compat_1_5 = options.compat_1_5;
  const auto units = std::make_shared<collector::SdbusUnits>(std::move(systemd));
  options.systemd = [units] { return units->families(); };
  return options;
}

void AsioMetrics::start() {
  if (history_) history_->start();
}

void AsioMetrics::stop() {
  if (history_) history_->stop();
}

void AsioMetrics::published(const View& view) {
  copies_->publish(copies_of(view));
  // A master that starts again goes on with what its history says of the leader.
  std::optional<std::pair<WallTime, bool>> leaderless;
  if (view.master && view.master->leaderless_since) {
    leaderless.emplace(*view.master->leaderless_since, view.master->quorum_lost);
  }
  if (leaderless == std::exchange(leaderless_, leaderless)) return;
  if (history_) history_->hurry();
}

Families AsioMetrics::measured() {
  const AsioNetwork::Traffic traffic = network_.traffic();
  measures_.measure(*views_.read(), traffic.streams);
  instruments_.set("muster_mounts_parked", {}, static_cast<double>(watched_host_->parked()));
  measures_.measure_traffic(traffic.received, traffic.sent);
  return own_process_.measure().value_or(Families{});
}

// What fails is said once, whoever asked: here its series have a gap.
Families AsioMetrics::recorded(WallTime at) {
  constexpr Duration kPatience = std::chrono::seconds(5);
  Families families = history_families(*views_.read(), at);
  const auto add = [&](const Families& more) {
    families.insert(families.end(), more.begin(), more.end());
  };
  if (const auto own = recorded_process_.measure()) add(*own);
  const auto collecting = collecting_.read();
  if (collecting->of_history.empty()) return families;
  const auto gathered = collecting->gathering->gather(collecting->of_history, kPatience);
  if (gathered) {
    scrapes_.note(*gathered);
    add(gathered->report->families);
  }
  return families;
}

}  // namespace muster::agent
