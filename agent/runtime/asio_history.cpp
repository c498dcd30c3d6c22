#include "agent/runtime/asio_history.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include <asio/post.hpp>

#include "agent/net/posix_clock.h"

namespace muster::agent {
namespace {

constexpr Duration kFlush = std::chrono::minutes(1);
constexpr Duration kLeast = std::chrono::seconds(1);  // between measurements, whatever the hurry

tl::unexpected<Error> none_kept() { return fail(Code::Unavailable, "no history is kept"); }

}  // namespace

AsioHistory::AsioHistory(asio::io_context& context, std::string path,
                         std::optional<collector::SqliteHistory> history,
                         const collector::HistoryOptions& options, Collect collect,
                         Evaluate evaluate, Say say)
    : path_(std::move(path)),
      options_(options),
      interval_(options.interval),
      collect_(std::move(collect)),
      evaluate_(std::move(evaluate)),
      say_(std::move(say)),
      timer_(context),
      history_(std::move(history)) {}

void AsioHistory::start() {
  if (!is_kept()) return;
  timer_.expires_after(Duration::zero());
  wait();
}

void AsioHistory::set(const collector::HistoryOptions& options) {
  if (std::exchange(options_, options) == options) return;
  interval_ = options.interval;
  timer_.cancel();
  asio::post(thread_, [this, options] {
    flush();
    const std::lock_guard lock(mutex_);
    history_.reset();
    if (options.interval > Duration{0}) history_.emplace(path_, options);
    flush_at_ = {};
  });
  if (!is_kept()) return;
  timer_.expires_at(begun_ + kLeast);
  wait();
}

void AsioHistory::hurry() {
  hurried_ = true;
  measure_within(Duration::zero());
}

void AsioHistory::measure_within(Duration time) {
  if (!is_kept()) return;
  wanted_ = true;
  const auto soon = std::max(asio::steady_timer::clock_type::now() + time, begun_ + kLeast);
  if (timer_.expiry() <= soon) return;
  timer_.expires_at(soon);
  wait();
}

void AsioHistory::stop() {
  timer_.cancel();
  asio::post(thread_, [this] { flush(); });
  thread_.join();
}

void AsioHistory::wait() {
  timer_.async_wait([this](const asio::error_code& error) {
    if (error || !is_kept()) return;
    const auto now = asio::steady_timer::clock_type::now();
    auto next = timer_.expiry() + options_.interval;
    // What is not done yet keeps its turn: two measurements at once would say nothing new.
    if (!measuring_.exchange(true)) {
      begun_ = now;
      asio::post(thread_, [this] { measure(); });
    } else if (wanted_) {
      next = now + std::min(kLeast, options_.interval);
    }
    timer_.expires_at(std::max(next, now));
    wait();
  });
}

void AsioHistory::measure() {
  const bool hurried = hurried_.exchange(false);
  wanted_ = false;
  const WallTime at = wall_now();
  const Families families = collect_(at);
  const Instant now = control_now();
  collector::Measured all;
  const collector::Measured measured = reader_.read(families, now, &all);
  all.insert(measured.begin(), measured.end());
  usage_.publish(std::make_shared<const collector::InstanceUsages>(reader_.usage()));
  latest_.publish(std::make_shared<const collector::Measured>(measured));
  evaluate_(at, all, families);
  {
    const std::lock_guard lock(mutex_);
    if (history_) history_->add(at, measured);
  }
  if (hurried || now >= flush_at_) flush_at_ = flush() ? now + kFlush : now;
  measuring_ = false;
}

// False: there is more to be done, and soon.
bool AsioHistory::flush() {
  std::vector<collector::HistoryNotice> notices;
  bool finished = false;
  {
    const std::lock_guard lock(mutex_);
    if (!history_) return true;
    notices = history_->flush();
    finished = !history_->unfinished();
  }
  for (const collector::HistoryNotice& notice : notices) say_(notice);
  return finished;
}

Result<HistoryRead> AsioHistory::read(const HistoryQuery& query) {
  HistoryRead read;
  read.now = wall_now();
  read.interval = interval_;
  if (read.interval == Duration{0}) return none_kept();
  read.step = query.step > Duration::zero() ? query.step : fitting_step(query.since, read.interval);
  const WallTime from =
      read.now - std::chrono::duration_cast<std::chrono::milliseconds>(query.since);
  const std::lock_guard lock(mutex_);
  if (!history_) return none_kept();
  for (const std::string& name : query.series) {
    const auto grid = history_->read(name, from, read.now, read.step);
    if (!grid) return tl::unexpected<Error>(grid.error());
    read.from = WallTime(std::chrono::milliseconds(grid->from_ms()));
    const collector::SeriesKind* kind = collector::kind_of(name);
    const collector::Column column = grid->column();
    const bool empty = std::all_of(column.mean.begin(), column.mean.end(),
                                   [](float value) { return std::isnan(value); });
    // Of kinds alone it is known which there are, of devices by what was recorded.
    if (empty && name.find(':') != std::string::npos) {
      const auto names = history_->series();
      if (!names) return tl::unexpected<Error>(names.error());
      if (!names->contains(name)) return fail(Code::NotFound, no_such_series(name));
    }
    read.series.push_back({name, std::string(kind == nullptr ? "" : kind->unit), column});
  }
  return read;
}

std::vector<std::pair<WallTime, double>> AsioHistory::recorded(const std::string& series,
                                                               const alerting::Measure& measure,
                                                               WallTime now, Duration step) {
  const auto each = std::chrono::ceil<WallTime::duration>(step);
  const std::lock_guard lock(mutex_);
  if (!history_) return {};
  const auto grid =
      history_->read(series, now - std::chrono::ceil<WallTime::duration>(measure.over), now, each);
  if (!grid) return {};
  const collector::Column column = grid->column();
  const bool least = measure.take == alerting::Aggregation::Min;
  const std::vector<float>& values = least                                        ? column.low
                                     : measure.take == alerting::Aggregation::Max ? column.high
                                                                                  : column.mean;
  std::vector<std::pair<WallTime, double>> points;
  WallTime at = WallTime(WallTime::duration(grid->from_ms())) + each / 2;
  for (const float value : values) {
    if (std::isfinite(value)) points.emplace_back(at, value);
    at += each;
  }
  return points;
}

Result<std::set<std::string>> AsioHistory::series() {
  const std::lock_guard lock(mutex_);
  return history_ ? history_->series() : none_kept();
}

}  // namespace muster::agent
