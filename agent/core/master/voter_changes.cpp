#include "agent/core/master/voter_changes.h"

#include <set>

#include "agent/core/hand_overs.h"

namespace muster::agent {

namespace {

constexpr Duration kSilentAfter = std::chrono::seconds(2);

Notice change_notice(const NodeName& master, const raft::Change& step) {
  switch (step.kind) {
    case raft::ChangeKind::Add:
      return {Level::Info,
              "adding master " + master + " at " + step.server.address +
                  ": it votes when it has caught up",
              {.node = master}};
    case raft::ChangeKind::Promote:
      return {Level::Info, "master " + master + " has caught up and gets a vote", {.node = master}};
    case raft::ChangeKind::Remove: break;
  }
  if (step.server.voter) {
    return {
        Level::Warning,
        "master " + master + " has failed for too long: it is removed, and another takes its place",
        {.node = master}};
  }
  return {Level::Warning,
          "master " + master + " lost its log before it had a vote: it is added again",
          {.node = master}};
}

}  // namespace

tl::unexpected<Error> not_coordinator() {
  return fail(Code::Unavailable, "this master is not the coordinator now: try again");
}

void VoterChanges::request(const Context& context, const Origin& origin, rpc::MasterChange change,
                           const NodeName& name, Instant now) {
  if (!context.coordinator.active()) return finish_(origin, not_coordinator());
  if (change == rpc::MasterChange::Transfer) return hand_over(context.engine, origin, name, now);
  if (change == rpc::MasterChange::Add) return finish_(origin, add(context, name));
  remove(context, origin, name, now);
}

Result<Outcome> VoterChanges::add(const Context& context, const NodeName& name) {
  if (electorate_.contains(name)) return fail(Code::Conflict, name + " is a master already");
  const auto known = context.state.nodes.find(name);
  if (known != context.state.nodes.end() &&
      known->second.info.state_version < context.state.version) {
    return fail(Code::Conflict, name + " runs muster " + known->second.info.version +
                                    ", which is too old to read what the masters keep: "
                                    "upgrade it first");
  }
  if (!context.coordinator.candidates().contains(name)) {
    return fail(
        Code::InvalidArgument,
        name +
            " is not registered as an agent with `role: master`: set it in its configuration, or "
            "join it with a token for masters, and start it; one that was removed before begins "
            "again when consensus.db.retired* is out of its data directory and it is restarted");
  }
  electorate_.unretire(name);
  due_ = true;
  return Outcome{name + " is being added: it votes when it has caught up"};
}

void VoterChanges::remove(const Context& context, const Origin& origin, const NodeName& name,
                          Instant now) {
  const auto refuse = [&](Code code, const std::string& why) { finish_(origin, fail(code, why)); };
  if (!electorate_.contains(name)) {
    return refuse(Code::NotFound, name + " is not a master: `muster masters` lists them");
  }
  if (electorate_.masters().size() == 1) {
    return refuse(Code::InvalidArgument, name + " is the only master: add another one first");
  }
  if (changing_ && std::holds_alternative<OwnStep>(*changing_) && !removal_) {
    removal_.emplace(origin, name);
    return;
  }
  if (changing_) return refuse(Code::Conflict, "another change of masters is under way: try again");
  const auto candidates = context.coordinator.candidates();
  const auto running = candidates.find(name);
  electorate_.retire(name, running == candidates.end() ? std::string() : running->second.boot);
  const Status begun =
      context.engine.change({raft::ChangeKind::Remove,
                             {electorate_.id_of(name), electorate_.address_of(name).text(), true}},
                            now);
  if (!begun) return refuse(begun.error().code, begun.error().text);
  changing_ = origin;
}

void VoterChanges::hand_over(failover::RaftEngine& engine, const Origin& origin,
                             const NodeName& name, Instant now) {
  const MasterId to = name.empty() ? 0 : electorate_.id_of(name);
  if (!name.empty() && to == 0) {
    return finish_(origin, fail(Code::NotFound,
                                name + " is not a master: nothing was done; `muster masters` lists "
                                       "them"));
  }
  if (name == self_) {
    return finish_(
        origin, fail(Code::InvalidArgument, name + " leads already: name another master, or none"));
  }
  if (const Status begun = engine.transfer(to, now); !begun) {
    return finish_(origin, tl::unexpected(begun.error()));
  }
  handing_over_.emplace(origin, name);
}

std::optional<CommandBody> VoterChanges::step(const Context& context, WallTime wall, Instant now) {
  if (removal_ && !changing_) {
    const auto [origin, name] = *std::exchange(removal_, std::nullopt);
    request(context, origin, rpc::MasterChange::Remove, name, now);
  }
  if (!std::exchange(due_, false) || changing_ || !context.coordinator.active())
    return std::nullopt;
  if (record_move(context, now)) return std::nullopt;
  std::set<MasterId> heard;
  std::set<MasterId> caught_up;
  for (const failover::Progress& peer : context.engine.progress()) {
    if (peer.match == 0) continue;
    heard.insert(peer.id);
    if (!peer.catching_up) caught_up.insert(peer.id);
  }
  const auto next =
      electorate_.next_step(context.state, heard, caught_up, context.coordinator.candidates(),
                            dead_masters(context.state, wall));
  if (!next) return std::nullopt;
  changing_ = OwnStep{};
  if (const auto* command = std::get_if<CommandBody>(&*next)) return *command;
  const auto& [name, change] = std::get<ServerStep>(*next);
  emit_(change_notice(name, change));
  if (!context.engine.change(change, now)) changing_.reset();  // retried at the next step
  return std::nullopt;
}

bool VoterChanges::record_move(const Context& context, Instant now) {
  std::set<MasterId> silent;
  for (const failover::Progress& peer : context.engine.progress()) {
    if (!peer.last_contact || now - *peer.last_contact >= kSilentAfter) silent.insert(peer.id);
  }
  const auto move = electorate_.next_move(context.state, context.coordinator.candidates(), silent);
  if (!move || !context.engine.change(move->change, now)) return false;
  changing_ = OwnStep{};
  emit_(Notice{Level::Info,
               "master " + move->name + " has moved to " + move->change.server.address,
               {.node = move->name}});
  return true;
}

void VoterChanges::on_own_step_done(bool applied) {
  changing_.reset();
  due_ = applied;  // after a failure, the periodic call tries again in a second
}

void VoterChanges::on_change_done() {
  due_ = true;
  if (const auto origin = std::exchange(changing_, std::nullopt))
    finish_(*origin, Outcome{"the masters are changed"});
}

void VoterChanges::on_change_failed(Error error, bool leads) {
  const auto origin = std::exchange(changing_, std::nullopt);
  if (!origin) return;
  if (std::holds_alternative<OwnStep>(*origin))
    emit_(Notice{Level::Warning, "the masters were not changed: " + error.text});
  // Only another coordinator can remove this master, so the request must be repeated there.
  if (!leads) error.code = Code::Unknown;
  finish_(*origin, tl::unexpected(std::move(error)));
}

void VoterChanges::on_transfer_ended(const Result<NodeName>& leader) {
  const auto asked = std::exchange(handing_over_, std::nullopt);
  if (!asked) return;  // no client requested this transfer
  finish_(asked->first,
          leader.and_then([&](const NodeName& name) { return handed_over(name, asked->second); }));
}

}  // namespace muster::agent
