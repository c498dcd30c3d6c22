// Master: who the masters are, which of them leads, and what agents must know of it.
#include <algorithm>
#include <utility>

#include "agent/core/facts.h"
#include "agent/core/master/master.h"
#include "base/model/fitness.h"

namespace muster::agent {
namespace {

constexpr Duration kYieldEvery = std::chrono::seconds(1);

}  // namespace

// --- a new cluster, or a lost disk? ---

void Master::follow(ClusterFormation::Verdict verdict, Instant now) {
  if (verdict == ClusterFormation::Verdict::Wait) return;
  formation_.reset();
  const bool founds = verdict == ClusterFormation::Verdict::Found;
  if (!founds) {  // with a new log, which nobody can take for the one that it may have had
    emit(Notice{Level::Info,
                "the cluster was formed without this master: it joins it as a new one"});
    rpc::Hello hello = links_.hello();
    hello.master_id = master_id(self_.name, self_.boot);
    links_.set_hello(std::move(hello));
    engine_ = std::make_unique<failover::RaftEngine>(options_.raft, id(), self_.rpc.text(),
                                                     std::vector<raft::Server>(), raft::Stored(),
                                                     rng_.next(), now);
  }
  engine_->start(now, founds);
  refresh_electorate();
}

void Master::on(const LinkRefused& refused, Instant now) {
  const auto verdict = formation_ ? formation_->on(refused) : ClusterFormation::Verdict::Wait;
  if (verdict != ClusterFormation::Verdict::Wait) return follow(verdict, now);
  emit(Notice{Level::Error,
              "master " + refused.master + " refuses this one: " + refused.reply.why,
              {.node = refused.master}});
}

void Master::ask_coordinator(const NodeName& coordinator, Instant now) {
  if (!formation_) return;
  links_.knock(coordinator, now);
  settle(now);
}

rpc::HelloReply Master::reply_to_master(const NodeName& from) const {
  rpc::HelloReply reply;
  tell_masters(reply);
  reply.blank = is_blank();
  reply.remembered = state().masters.contains(from) || has_acknowledged(from);
  return reply;
}

// Before its name is in the state, which takes a moment.
bool Master::has_acknowledged(const NodeName& master) const {
  const MasterId id = electorate_.id_of(master);
  const std::vector<failover::Progress> progress = engine_->progress();
  return std::any_of(progress.begin(), progress.end(),
                     [id](const failover::Progress& one) { return one.id == id && one.match > 0; });
}

void Master::tell_masters(rpc::HelloReply& reply) const {
  reply.here = active();
  reply.cluster_id = state().id;
  reply.masters = electorate_.list();
}

bool Master::is_master(const NodeName& name, MasterId log) const {
  // One that joins does not know yet who the masters are; whoever leads them will speak first. And
  // consensus knows of a new one before the state has its name.
  return electorate_.contains(name) || !belongs() || engine_->is_server(log);
}

bool Master::belongs() const { return forming() || engine_->is_server(id()); }

// --- which masters there are ---

void Master::refresh_electorate() {
  if (!electorate_.update(state(), engine_->configuration(), id(), self_.rpc)) return;
  if (const NodeName whose = electorate_.name_of(id());
      !whose.empty() && !is_unnamed(whose) && whose != self_.name) {
    // Two that answer with one log would be one master with two minds.
    return emit(Halt{78, "this data directory holds the log of master " + whose + ", and this is " +
                             self_.name +
                             ": it was copied, or this node was named otherwise; give it "
                             "an empty data_dir, or node.name " +
                             whose + " again"});
  }
  learn_leader();
  links_.set_others(electorate_.others());
  rpc::Hello hello = links_.hello();
  hello.cluster_id = state().id;
  if (electorate_.changed()) hello.masters = 0;
  links_.set_hello(std::move(hello));
  facts_due_ = true;
  voters_.mark_due();
}

void Master::learn_leader() {
  if (leader_.id() == 0 || !leader_.on_named(electorate_.name_of(leader_.id()))) return;
  const NodeName known = leader_.known_name();
  effects_.emplace_back(LeaderKnown{known});
  if (leader_.name() != self_.name)
    coordinator_.on_leader(known, electorate_.address_of(known), engine_->term());
}

void Master::on(const failover::ChangeDone& /*done*/) {
  refresh_electorate();
  voters_.on_change_done();
}

void Master::on(const failover::ChangeFailed& failed) {
  voters_.on_change_failed(failed.error, engine_->role() == raft::Role::Leader);
}

void Master::on(const failover::TransferDone& done) {
  if (!voters_.is_handing_over()) return;
  refresh_electorate();
  voters_.on_transfer_ended(electorate_.name_of(done.leader));
}

void Master::on(const failover::TransferFailed& failed) {
  voters_.on_transfer_ended(tl::unexpected(failed.error));
}

std::vector<ServerView> Master::servers_view() const {
  std::map<MasterId, failover::Progress> progress;
  for (const failover::Progress& one : engine_->progress()) progress[one.id] = one;
  const auto vitals = active() ? coordinator_.sessions().vitals()
                               : std::map<NodeName, std::pair<Instant, rpc::Heartbeat>>();
  std::vector<ServerView> out;
  for (const raft::Server& server : engine_->configuration()) {
    ServerView view;
    view.name = electorate_.name_of(server.id);
    view.rpc = electorate_.address_of(view.name);
    view.voter = server.voter;
    view.leads = !view.name.empty() && view.name == leader_.name();
    if (view.name == self_.name) {
      view.match = engine_->last_index();
      view.applied = engine_->applied_index();
      view.disk_failing = disk_.failing();
    } else if (const auto found = progress.find(server.id); found != progress.end()) {
      view.match = found->second.match;
      view.last_contact = found->second.last_contact.value_or(kNever);
    }
    if (const auto said = vitals.find(view.name); said != vitals.end() && view.name != self_.name) {
      view.applied = said->second.second.applied;
      view.disk_failing = said->second.second.disk_failing;
    }
    out.push_back(std::move(view));
  }
  return out;
}

// --- what agents must know ---

void Master::publish_facts() {
  if (!std::exchange(facts_due_, false)) return;
  rpc::Facts facts = facts_of(state(), electorate_);
  // Who the masters are is of entries that the state does not count.
  facts.revision = std::max(facts.revision, engine_->applied_index());
  coordinator_.set_facts(std::move(facts));
}

// --- giving the lead up in time ---

// `in_turn`: the next by name, so that repeated hand-overs reach every master. `only`: no other
// master than this one.
MasterId Master::successor(Instant now, bool in_turn, const NodeName& only) const {
  if (!coordinating_) return 0;
  const ClusterState& state = replica_.state();
  MasterId best = 0;
  // With the keys of secrets, with a link for the coordinator's floating IP, then by its log.
  std::tuple<bool, bool, raft::Index> furthest{false, false, 0};
  std::vector<ServerView> servers = servers_view();
  if (in_turn) {  // of equals the last one is taken
    std::ranges::sort(servers, std::greater(), [&](const ServerView& one) {
      return std::pair(one.name < self_.name, one.name);
    });
  }
  for (const ServerView& server : servers) {
    const auto node = state.nodes.find(server.name);
    if (!server.voter || server.name == self_.name || node == state.nodes.end() ||
        (!only.empty() && server.name != only))
      continue;
    const bool heard =
        server.last_contact != kNever && now - server.last_contact < options_.raft.election_timeout;
    const bool stays = node->second.state == NodeState::Alive && !node->second.vacates() &&
                       !node->second.shutdown_notice;
    const std::tuple rank(
        configuration::keyring_problem(state, node->second.info.secret_keys).empty(),
        link_condition(node->second, options_.own_interface) == nullptr,
        in_turn ? 0 : server.match);
    if (!heard || !stays || server.disk_failing || rank < furthest) continue;
    best = electorate_.id_of(server.name);
    furthest = rank;
  }
  return best;
}

// Early enough for the next coordinator to renew their leases.
void Master::watch_workers(Instant now) {
  const Duration silence = std::max<Duration>(std::chrono::milliseconds(1200), options_.lease_min);
  const bool first =
      leader_.has_no_recent_hand_over(now);  // a worker may be cut off from all, and for good
  if (!coordinating_ || !coordinator_.verdicts().is_cut_from_workers(state(), silence, first, now))
    return;
  const MasterId next = successor(now, true);
  if (next == 0 || !leader_.try_hand_over(now) || !engine_->transfer(next, now)) return;
  emit(Notice{Level::Warning,
              "handing leadership over to " + electorate_.name_of(next) +
                  ": no worker reaches this node, although membership sees them alive"});
}

// Only the link to this master is broken, so the next coordinator renews the holder's lease.
void Master::follow_holder(Instant now) {
  const std::optional<Witnesses::Detour> detour = coordinator_.take_detour();
  const MasterId next = detour ? successor(now, false, detour->master) : 0;
  if (next == 0 || !leader_.try_hand_over(now) || !engine_->transfer(next, now)) return;
  emit(Notice{Level::Warning,
              "handing leadership over to " + detour->master + ": it reaches " + detour->holder +
                  ", which holds a lease and does not reach this node",
              {.node = detour->holder}});
}

void Master::yield_lead(Instant now) {
  if (!coordinating_ || now < coordinating_->yield_not_before) return;
  const ClusterState& state = replica_.state();
  const auto own = state.nodes.find(self_.name);
  // An agent before this one may have been leaving.
  if (own == state.nodes.end() || own->second.info.boot != self_.boot) return;
  const bool vacates = own->second.vacates();
  const NodeCondition* link = link_condition(own->second, options_.own_interface);
  const std::string why = vacates                         ? "is being vacated"
                          : !upkeep_.lacks_keys().empty() ? upkeep_.lacks_keys()
                          : link != nullptr
                              ? "cannot have the coordinator's floating IP: " + link->text
                              : "";
  const MasterId next = why.empty() ? 0 : successor(now);
  if (next == 0) return;
  const NodeName name = electorate_.name_of(next);
  const NodeRecord& other = state.nodes.at(name);
  // It would hand back at once; a node that leaves is gone by then.
  if (!own->second.leaves() &&
      !configuration::keyring_problem(state, other.info.secret_keys).empty())
    return;
  if (!vacates && upkeep_.lacks_keys().empty() &&
      link_condition(other, options_.own_interface) != nullptr)
    return;
  if (!engine_->transfer(next, now)) return;
  coordinating_->yield_not_before = now + kYieldEvery;
  emit(Notice{Level::Info, "handing leadership over to " + name + ": this node " + why});
}

}  // namespace muster::agent
