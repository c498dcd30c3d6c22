#include "agent/core/master/relays.h"

#include <algorithm>
#include <utility>

#include "agent/core/repeatable_read.h"
#include "api/logs.h"
#include "api/response.h"
#include "api/transfer_time.h"
#include "base/problem.h"

namespace muster::agent {
namespace {

Effect refusal_to(const AnswerRead& asked, const Error& why, std::string_view next) {
  const ApiResponse answer = problem(why, next);
  return reply_to(asked, answer.status, packed(answer));
}

Effect read_for(StreamId to, std::uint64_t id, const AnswerRead& asked) {
  return SendFrame{to, rpc::Read{id, asked.read.path, asked.read.query}};
}

}  // namespace

Effect reply_to(const AnswerRead& asked, std::int32_t status, std::string body) {
  if (asked.stream == 0) return ReadDone{asked.request, status, std::move(body)};
  return SendFrame{asked.stream, rpc::ReadReply{asked.read.id, status, std::move(body)}};
}

Effect Relays::forward(const AnswerRead& asked, const NodeName& node, StreamId to,
                       const ClusterState& state, Instant now) {
  if (to == 0 && !state.nodes.contains(node)) {
    return refusal_to(asked, {Code::NotFound, "no node is named " + in_quotes(node)},
                      "GET /v1/nodes lists those there are");
  }
  if (to == 0) {
    return refusal_to(
        asked,
        {Code::Unavailable, node + " stores this data, but is not connected to the coordinator"},
        "if its agent runs, ask it at " + state.nodes.at(node).info.http.text());
  }
  if (open_.size() >= kOpenMax) {
    return refusal_to(asked, {Code::Unavailable, "too many reads wait for other nodes"},
                      "try again in a second");
  }
  open_.emplace(++last_, Open{asked, node, to, now, now + kTimeout});
  deadline_ = std::min(deadline_, now + kTimeout);
  return read_for(to, last_, asked);
}

std::optional<Effect> Relays::on_reply(StreamId from, const rpc::ReadReply& reply) {
  const auto open = open_.find(reply.id);
  if (open == open_.end() || open->second.to != from) return std::nullopt;
  // A node provides only data. It must not control how a browser interprets the data.
  ApiResponse response = unpacked(reply.status, reply.body);
  if (response.content_type != kJsonType && response.content_type != kProblemType)
    response.content_type = kTextType;
  std::erase_if(response.headers, [](const auto& one) { return one.first != kLogPositionHeader; });
  Effect answer = reply_to(open->second.asked, reply.status, packed(response));
  open_.erase(open);
  return answer;
}

void Relays::on_progress(StreamId stream, Instant now) {
  for (auto& [id, open] : open_) {
    if (open.to == stream) open.until = std::min(now + kTimeout, open.since + kSlowAnswerMax);
  }
}

std::vector<Effect> Relays::on_registered(const NodeName& node, StreamId stream) {
  std::vector<Effect> out;
  for (auto& [id, open] : open_) {
    if (open.node == node && is_repeatable(open.asked.read) &&
        std::exchange(open.to, stream) != stream)
      out.push_back(read_for(stream, id, open.asked));
  }
  return out;
}

std::vector<Effect> Relays::tick(Instant now) {
  std::vector<Effect> out;
  std::erase_if(open_, [&](const auto& one) {
    const Open& late = one.second;
    if (now < late.until) return false;
    out.push_back(
        refusal_to(late.asked,
                   {Code::Timeout, late.node + " did not answer the coordinator: it is busy or cut "
                                               "off"},
                   "try again, or ask that agent itself"));
    return true;
  });
  deadline_ = kNever;
  for (const auto& [id, open] : open_) deadline_ = std::min(deadline_, open.until);
  return out;
}

}  // namespace muster::agent
