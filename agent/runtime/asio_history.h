// Who records this node's history?
//
// A driver (Asio's timer and a thread of its own; SQLite through
// collector/history/sqlite_history.h). What takes time happens on that thread: the control thread
// only starts it. Started and stopped by the control thread; read from any.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <asio/thread_pool.hpp>

#include "alerting/node_rule.h"
#include "api/history.h"
#include "base/error.h"
#include "base/published.h"
#include "base/sample.h"
#include "base/time.h"
#include "collector/history/history_series.h"
#include "collector/history/sqlite_history.h"

namespace muster::agent {

class AsioHistory {
 public:
  // All are called on the thread of the history. `collect` is told the time that its measurement
  // will have; while it does not return, measurements are left out.
  using Collect = std::function<Families(WallTime at)>;
  // Each measurement, with the series of every device, before it is recorded.
  using Evaluate = std::function<void(WallTime at, const collector::Measured&, const Families&)>;
  using Say = std::function<void(const collector::HistoryNotice&)>;

  // `history`: of the file at `path`; nothing where options.interval is 0, and none is kept.
  AsioHistory(asio::io_context& context, std::string path,
              std::optional<collector::SqliteHistory> history,
              const collector::HistoryOptions& options, Collect collect, Evaluate evaluate,
              Say say);

  void start();
  [[nodiscard]] collector::InstanceUsages usage() const { return *usage_.read(); }  // any thread
  [[nodiscard]] collector::Measured latest() const { return *latest_.read(); }      // any thread
  void set(const collector::HistoryOptions& options);  // from now on; after start()
  [[nodiscard]] bool is_kept() const { return interval_.load() > Duration{0}; }
  // Measures and writes now, or a second after the last measurement: there is something that is to
  // survive a crash. By the control thread.
  void hurry();
  // The next measurement comes within this time, but a second after the last at least. Likewise.
  void measure_within(Duration time);
  // Writes what is not written yet. No other call may come after it but reads.
  void stop();

  // Pre: the query is one that history_query() made. Unavailable while none is kept; NotFound for a
  // device that nothing was recorded of; DataLoss when the file is damaged, which is then put aside
  // with the next write.
  [[nodiscard]] Result<HistoryRead> read(const HistoryQuery& query);
  [[nodiscard]] Result<std::set<std::string>> series();
  // alerting::EvaluatorOptions::recorded. Of a file that cannot be read nothing: flush() tells.
  [[nodiscard]] std::vector<std::pair<WallTime, double>> recorded(const std::string& series,
                                                                  const alerting::Measure& measure,
                                                                  WallTime now, Duration step);

 private:
  void wait();
  void measure();
  bool flush();

  std::string path_;
  collector::HistoryOptions options_;  // of the control thread
  std::atomic<Duration> interval_;
  Collect collect_;
  Evaluate evaluate_;
  Say say_;
  asio::steady_timer timer_;
  asio::steady_timer::time_point begun_{};  // the last measurement
  std::atomic<bool> measuring_ = false;
  std::atomic<bool> wanted_ = false;   // one is, soon, also if one runs now
  std::atomic<bool> hurried_ = false;  // the next measurement is to be written
  collector::SeriesReader reader_;     // of the history's thread
  Instant flush_at_{};                 // likewise
  Published<collector::InstanceUsages> usage_{std::make_shared<const collector::InstanceUsages>()};
  Published<collector::Measured> latest_{std::make_shared<const collector::Measured>()};
  std::mutex mutex_;
  std::optional<collector::SqliteHistory> history_;  // under the mutex
  asio::thread_pool thread_{1};                      // ends before what it uses
};

}  // namespace muster::agent
