#include "agent/core/hand_overs.h"

#include <algorithm>
#include <utility>

namespace muster::agent {

Result<Outcome> handed_over(const NodeName& leader, const NodeName& wanted) {
  if (wanted.empty() || leader == wanted) return Outcome{leader + " leads the masters now"};
  return fail(Code::Conflict, leader + " leads the masters now, and not " + wanted);
}

void HandOvers::sent(std::uint64_t id, std::uint64_t request, NodeName from, NodeName to,
                     Instant give_up_at) {
  asked_.emplace(id, Asked{request, std::move(from), std::move(to), give_up_at});
}

Effect HandOvers::answer(const rpc::WriteReply& reply) {
  const auto found = asked_.extract(reply.id);
  CHECK(!found.empty());
  WriteDone done{found.mapped().request, reply.outcome};
  if (!reply.ok) done.result = tl::unexpected(reply.error);
  return done;
}

std::vector<Effect> HandOvers::led_by(const NodeName& leader) {
  std::vector<Effect> out;
  for (const auto& [id, asked] : std::exchange(asked_, {})) {
    out.push_back(WriteDone{
        asked.request,
        leader != asked.from
            ? handed_over(leader, asked.to)
            : fail(Code::Unknown, leader + " was lost before it answered, and leads the masters")});
  }
  return out;
}

std::vector<Effect> HandOvers::tick(Instant now) {
  std::vector<Effect> out;
  for (auto next = asked_.begin(); next != asked_.end();) {
    const auto one = next++;
    if (now < one->second.give_up_at) continue;
    out.push_back(WriteDone{
        one->second.request,
        fail(Code::Unknown, one->second.from + " was asked to hand over, and the new leader is not "
                                               "known yet: see `muster masters`")});
    asked_.erase(one);
  }
  return out;
}

Instant HandOvers::deadline() const {
  Instant next = kNever;
  for (const auto& [id, asked] : asked_) next = std::min(next, asked.give_up_at);
  return next;
}

}  // namespace muster::agent
