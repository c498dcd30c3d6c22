#include "agent/consul/state_read.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <memory>
#include <utility>

#include "agent/consul/reads.h"
#include "api/api.h"
#include "api/consul_views.h"
#include "api/json.h"
#include "base/problem.h"

namespace muster::agent {
namespace {

constexpr Duration kConsulForwardedWait = std::chrono::seconds(3);
constexpr Duration kConsulPollPause = std::chrono::seconds(1);

std::uint64_t index_in(const ApiResponse& response, std::string_view header) {
  const std::string_view text = response.header(header);
  std::uint64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

// Serves one request, which may read and wait several times.
class StateReader : public std::enable_shared_from_this<StateReader> {
 public:
  StateReader(ConsulCallPtr call, ConsulStateRead read, std::uint64_t known, Duration wait)
      : call_(std::move(call)),
        read_(std::move(read)),
        known_(known),
        until_(call_->now() + wait) {}

  void ask() {
    const View& view = call_->view();
    // A master answers `stale` itself only if it has had contact with a coordinator since its
    // start. Until then it could lack keys that it had before the restart.
    const auto contact = call_->since_leader();
    stale_ = call_->query.has("stale") && view.master && contact;
    if (!stale_) return forward(read_.query, false);
    known_leader_ = view.master->has_leader;
    last_contact_ = *contact;
    on_answer(answer_read(view, read_.path, read_.query).value_or(no_coordinator(view)), false);
  }

 private:
  void forward(std::string query, bool waits) {
    call_->read(read_.path, std::move(query), [self = shared_from_this(), waits](ApiResponse got) {
      self->on_answer(std::move(got), waits);
    });
  }

  void on_answer(ApiResponse answer, bool waited) {
    const std::uint64_t index = index_in(answer, kConsulIndexHeader);
    if (answer.status != 304 && index == 0) return call_->answer(refusal_for(answer));
    const bool over = call_->now() >= until_;
    read_.watched.index = std::max(read_.watched.index, index_in(answer, kIndexHeader));
    if (answer.status == 304) return over ? ask() : wait();
    // Any change since the first answer also counts. Otherwise a client whose index is too high,
    // because it comes from another cluster, would not be woken.
    const bool changed = index > known_ || (first_index_ != 0 && index != first_index_);
    if (changed || over) return finish(std::move(answer));
    first_index_ = index;
    if (!waited) return wait();
    // The read came back unchanged instead of blocking, because the coordinator holds too many
    // reads. Pause before retrying.
    call_->hold(
        std::min(kConsulPollPause, until_ - call_->now()), [](const View&) { return false; },
        [self = shared_from_this()] { self->wait(); });
  }

  void wait() {
    const Duration left = until_ - call_->now();
    if (left <= Duration{0}) return ask();
    if (const auto& master = call_->view().master; master && (stale_ || master->has_leader)) {
      const auto self = shared_from_this();
      return call_->hold(
          left, [self](const View& view) { return self->should_resume(view); },
          [self] { self->ask(); });
    }
    const auto ms =
        std::chrono::ceil<std::chrono::milliseconds>(std::min(left, kConsulForwardedWait));
    forward(read_.query + "&index=" + std::to_string(read_.watched.index) +
                "&wait=" + std::to_string(ms.count()) + "ms",
            true);
  }

  // Whether to read again: the watched data has changed, or this master has lost the coordinator.
  // The second case lets a lock holder notice the loss.
  bool should_resume(const View& view) {
    if (!view.master || (!stale_ && !view.master->has_leader)) return true;
    const ClusterState& state = *view.master->state;
    Blocking& watched = read_.watched;
    if (state.index <= watched.index) return false;
    if (watched.topic == Topic::Keys ? keys_changed(state, watched)
                                     : state.sessions_changed > watched.index)
      return true;
    watched.index = state.index;
    return false;
  }

  void finish(ApiResponse answer) {
    if (answer.status == 404 || (read_.empty_is_absent && answer.body == "[]"))
      answer = {404, std::string(kTextType), "", std::move(answer.headers)};
    std::erase_if(answer.headers, [](const auto& one) { return one.first == kIndexHeader; });
    const auto contact =
        std::chrono::floor<std::chrono::milliseconds>(stale_ ? last_contact_ : Duration{0});
    call_->answer(std::move(answer)
                      .with("X-Consul-KnownLeader", !stale_ || known_leader_ ? "true" : "false")
                      .with("X-Consul-LastContact", std::to_string(contact.count()))
                      .with("X-Content-Type-Options", "nosniff"));
  }

  static ApiResponse refusal_for(const ApiResponse& answer) {
    if (answer.status != 404) return consul_error(answer);
    return consul_refusal(500, "the coordinator is older than this agent: upgrade the masters");
  }

  ConsulCallPtr call_;
  ConsulStateRead read_;
  std::uint64_t known_;  // the client's index
  Instant until_;
  std::uint64_t first_index_ = 0;
  // True if the last response came from this master's own state. Only then do the next two members
  // apply.
  bool stale_ = false;
  bool known_leader_ = true;
  Duration last_contact_{0};
};

}  // namespace

void answer_from_state(const ConsulCallPtr& call, ConsulStateRead read) {
  const Query& query = call->query;
  if (query.has("stale") && query.has("consistent"))
    return call->answer(consul_refusal(400, "ask for either stale or consistent, not both"));
  const auto index = query.text("index").empty()
                         ? 0
                         : query.number("index", 0, std::numeric_limits<std::uint64_t>::max());
  if (!index) return call->answer(consul_error(index.error()));
  const auto wait = consul_wait(query);
  if (!wait) return call->answer(consul_error(wait.error()));
  std::make_shared<StateReader>(call, std::move(read), *index, *wait)->ask();
}

Result<Duration> parse_go_duration(std::string_view text) {
  static constexpr std::array<std::pair<std::string_view, double>, 7> kUnits{{{"ns", 1},
                                                                              {"us", 1e3},
                                                                              {"\xc2\xb5s", 1e3},
                                                                              {"ms", 1e6},
                                                                              {"s", 1e9},
                                                                              {"m", 60e9},
                                                                              {"h", 3600e9}}};
  constexpr std::string_view kNumber = "0123456789.";
  constexpr double kNanosecondsMax = 100 * 365 * 24 * 3600e9;
  const auto wrong =
      fail(Code::InvalidArgument, in_quotes(text) + " is not a duration, such as 15s");
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  if (text == "0") return Duration{0};
  double total = 0;
  do {
    const std::string_view number = text.substr(0, text.find_first_not_of(kNumber));
    text.remove_prefix(number.size());
    const std::string_view unit = text.substr(0, text.find_first_of(kNumber));
    text.remove_prefix(unit.size());
    const auto* known = std::find_if(kUnits.begin(), kUnits.end(),
                                     [&](const auto& one) { return one.first == unit; });
    double value = 0;
    const auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), value);
    if (known == kUnits.end() || error != std::errc() || end != number.data() + number.size())
      return wrong;
    total += value * known->second;
  } while (!text.empty());
  if (total > kNanosecondsMax) return wrong;
  return std::chrono::round<Duration>(
      std::chrono::duration<double, std::nano>(negative ? -total : total));
}

}  // namespace muster::agent
