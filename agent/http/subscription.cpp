#include "agent/http/subscription.h"

#include <memory>
#include <utility>

#include <nlohmann/json.hpp>

#include "agent/net/posix_clock.h"
#include "api/problems.h"
#include "api/query.h"
#include "api/web_ui.h"
#include "base/json_text.h"
#include "base/quantity.h"

namespace muster::agent {
namespace {

constexpr Duration kRecent = Subscription::kWait + 2 * Subscription::kPause;

// The masters' states according to this agent's gossip. Rows from before a loss of quorum cannot
// show that loss.
nlohmann::json masters_seen(const View& view) {
  nlohmann::json all = nlohmann::json::object();
  for (const auto& [name, member] : *view.members) {
    if (member.meta.master) all[name] = gossip::to_text(member.state);
  }
  return all;
}

}  // namespace

Subscription::Subscription(const HttpPorts& agent)
    : agent_(agent), board_(agent.view()->self.boot) {}

void Subscription::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  answered_.notify_all();
}

LiveBoard::Update Subscription::next(Viewer& viewer, const Ask& ask) {
  std::unique_lock lock(mutex_);
  if (viewer.round == 0 && Clock::now() - round_ended_ > (polling_ ? kRecent : kPause))
    viewer.round = round_;
  while (viewer.round == round_ && !stopping_) {
    if (polling_) {
      answered_.wait(lock);
    } else {
      poll_for_all(lock, ask);
    }
  }
  viewer.round = round_;
  LiveBoard::Update update = board_.since(viewer.cursor, viewer.topics);
  viewer.cursor = board_.cursor();
  return update;
}

std::string Subscription::take(const ApiResponse& answer) {
  if (answer.status != 200) {
    const std::string detail = problem_says(answer.body, "detail");
    return detail.empty() ? "the coordinator does not answer" : detail;
  }
  Result<std::string> cursor = board_.take(answer.body);
  cursor_ = cursor.value_or("");
  return cursor ? "" : cursor.error().text;
}

void Subscription::poll_for_all(std::unique_lock<std::mutex>& lock, const Ask& ask) {
  polling_ = true;
  const auto ends = [this](void* /*unused*/) {  // also runs after an allocation failure
    polling_ = false;
    answered_.notify_all();
  };
  const std::unique_ptr<void, decltype(ends)> turn(this, ends);
  const auto unlocked = [&](bool waits, bool here) {
    std::string query = "after=" + percent_encoded(cursor_);
    if (waits) query += "&wait=" + duration_text(kWait);
    lock.unlock();
    const auto locks = [](std::unique_lock<std::mutex>* it) { it->lock(); };
    const std::unique_ptr<std::unique_lock<std::mutex>, decltype(locks)> again(&lock, locks);
    return ask(std::move(query), here);
  };
  // After a time without viewers, the first poll returns immediately instead of waiting for a
  // change.
  const bool followed = !stale_ && Clock::now() - round_ended_ <= kPause;
  answered_.wait_until(lock, round_ended_ + kPause, [this] { return stopping_; });
  const std::string problem = take(unlocked(followed, false));
  const auto view = agent_.view();
  stale_ = !problem.empty();
  if (!stale_) {
    current_at_ = wall_now();
    source_ = view->coordinator;
  } else if (view->master && (view->master->quorum_lost || source_.empty()) &&
             agent_.since_leader() &&  // this master has known a leader, so its state is loaded
             take(unlocked(false, true)).empty()) {
    current_at_ = view->master->leaderless_since;
    source_ = view->self.name;
  }
  using nlohmann::json;
  const json own_problems =
      stale_ && is_isolated(*view)
          ? problems_json(*view, view->master ? alerts_now(*view) : std::vector<ShownAlert>())
          : json();
  board_.put(
      LiveTopic::Agent, view->self.name,
      write_json({{"cluster", view->cluster},
                  {"version", view->self.version},
                  {"page", agent_.page.mode},
                  {"page_digest", page_digest()},
                  {"source", source_},
                  {"stale", stale_},
                  {"as_of_ms",
                   stale_ && current_at_ ? json(current_at_->time_since_epoch().count()) : json()},
                  {"masters", stale_ ? masters_seen(*view) : json()},
                  {"own_problems", own_problems},
                  {"problem", problem}}));
  ++round_;
  round_ended_ = Clock::now();
}

}  // namespace muster::agent
