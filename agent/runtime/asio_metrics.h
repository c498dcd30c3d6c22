// Collects this agent's metrics for scrapes, for its history and for its alert rules.
//
// A driver (Asio around the collectors). The control thread starts and stops it. Any thread may
// query it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include <asio/io_context.hpp>

#include "agent/config/config.h"
#include "agent/http/prometheus_scrapes.h"
#include "agent/runtime/asio_history.h"
#include "agent/runtime/asio_network.h"
#include "agent/runtime/host/prometheus_stale_series.h"
#include "agent/runtime/posix_rules.h"
#include "agent/runtime/prometheus_measures.h"
#include "api/view.h"
#include "base/published.h"
#include "collector/exposition/prometheus_exposition.h"
#include "collector/history/sqlite_history.h"
#include "collector/node/own_process.h"
#include "collector/node/posix_gathering.h"
#include "collector/posix_host_fs.h"
#include "collector/posix_watched_host.h"
#include "collector/systemd/sdbus_failed_units.h"

namespace muster::agent {

class AsioMetrics {
 public:
  // `history` is empty if no history is stored. Pre: all referenced objects outlive this object.
  AsioMetrics(const Config& config, asio::io_context& io, collector::Instruments& instruments,
              const Published<View>& views, const AsioNetwork& network,
              collector::CollectorOptions collectors,
              std::optional<collector::SqliteHistory> history, bool is_boot_unclean,
              Happened happened);

  void start();
  void stop();  // flushes unwritten data; no query is allowed afterwards
  void act(RunRules& effect);
  void published(const View& view);
  void remove_stale_series(const View& view);
  // Replaces the collectors and their options. A collection in progress finishes with the old
  // collectors. Returns the old collectors; releasing the last reference to them may block briefly.
  [[nodiscard]] std::shared_ptr<const void> exchange(const MetricsConfig& metrics,
                                                     collector::CollectorOptions options);

  [[nodiscard]] Result<std::string> answer(const collector::ScrapeRequest& request) {
    return scrapes_.answer(request);
  }
  void set(const collector::HistoryOptions& options);  // applies from now on
  [[nodiscard]] AsioHistory& history() { return history_; }
  [[nodiscard]] const collector::PosixHostFs& host() const { return *host_fs_; }

 private:
  struct Collecting {
    std::shared_ptr<collector::PosixGathering> gathering;  // never null
    std::vector<std::string> of_history;  // names of the collectors that feed the history
    std::vector<std::string> of_builtin;  // the same, plus those that the built-in rules need
  };
  [[nodiscard]] std::shared_ptr<const Collecting> collecting(
      const MetricsConfig& metrics, collector::CollectorOptions options) const;
  // Adds the options that only a running agent knows. What they refer to outlives this object.
  [[nodiscard]] collector::CollectorOptions completed(collector::CollectorOptions options) const;
  [[nodiscard]] Families measured();             // muster's own metrics, for a scrape
  [[nodiscard]] Families recorded(WallTime at);  // called on the history thread
  void evaluate(WallTime at, const collector::Measured& series,
                const Families& families);  // called on the history thread

  asio::io_context& io_;
  Happened happened_;
  const Published<View>& views_;
  const AsioNetwork& network_;
  collector::Instruments& instruments_;
  // Shared with collector threads, which may hang.
  const std::shared_ptr<const collector::PosixHostFs> host_fs_;
  const std::shared_ptr<Published<std::vector<collector::Copy>>> instances_ =  // also shared
      std::make_shared<Published<std::vector<collector::Copy>>>(
          std::make_shared<const std::vector<collector::Copy>>());
  const std::shared_ptr<const collector::PosixWatchedHost> watched_host_ =
      std::make_shared<const collector::PosixWatchedHost>(host_fs_);
  Published<Collecting> collecting_;
  Measures measures_{instruments_};  // updated when a scrape needs it
  StaleSeries stale_series_{instruments_};
  // Reads the agent's own /proc and files, even if the collectors are configured with other root
  // paths. Used by scrapes and by the history thread.
  std::shared_ptr<const collector::PosixHostFs> own_fs_ =
      std::make_shared<const collector::PosixHostFs>();
  collector::OwnProcess own_process_{own_fs_};
  collector::OwnProcess recorded_process_{own_fs_};
  Scrapes scrapes_;
  // From the last view: since when there is no leader, whether the quorum counts as lost, and
  // whether QuorumLost fires.
  std::optional<std::tuple<WallTime, bool, bool>> leaderless_;
  collector::SdbusFailedUnits failed_units_;  // used on the history thread
  PosixRules rules_;
  AsioHistory history_;
};

}  // namespace muster::agent
