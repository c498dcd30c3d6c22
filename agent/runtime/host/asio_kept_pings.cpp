#include "agent/runtime/host/asio_kept_pings.h"

#include <algorithm>
#include <vector>

#include <asio/post.hpp>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/spdlog_journal.h"

namespace muster::agent {
namespace {

constexpr Duration kPingRetryDelay = std::chrono::seconds(1);
constexpr std::size_t kPingsAtOnce = 128;

}  // namespace

bool AsioKeptPings::keep(WriteRequest request, WallTime arrived) {
  const Instant since = control_now() - std::max<Duration>(wall_now() - arrived, Duration{0});
  const auto& ping = get<PingCheck>(request.body);
  Key key(ping.name, ping.event == JobEvent::Started);
  const std::lock_guard lock(mutex_);
  if (kept_.size() >= kClusterChecksMax && !kept_.contains(key)) return false;
  kept_.insert_or_assign(std::move(key), Kept{std::move(request), since});
  if (!std::exchange(is_sending_, true)) asio::post(io_, [this] { send(1); });
  return true;
}

void AsioKeptPings::send(std::size_t most) {
  std::vector<std::pair<Key, Kept>> batch;
  {
    const std::lock_guard lock(mutex_);
    for (auto at = kept_.begin(); at != kept_.end() && batch.size() < most; ++at)
      batch.emplace_back(*at);
    is_sending_ = !batch.empty();
  }
  unanswered_ = batch.size();
  has_failed_ = false;
  for (auto& [key, kept] : batch) {
    get<PingCheck>(kept.request.body).age = control_now() - kept.since + Duration{1};
    write_(std::move(kept.request),
           [this, key = key, since = kept.since](const Result<Outcome>& outcome) {
             on_written(key, since, outcome);
           });
  }
}

void AsioKeptPings::on_written(const Key& key, Instant since, const Result<Outcome>& outcome) {
  const bool is_unanswered =
      !outcome && (outcome.error().code == Code::Unavailable ||
                   outcome.error().code == Code::Timeout || outcome.error().code == Code::Unknown);
  has_failed_ = has_failed_ || is_unanswered;
  if (!is_unanswered) {
    if (!outcome)
      say(Level::Warning,
          "the kept ping of check " + key.first + " was refused: " + outcome.error().text);
    const std::lock_guard lock(mutex_);
    if (kept_.at(key).since == since) kept_.erase(key);
  }
  if (--unanswered_ != 0) return;
  timer_.expires_after(has_failed_ ? kPingRetryDelay : Duration{0});
  timer_.async_wait([this](const asio::error_code& error) {
    if (!error) send(has_failed_ ? 1 : kPingsAtOnce);
  });
}

}  // namespace muster::agent
