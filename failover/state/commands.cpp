#include "failover/state/commands.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "base/model/instance_index.h"
#include "base/problem.h"
#include "failover/state/applying.h"
#include "failover/state/healing_records.h"
#include "failover/state/workload_index.h"

namespace muster::failover {
namespace {

constexpr std::size_t kAnswerBytesKept = 1024;  // of the text of a remembered answer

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
    record.error = result.error();
    record.error->text = result.error().text.substr(0, kAnswerBytesKept);
  }
  if (!interim::remembers_requests_by_time(command.version)) {
    return state.requests.remember(std::move(record), kRequestsMax);
  }
  state.requests.remember(std::move(record), command.at, kRequestsMax, kRequestsKeptMs,
                          kRequestsInBurst);
}

// An election is among them so that a decoded state is indexed once, and not by each scratch copy.
bool needs_workload_index(const CommandBody& body) {
  const auto is = [&]<class... Kinds>() { return (holds_alternative<Kinds>(body) || ...); };
  return is.operator()<PutWorkload, StopWorkload, ScaleWorkload, StepRollout, SteerRollout,
                       PutConfig, PutCheck, RegisterService, ApplyManifest, CoordinatorElected>();
}

}  // namespace

Applying::Said Applying::operator()(const NoteCommit& c) {
  const CowList<Decision> before = state_.decisions;
  auto first = before.end();
  while (first != before.begin() && std::prev(first)->event.sequence >= c.first) --first;
  for (; first != before.end() && first->event.sequence <= c.last; ++first) {
    const EventRecord& event = first->event;
    if (event.kind == "placed" || event.kind == "activated") events_.record_commit(*first, c.at);
  }
  return "noted";
}

Applying::Said Applying::operator()(const ResizeDecisionLog& c) {
  if (c.bytes < kDecisionLogSizeMin || c.bytes > kDecisionLogSizeMax)
    return fail(Code::InvalidArgument, "the size of the decision log is out of range");
  state_.decision_log_size = c.bytes;
  events_.trim_decisions();
  return "the decision log is resized";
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
  if (state.version < kRelease0_11 && command.version >= kRelease0_11) assume_past_readiness(state);
  if (state.version < kRelease0_13 && command.version >= kRelease0_13) declare_shared_data(state);
  state.version = std::max(state.version, command.version);
  if (!command.request.empty()) {
    if (const auto done = state.requests.find(command.request)) return answer_of(*done, command);
  }
  if (needs_workload_index(command.body)) index_workloads(state);
  Applying applying(state, state.index, command);
  Result<std::string> said = visit(applying, command.body);
  applying.finish();
  index_placements(state);
  Result<Outcome> result = said ? Result<Outcome>(Outcome{.text = std::move(*said),
                                                          .index = state.index,
                                                          .token = applying.token(),
                                                          .changed = applying.changed()})
                                : Result<Outcome>(tl::unexpected(std::move(said.error())));
  if (!command.request.empty()) remember(state, command, result);
  return result;
}

}  // namespace muster::failover
