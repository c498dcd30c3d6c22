// The part of Handlers that goes on answering: server-sent events.
// https://html.spec.whatwg.org/multipage/server-sent-events.html
#include <algorithm>
#include <charconv>
#include <limits>
#include <utility>

#include "agent/http/handlers.h"
#include "agent/net/posix_clock.h"
#include "api/kv.h"
#include "base/json_text.h"
#include "base/quantity.h"

namespace muster::agent {
namespace {

// A comment line so often tells both ends, and whatever is between them, that the other is there.
constexpr Duration kStillHere = std::chrono::seconds(15);
// A master is a moment behind the one that the client has asked before; not for longer than this.
constexpr Duration kBehindMax = std::chrono::seconds(2);
constexpr Duration kLookAgain = std::chrono::milliseconds(50);

std::uint64_t number(std::string_view text) {
  std::uint64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

}  // namespace

void Handlers::abandoned(std::set<std::uint16_t> ports) {
  const bool any = !ports.empty();
  {
    const std::lock_guard lock(abandoned_mutex_);
    abandoned_ = std::move(ports);
  }
  if (any) watches_.wake_all();
}

bool Handlers::is_abandoned(const OpenRequest& request) {
  const std::lock_guard lock(abandoned_mutex_);
  return abandoned_.contains(request.exchange.port());
}

// What there is to say after `cursor`; with `wait` not before there is something, or kStillHere has
// passed. On masters from their own state: what they have is committed.
ApiResponse Handlers::batch(const OpenRequest& request, const std::string& cursor, Blocking& read,
                            bool wait) {
  const bool keys = read.topic == Topic::Keys;
  std::string query = keys ? "prefix=" + percent_encoded(read.prefix) : "";
  if (!cursor.empty()) query += (keys ? "&index=" : "since=") + percent_encoded(cursor);
  const std::string path(request.exchange.path());
  const auto view = ports_.view();
  if (view->master) {
    if (wait) watches_.wait(read, kStillHere, *waiters_);
    auto answer = answer_read(*ports_.view(), path, query);
    return answer ? std::move(*answer) : no_coordinator(*view);
  }
  if (wait && !keys) query += "&index=" + std::to_string(read.index);
  if (wait) query += "&wait=" + duration_text(kForwardedWait);
  return ask({path, std::move(query), request.caller});
}

// A cursor that stays ahead of everything is of a cluster that was here before: its client would
// hear nothing until this one has come as far.
ApiResponse Handlers::first_batch(const OpenRequest& request, std::string& cursor, Blocking& read) {
  ApiResponse part = batch(request, cursor, read, false);
  const auto ahead = [&] {
    return part.status == 200 && number(cursor) > number(part.header(kNewestHeader));
  };
  for (Duration waited{}; ahead() && waited < kBehindMax; waited += kLookAgain) {
    Blocking never{Topic::Keys, "", false, std::numeric_limits<std::uint64_t>::max(), {}};
    watches_.wait(never, kLookAgain, *waiters_);
    part = batch(request, cursor, read, false);
  }
  if (!ahead()) return part;
  if (read.topic == Topic::Keys) return key_reset(number(part.header(kNewestHeader)));
  cursor = "0";
  return batch(request, cursor, read, false);
}

ApiResponse Handlers::stream(OpenRequest& request) {
  const Admission admission(watching_, CivetwebServer::kWatchingMax);
  if (!admission.granted()) {
    return problem(503, "busy", "too many requests wait for news here",
                   "try again in a second, or ask another agent")
        .with("Retry-After", "1");
  }
  if (const auto* own = std::get_if<FromAgent>(&request.route.answer)) return own->answer(request);
  const Topic topic = topic_of(request.route);
  const bool keys = topic == Topic::Keys;
  // After a break a client says how far it had come: that is later than where it began.
  std::string cursor(request.exchange.header("Last-Event-ID"));
  if (cursor.empty()) cursor = request.query.text(keys ? "index" : "since");
  Blocking read{topic, request.query.text("prefix"), false, 0, {}};
  ApiResponse part = first_batch(request, cursor, read);
  if (part.status != 200) return part;
  bool alive = request.exchange.begin_stream(
      {200, std::string(kEventStreamType), ": muster\n\n" + part.body});
  while (alive && !waiters_->stopping() && !is_abandoned(request)) {
    const std::string_view after = part.header(kCursorHeader);
    if (!after.empty()) cursor = after;
    const auto index = number(part.header(kIndexHeader));
    if (keys && after.empty() && index > number(cursor)) cursor = std::to_string(index);
    read.index = keys ? number(cursor) : std::max(read.index, index);
    part = batch(request, cursor, read, true);
    // What it showed at the beginning may have been taken back since.
    const auto still = authenticate(request.exchange);
    if (!still || still->role < request.route.role.value_or(Role::Viewer)) break;
    // On any trouble the client comes back and goes on where it was.
    if (part.status != 200 && part.status != 304) break;
    alive = request.exchange.stream(part.body.empty() ? ":\n\n" : part.body);
  }
  return {};
}

ApiResponse Handlers::ask_live(const OpenRequest& request, std::string query, bool here) {
  if (!here) return ask({std::string(kLivePath), std::move(query), request.caller});
  auto got = wait_for<ApiResponse>(Asking::Read, options_.patience, [&](Done<ApiResponse> done) {
    ports_.live_here(std::move(query), std::move(done));
  });
  return got ? std::move(*got) : problem(got.error());
}

ApiResponse Handlers::live(const OpenRequest& request, LiveTopics topics) {
  ApiResponse head{200, std::string(kEventStreamType), "retry: 1000\n\n"};
  bool alive = request.exchange.begin_stream(head.with("X-Accel-Buffering", "no"));  // for nginx
  Subscription::Viewer viewer{topics, std::string(request.exchange.header("Last-Event-ID"))};
  std::string who = R"(,"viewer":{"name":)";
  append_json_string(who, request.caller.actor.name);
  who += R"(,"role":")" + std::string(to_text(request.caller.role)) + "\"}";
  Instant written{};
  while (alive && !is_abandoned(request)) {
    const LiveBoard::Update news = subscription_.next(viewer, [&](std::string query, bool here) {
      return ask_live(request, std::move(query), here);
    });
    if (waiters_->stopping()) break;
    if (const auto refused = authorize_again(request)) {
      if (refused->status != 503)
        request.exchange.stream("event: refused\ndata: " + refused->body + "\n");
      break;
    }
    const bool speaks = !news.rows.empty() || !who.empty();
    if (!speaks && control_now() - written < Subscription::kWait) continue;
    written = control_now();
    alive = request.exchange.stream(
        !speaks
            ? ":\n\n"
            : "id: " + viewer.cursor + (news.whole ? "\nevent: state" : "\nevent: change") +
                  "\ndata: {\"now_ms\":" + std::to_string(wall_now().time_since_epoch().count()) +
                  std::exchange(who, "") + ",\"rows\":" + (news.rows.empty() ? "{}" : news.rows) +
                  "}\n\n");
    if (request.query.has("once")) break;
  }
  return {};
}

}  // namespace muster::agent
