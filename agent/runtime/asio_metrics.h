// What does this agent measure, for scrapes, for its history and for its rules?
//
// A driver (Asio around the collectors). Started and stopped by the control thread; asked by any.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

#include "agent/api/view.h"
#include "agent/config/config.h"
#include "agent/http/prometheus_scrapes.h"
#include "agent/runtime/asio_history.h"
#include "agent/runtime/asio_network.h"
#include "agent/runtime/posix_rules.h"
#include "agent/runtime/prometheus_measures.h"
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
  // `history`: nothing when none is kept. Pre: all that is referred to outlives this object.
  AsioMetrics(const Config& config, asio::io_context& io, collector::Instruments& instruments,
              const Published<View>& views, const AsioNetwork& network,
              collector::CollectorOptions collectors,
              std::optional<collector::SqliteHistory> history, Happened happened);

  void start();
  void stop();  // writes what is not written yet; nobody may ask any more
  void act(RunRules& effect);
  void published(const View& view);
  // Other collectors, with other options, from now on; who is collecting ends as it began. What
  // they replace goes with the last who holds it, which may take a moment.
  [[nodiscard]] std::shared_ptr<const void> exchange(const MetricsConfig& metrics,
                                                     collector::CollectorOptions options);

  [[nodiscard]] Result<std::string> answer(const collector::ScrapeRequest& request) {
    return scrapes_.answer(request);
  }
  void set(const collector::HistoryOptions& options);  // from now on
  [[nodiscard]] AsioHistory& history() { return history_; }
  [[nodiscard]] const collector::PosixHostFs& host() const { return *host_fs_; }

 private:
  struct Collecting {
    std::shared_ptr<collector::PosixGathering> gathering;  // never null
    std::vector<std::string> of_history;                   // by name: those that it is made of
    std::vector<std::string> of_builtin;  // those, and what the built-in rules read beside
  };
  [[nodiscard]] std::shared_ptr<const Collecting> collecting(
      const MetricsConfig& metrics, collector::CollectorOptions options) const;
  // With what only a running agent knows. What is in it outlives this object.
  [[nodiscard]] collector::CollectorOptions completed(collector::CollectorOptions options) const;
  [[nodiscard]] Families measured();             // of muster itself, at a scrape
  [[nodiscard]] Families recorded(WallTime at);  // on the thread of the history
  void evaluate(WallTime at, const collector::Measured& series,
                const Families& families);  // likewise

  asio::io_context& io_;
  Happened happened_;
  const Published<View>& views_;
  const AsioNetwork& network_;
  collector::Instruments& instruments_;
  // Shared with the threads of collectors that hang.
  const std::shared_ptr<const collector::PosixHostFs> host_fs_;
  const std::shared_ptr<Published<std::vector<collector::Copy>>> copies_ =  // likewise
      std::make_shared<Published<std::vector<collector::Copy>>>(
          std::make_shared<const std::vector<collector::Copy>>());
  const std::shared_ptr<const collector::PosixWatchedHost> watched_host_ =
      std::make_shared<const collector::PosixWatchedHost>(host_fs_);
  Published<Collecting> collecting_;
  Measures measures_{instruments_};  // when a scrape demands it
  // This machine, whatever machine is shown: for scrapes and, on another thread, the history.
  std::shared_ptr<const collector::PosixHostFs> own_fs_ =
      std::make_shared<const collector::PosixHostFs>();
  collector::OwnProcess own_process_{own_fs_};
  collector::OwnProcess recorded_process_{own_fs_};
  Scrapes scrapes_;
  std::optional<std::pair<WallTime, bool>> leaderless_;  // of the last view, and whether for long
  collector::SdbusFailedUnits failed_units_;             // of the history's thread
  PosixRules rules_;
  AsioHistory history_;
};

}  // namespace muster::agent
