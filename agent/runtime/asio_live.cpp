#include "agent/runtime/asio_live.h"

#include <algorithm>
#include <utility>

#include "agent/http/asio_held_reads.h"
#include "agent/net/posix_clock.h"
#include "api/api.h"
#include "api/query.h"

namespace muster::agent {
namespace {

constexpr std::size_t kFollowersMax = 8192;
// A larger response would overflow the send queue of a stream, which would then be closed.
constexpr std::size_t kUpdateBytesMax = std::size_t{24} << 20;
constexpr auto kRowsKept = std::chrono::minutes(1);

}  // namespace

void AsioLive::answer(const std::string& query, std::shared_ptr<const View> view,
                      AsioApiWorker::Done done) {
  const auto parsed = Query::parse(query);
  const auto wait =
      parsed.and_then([](const Query& it) { return it.duration("wait", {}, kHeldMax); });
  if (!wait) return done(problem(wait.error()));
  if (followers() >= kFollowersMax)
    return done(problem(503, "busy", "too many agents follow the coordinator"));
  waiting_.push_back({parsed->text("after"), Clock::now() + *wait, std::move(done)});
  view_ = std::move(view);
  begin_round();
}

void AsioLive::published(const std::shared_ptr<const View>& view) {
  if (followers() == 0) return;
  view_ = view;
  begin_round();
}

void AsioLive::begin_round() {
  if (worker_.full() || waiting_.empty()) return;
  if (view_) last_ = std::exchange(view_, nullptr);
  if (!rows_) {
    rows_ = std::make_shared<LiveRows>(last_->self.boot + "." +
                                       std::to_string(control_now().time_since_epoch().count()));
  }
  const auto followers = std::make_shared<Followers>(std::exchange(waiting_, {}));
  in_round_ = followers->size();
  worker_.run(
      [followers, rows = rows_, view = last_] {
        if (!view->master) return no_coordinator(*view);
        rows->follow(*view);
        for (Follower& one : *followers) {
          const LiveBoard::Update update = rows->board().since(one.cursor, LiveTopics().set());
          if (update.rows.size() > kUpdateBytesMax) {
            one.answer = problem(507, "too large", "the state has more than 24 MiB to show");
          } else if (!update.rows.empty() || Clock::now() >= one.until) {
            one.answer = ApiResponse{.body = rows->board().encode_update(update)};
          }
        }
        return ApiResponse{};
      },
      [this, followers](const ApiResponse& outcome) { end_round(*followers, outcome); });
}

void AsioLive::end_round(Followers& followers, const ApiResponse& outcome) {
  in_round_ = 0;
  if (outcome.status != 200) rows_.reset();  // the rows may be incomplete
  for (Follower& one : followers) {
    if (outcome.status != 200) one.answer = outcome;
    if (one.answer) {
      one.done(std::move(*one.answer));
    } else {
      waiting_.push_back(std::move(one));
    }
  }
  if (view_ && !waiting_.empty()) return begin_round();
  Clock::time_point next = Clock::now() + kRowsKept;
  for (const Follower& one : waiting_) next = std::min(next, one.until);
  timer_.expires_at(next);
  timer_.async_wait([this](const asio::error_code& error) {
    if (error) return;
    if (this->followers() != 0) return begin_round();
    rows_.reset();
    last_.reset();
    view_.reset();
  });
}

}  // namespace muster::agent
