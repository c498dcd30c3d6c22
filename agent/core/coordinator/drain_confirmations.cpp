#include "agent/core/coordinator/drain_confirmations.h"

#include <algorithm>
#include <utility>

namespace muster::agent {
namespace {

// Steps are rate-limited, because each one examines every sender and may send each a frame.
constexpr Duration kDrainStepEvery = std::chrono::milliseconds(100);
constexpr Duration kDrainPausePerSender = std::chrono::microseconds(200);

}  // namespace

void DrainConfirmations::forget(const NodeName& node) {
  if (const auto own = questions_of_.extract(node)) {
    for (const auto& [request, question] : own.mapped()) pending_.erase(question);
    is_due_ = true;
  }
  if (const auto sender = senders_.find(node); sender != senders_.end()) {
    sender->second = {sender->second.has_router, sender->second.has_service_ips};
    is_due_ = is_due_ || !pending_.empty();
  }
}

void DrainConfirmations::on_requests(StreamId stream, const DrainRequests& requests) {
  const NodeName node = sessions_.registered_on(stream);
  if (node.empty()) return;
  std::map<std::uint64_t, std::uint64_t>& questions = questions_of_[node];
  std::map<std::uint64_t, std::uint64_t> withdrawn = std::exchange(questions, {});
  for (const Drain& drain : requests.items) {
    if (auto known = withdrawn.extract(drain.id)) {
      questions.insert(std::move(known));
    } else if (questions.emplace(drain.id, last_question_ + 1).second) {
      ++last_question_;
      Pending& added = pending_[last_question_] = {node, drain.id, drain};
      added.drain.id = last_question_;
    }
  }
  for (const auto& [request, question] : withdrawn) pending_.erase(question);
  if (questions.empty()) questions_of_.erase(node);
  is_due_ = true;
}

void DrainConfirmations::on_answers(StreamId stream, const DrainAnswers& answers) {
  const auto sender = senders_.find(sessions_.registered_on(stream));
  if (sender == senders_.end() || answers.latest > sender->second.asked) return;
  sender->second.answered = std::max(sender->second.answered, answers.latest);
  sender->second.open = answers.open;
  is_due_ = true;
}

void DrainConfirmations::follow_nodes(const ClusterState& state) {
  state.nodes.changes_since(nodes_, [&](const auto* was, const auto* is) {
    is_due_ = is_due_ || !pending_.empty();
    const NodeRecord* node = is != nullptr ? &is->second : nullptr;
    if (node == nullptr || node->state != NodeState::Alive || node->cut_off ||
        (!node->info.has_router && node->info.service_ips == 0)) {
      if (was != nullptr) senders_.erase(was->first);
      return;
    }
    Sender& sender = senders_[is->first];
    sender.has_router = node->info.has_router;
    sender.has_service_ips = node->info.service_ips != 0;
  });
  nodes_ = state.nodes;
}

std::vector<const Drain*> DrainConfirmations::unconfirmed_by(const Sender& sender) const {
  std::vector<const Drain*> drains;
  for (const DrainId& one : sender.open) {
    const auto found = pending_.find(one.id);
    if (found != pending_.end() && one.id <= sender.answered)
      drains.push_back(&found->second.drain);
  }
  for (auto at = pending_.upper_bound(sender.answered); at != pending_.end(); ++at) {
    const Drain& drain = at->second.drain;
    if ((drain.via_router && sender.has_router) || (drain.via_service_ip && sender.has_service_ips))
      drains.push_back(&drain);
  }
  return drains;
}

// Questions that the node has already received stay valid, even if some are no longer needed.
void DrainConfirmations::ask(const NodeName& node, Sender& sender,
                             const std::vector<const Drain*>& drains) {
  const std::size_t count = std::min(drains.size(), kDrainsAtOnceMax);
  const std::uint64_t latest = count == 0 ? 0 : drains[count - 1]->id;
  const bool has_changed = count == 0 ? sender.asked != 0 : latest > sender.asked;
  if (!has_changed || sessions_.of_node(node) == nullptr) return;
  sender.asked = latest;
  DrainQuestions questions;
  for (std::size_t i = 0; i < count; ++i) questions.items.push_back(*drains[i]);
  effects_.emplace_back(SendFrame{sessions_.stream_of(node), std::move(questions)});
}

void DrainConfirmations::confirm_all_but(const std::set<std::uint64_t>& unconfirmed) {
  std::map<NodeName, DrainsDone> done;
  std::erase_if(pending_, [&](const auto& one) {
    if (unconfirmed.contains(one.first)) return false;
    done[one.second.node].items.push_back({one.second.request});
    return true;
  });
  for (auto& [node, frame] : done)
    effects_.emplace_back(SendFrame{sessions_.stream_of(node), std::move(frame)});
}

void DrainConfirmations::step(const ClusterState& state, Instant now) {
  follow_nodes(state);
  if (!is_due_ || now < not_before_) return;
  is_due_ = false;
  not_before_ = now + kDrainStepEvery + kDrainPausePerSender * std::ssize(senders_);
  std::set<std::uint64_t> unconfirmed;
  for (auto& [node, sender] : senders_) {
    const std::vector<const Drain*> drains = unconfirmed_by(sender);
    for (const Drain* drain : drains) unconfirmed.insert(drain->id);
    if (drains.empty()) sender.answered = last_question_;
    ask(node, sender, drains);
  }
  confirm_all_but(unconfirmed);
}

}  // namespace muster::agent
