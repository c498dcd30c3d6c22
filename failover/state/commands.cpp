#include "failover/state/commands.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "base/problem.h"
#include "failover/state/applying.h"
#include "failover/state/copies.h"
#include "failover/state/decisions.h"
#include "failover/state/workload_index.h"

namespace muster::failover {
namespace {

constexpr std::size_t kAnswerBytesKept = 1024;  // of the text of a remembered answer
constexpr std::uint32_t kTimedSince = 4;        // version that remembers requests by time
constexpr int kExpiredAtOnce = 4;

// 0: nobody can say.
std::uint64_t asked_of(const Command& command) {
  return command.asked == 0 ? 0 : fnv1a64(command.by.name, command.asked);
}

Result<Outcome> answer_of(const RequestRecord& done, const Command& command) {
  const std::uint64_t asked = asked_of(command);
  if (done.asked != 0 && asked != 0 && done.asked != asked) {
    return fail(Code::InvalidArgument,
                "request id " + in_ascii_quotes(done.id) +
                    " was used for another change: nothing was changed, take a "
                    "new id for each change");
  }
  if (done.error) return tl::unexpected(*done.error);
  return Outcome{.text = done.index == 0 ? "done before" : done.text,
                 .index = done.index,
                 .token = done.token,
                 .repeated = true};
}

void remember(ClusterState& state, const Command& command, const Result<Outcome>& result) {
  RequestRecord record{.id = command.request};
  if (command.version == 1) {  // one that failed may be tried again
    if (result) state.requests.remember(std::move(record), kRequestsOfVersion1);
    return;
  }
  record.index = state.index;
  record.asked = asked_of(command);
  if (result) {
    record.text = result->text.substr(0, kAnswerBytesKept);
    record.token = result->token;
  } else {
    record.error = Error{result.error().code, result.error().text.substr(0, kAnswerBytesKept)};
  }
  if (command.version < kTimedSince) {
    return state.requests.remember(std::move(record), kRequestsMax);
  }
  state.requests.remember(std::move(record), command.at, kRequestsMax, kRequestsKeptMs,
                          kRequestsInBurst);
}

// An election is among them so that a decoded state is indexed once, and not by each scratch copy.
bool needs_workload_index(const CommandBody& body) {
  const auto is = [&]<class... Kinds>() { return (std::holds_alternative<Kinds>(body) || ...); };
  return is.operator()<PutWorkload, StopWorkload, ScaleWorkload, StepRollout, SteerRollout,
                       PutConfig, CoordinatorElected>();
}

}  // namespace

void Applying::event(const char* kind, std::string about_what, std::string text,
                     std::vector<std::string> grounds) {
  event_at(at_, kind, std::move(about_what), std::move(text), std::move(grounds));
}

void Applying::event_at(WallTime at, std::string kind, std::string about_what, std::string text,
                        std::vector<std::string> grounds) {
  if (text.size() > kEventTextBytesMax) text.resize(kEventTextBytesMax);  // or nobody could read it
  state_.events.push_back(
      {state_.next_event++, at, std::move(kind), std::move(about_what), std::move(text)});
  const EventRecord& made = *std::as_const(state_).events.rbegin();
  record({made, workload_of(made), std::move(grounds)});
  while (state_.events.size() > kEventsMax) state_.events.pop_front();
}

void Applying::record(Decision decision) {
  if (version_ < kFailoverSince) return;
  CowList<Decision>& decisions = state_.decisions;
  std::uint64_t& bytes = state_.decision_bytes.total;
  const auto drop_oldest = [&] {
    bytes -= std::min(bytes, DecisionBytes::of(*decisions.begin()));
    decisions.pop_front();
  };
  // A few at a time: a clock that is wrong for a moment must not empty the record.
  for (int dropped = 0; dropped < kExpiredAtOnce && !decisions.empty(); ++dropped) {
    if (decisions.size() < kDecisionsMax && decisions.begin()->event.at + kDecisionsKept >= at_)
      break;
    drop_oldest();
  }
  bytes += DecisionBytes::of(decision);
  while (enforces_limits() && bytes > kDecisionBytesMax && !decisions.empty()) drop_oldest();
  decisions.push_back(std::move(decision));
}

Applying::Said Applying::operator()(const NoteCommit& c) {
  const CowList<Decision> before = state_.decisions;
  auto first = before.end();
  while (first != before.begin() && std::prev(first)->event.sequence >= c.first) --first;
  for (; first != before.end() && first->event.sequence <= c.last; ++first) {
    const EventRecord& event = first->event;
    if (event.kind != "placed" && event.kind != "activated") continue;
    const std::string copy = "instance " + event.subject.substr(event.subject.find('/') + 1);
    record({{event.sequence, c.at, "committed", event.subject,
             copy + ": a quorum of the masters has committed that"},
            first->workload,
            {}});
  }
  return "noted";
}

std::string Applying::on_behalf() const {
  if (!by_.somebody()) return {};
  std::string text = " by " + (by_.name.empty() ? std::string("somebody") : by_.name);
  if (!by_.address.empty()) text += " from " + by_.address;
  return text;
}

Status check_text(std::string_view what, std::string_view text, std::size_t most) {
  if (text.empty()) return fail(Code::InvalidArgument, std::string(what) + " is empty");
  return check_comment(what, text, most);
}

Status check_comment(std::string_view what, std::string_view text, std::size_t most) {
  if (text.size() > most) {
    return fail(Code::InvalidArgument, std::string(what) + " has " + std::to_string(text.size()) +
                                           " bytes, at most " + std::to_string(most) +
                                           " are allowed");
  }
  if (!one_line_text(text)) {
    return fail(Code::InvalidArgument, std::string(what) + " " + in_ascii_quotes(text) +
                                           " is not printable text of one line");
  }
  return {};
}

Result<Outcome> apply(ClusterState& state, std::uint64_t index, const Command& command) {
  state.index = std::max(state.index, index);
  state.version = std::max(state.version, command.version);
  if (!command.request.empty()) {
    const RequestRecord* done = state.requests.find(command.request);
    if (done != nullptr) return answer_of(*done, command);
  }
  if (needs_workload_index(command.body)) index_workloads(state);
  Applying applying(state, state.index, command);
  Result<std::string> said = std::visit(applying, command.body);
  index_placements(state);
  Result<Outcome> result =
      said ? Result<Outcome>(
                 Outcome{.text = std::move(*said), .index = state.index, .token = applying.token()})
           : Result<Outcome>(tl::unexpected(std::move(said.error())));
  if (!command.request.empty()) remember(state, command, result);
  return result;
}

}  // namespace muster::failover
