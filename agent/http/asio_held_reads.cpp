#include "agent/http/asio_held_reads.h"

#include <algorithm>
#include <exception>
#include <string>
#include <utility>

#include <asio/post.hpp>

#include "api/api.h"
#include "api/problems.h"
#include "api/query.h"
#include "api/routes.h"

namespace muster::agent {
namespace {

constexpr std::size_t kHeldReadsMax = 4096;
constexpr auto kLookEvery = std::chrono::milliseconds(250);

constexpr std::size_t kOpenMax = 16'384;                 // answers that wait for one thread
constexpr auto kAgentTimeout = std::chrono::seconds(5);  // nobody waits for a later answer

rpc::ReadReply too_busy(std::uint64_t id) {
  return {id, 503, packed(problem(503, "busy", "the coordinator answers too many reads"))};
}

rpc::ReadReply reply_to(const rpc::Read& read, const View& view) {
  try {
    const auto answer = answer_read(view, read.path, read.query);
    if (!answer) return {read.id, 503, {}};
    return {read.id, answer->status, packed(*answer)};
  } catch (const std::exception& error) {  // out of memory: a question must not end the agent
    return {read.id, 500, packed(problem(500, "internal error", error.what()))};
  }
}

// Of a read that blocks; nothing for one that is answered, or refused, at once.
std::optional<Blocking> blocking_of(const rpc::Read& read) {
  const RouteMatch match = find_route("GET", read.path);
  const auto* from_view =
      match.route == nullptr ? nullptr : std::get_if<FromView>(&match.route->answer);
  if (from_view == nullptr) return std::nullopt;
  const auto query = Query::parse(read.query);
  if (!query || !query->has("wait")) return std::nullopt;
  const auto held = blocking(from_view->waits_for.value_or(Topic::Members), match.name, *query);
  return held ? *held : std::nullopt;
}

}  // namespace

void AsioHeldReads::reply(StreamId stream, const rpc::Read& read,
                          std::shared_ptr<const View> view) {
  const bool of_alerts = read.path == kProblemsPath || read.path.starts_with("/v1/alerts") ||
                         read.path.starts_with("/alertmanager/api/v2/alerts");
  Lane& lane = of_alerts ? alerts_ : usual_;
  if (lane.open >= kOpenMax) return send_(stream, too_busy(read.id));
  ++lane.open;
  const auto until = std::chrono::steady_clock::now() + kAgentTimeout;
  asio::post(lane.thread, [this, &lane, stream, read, view = std::move(view), until] {
    rpc::ReadReply answer =
        std::chrono::steady_clock::now() < until ? reply_to(read, *view) : too_busy(read.id);
    asio::post(io_, [this, &lane, stream, answer = std::move(answer)]() mutable {
      --lane.open;
      send_(stream, std::move(answer));
    });
  });
}

void AsioHeldReads::answer(StreamId stream, const rpc::Read& read,
                           const std::shared_ptr<const View>& view) {
  auto blocking = blocking_of(read);
  if (!blocking) return reply(stream, read, view);
  changes_.observe(view);
  if (changes_.news(*blocking) || held_.size() >= kHeldReadsMax) return reply(stream, read, view);
  const auto wait = std::min(blocking->wait, kHeldMax);
  held_.push_back({stream, read, std::move(*blocking), std::chrono::steady_clock::now() + wait});
  if (!std::exchange(armed_, true)) give_up();
}

void AsioHeldReads::published(const std::shared_ptr<const View>& view) {
  changes_.observe(view);
  for (auto held = held_.begin(); held != held_.end();) {
    if (changes_.news(held->blocking)) {
      reply(held->stream, held->read, view);
      held = held_.erase(held);
      continue;
    }
    Blocking& blocking = held->blocking;
    blocking.index = std::max(blocking.index, changes_.index(blocking.topic));
    ++held;
  }
}

// Looks from time to time, as long as there is one: being a little late harms nobody.
void AsioHeldReads::give_up() {
  const auto now = std::chrono::steady_clock::now();
  for (auto held = held_.begin(); held != held_.end();) {
    if (now < held->until) {
      ++held;
      continue;
    }
    ApiResponse nothing;
    nothing.status = 304;
    nothing.with(kIndexHeader, std::to_string(held->blocking.index));
    send_(held->stream, {held->read.id, 304, packed(nothing)});
    held = held_.erase(held);
  }
  if (held_.empty()) {
    armed_ = false;
    return;
  }
  timer_.expires_after(kLookEvery);
  timer_.async_wait([this](const asio::error_code& error) {
    if (!error) give_up();
  });
}

}  // namespace muster::agent
