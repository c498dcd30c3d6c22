// Handles a master's requests from clients and other agents, from arrival to reply.
#include <algorithm>
#include <utility>

#include "agent/core/master/command_admission.h"
#include "agent/core/master/command_preparation.h"
#include "agent/core/master/master.h"
#include "api/api.h"
#include "api/command_kinds.h"
#include "api/dry_run.h"
#include "api/routes.h"
#include "base/overloaded.h"
#include "identity/presented_certificate.h"

namespace muster::agent {

// `vouched` is true if the peer is trusted to identify the caller. A token is verified even then,
// because the peer may not know yet that the token was deleted.
Result<std::optional<Actor>> Master::authorize(std::string_view authorization, bool vouched,
                                               Role role, Instant now,
                                               std::string_view pinged) const {
  if (vouched && authorization.empty()) return std::optional<Actor>();
  return actor_of(state(), options_.sha256, authorization, role, wall_.wall_at(now), pinged)
      .map([](Actor actor) { return std::optional(std::move(actor)); });
}

// --- writes ---

void Master::write(std::uint64_t request, Command command, Instant now) {
  submit(LocalWrite{request}, std::move(command), now);
  settle(now);
}

void Master::write_from(StreamId stream, const rpc::Write& write, bool vouched, Instant now) {
  const RemoteWrite origin{stream, write.id};
  const auto role = required_role(write.command.body);
  if (!role)
    return finish(origin, fail(Code::PermissionDenied, "agents may not propose this command"));
  const auto* ping = get_if<PingCheck>(&write.command.body);
  const auto actor =
      authorize(write.authorization, vouched, *role, now, ping != nullptr ? ping->name : "");
  if (!actor) return finish(origin, tl::unexpected(actor.error()));
  Command command = write.command;
  if (*actor) attribute(command, **actor);
  submit(origin, std::move(command), now);
}

void Master::submit(const Origin& origin, Command command, Instant now) {
  if (!coordinating_) return finish(origin, not_coordinator());
  if (disks_.is_lost_for(options_.disk_patience, now))
    return finish(origin, fail(Code::Unavailable, disks_.why()));
  const bool is_dry = is_dry_run(command.body);
  if (is_dry) get<ApplyManifest>(command.body).dry_run = false;
  const CommonVersion common = common_version(state(), electorate_.masters());
  const std::string& lacks = upkeep_.lacks_keys();
  const CommandPreparation preparation(
      {options_, state(), electorate_, *alerts_.in_force().config,
       lacks.empty() ? "" : "coordinator " + self_.name + " " + lacks});
  if (Status ok = preparation.prepare(command, common, cluster_time(now)); !ok)
    return finish(origin, tl::unexpected(ok.error()));
  Result<Proposal> proposal = proposals_.make(origin, command);
  if (!proposal) return finish(origin, tl::unexpected(proposal.error()));
  if (Status ok = admit_command(state(), proposal->command); !ok)
    return finish(origin, tl::unexpected(ok.error()));
  if (is_dry)
    return finish(origin, dry_run(state(), std::move(proposal->command)), kOutcomeBytesMax);
  // Only clients' writes are split into pieces, because nothing depends on their order among other
  // commands.
  const bool is_write =
      holds_alternative<LocalWrite>(origin) || holds_alternative<RemoteWrite>(origin);
  if (is_write && proposal->bytes.size() > failover::kCommandPieceBytes) {
    auto [number, bytes] = proposals_.begin(std::move(*proposal));
    return engine_->propose_in_pieces(number, std::move(bytes), now);
  }
  if (proposals_.gather(std::move(*proposal), now) || !options_.gather)
    propose(proposals_.take_gathered(), now);
}

std::size_t Master::propose_all(const Origin& origin, const std::vector<Command>& commands,
                                const char* dropped, Instant now) {
  std::vector<Proposal> proposals;
  for (const Command& command : commands) {
    Result<Proposal> made = proposals_.make(origin, command);
    if (made) {
      proposals.push_back(std::move(*made));
    } else {
      emit(Notice{Level::Error, dropped + made.error().text});
    }
  }
  const std::size_t count = proposals.size();
  propose(std::move(proposals), now);
  return count;
}

void Master::propose(std::vector<Proposal> proposals, Instant now) {
  if (!proposals.empty()) engine_->propose(proposals_.begin(std::move(proposals)), now);
}

void Master::finish(const Origin& origin, const Result<Outcome>& result, std::size_t text_max) {
  std::visit(Overloaded{
                 [&](const LocalWrite& local) {
                   emit(WriteDone{local.request, result});
                 },
                 [&](const RemoteWrite& remote) {
                   rpc::WriteReply reply;
                   reply.id = remote.id;
                   reply.ok = result.has_value();
                   if (result) reply.outcome = *result;
                   if (!result) reply.error = result.error();
                   // Truncate the texts to the length that a frame allows.
                   reply.outcome.text.resize(std::min(reply.outcome.text.size(), text_max));
                   reply.error.text.resize(std::min(reply.error.text.size(), kEventTextBytesMax));
                   emit(SendFrame{remote.stream, std::move(reply)});
                 },
                 [&](const InBatch& part) {
                   if (!proposals_.count_done(part.batch)) return;
                   coordinator_.on_batch_done(part.batch);
                   replica_.mark_changed();
                 },
                 [&](const OwnStep&) { voters_.on_own_step_done(result.has_value()); },
                 [&](const OwnRotation&) { rotation_.on_done(result.has_value()); },
                 // A failed expiry becomes due again after a while, unless the lease was renewed.
                 [](const OwnExpiry&) {},
                 [](const OwnRecord&) {},  // retried when the node asks for a renewal
                 [&](const OwnUpkeep&) { upkeep_.on_done(result.has_value()); },
                 [&](const OwnAlerting& own) { alerts_.on_written(own.term, result.has_value()); },
                 [&](const Issued& issued) {
                   tell(issued.to, issuing_.answer(issued.number, state(), result));
                 },
             },
             origin);
}

void Master::tell(const Asker& asker, const Result<Outcome>& result) {
  std::visit([&](const auto& origin) { finish(Origin(origin), result); }, asker);
}

// --- reads ---

void Master::read(std::uint64_t request, const rpc::Read& read, Instant now) {
  engine_->read(reads_.add(AnswerRead{0, request, read}), now);
  settle(now);
}

void Master::read_from(StreamId stream, const rpc::Read& read, bool vouched, Instant now) {
  if (const auto role = role_to_read(read.path)) {
    const auto actor = authorize(read.authorization, vouched, *role, now);
    if (!actor)
      return emit(SendFrame{stream, rpc::ReadReply{read.id, 403, problem(actor.error()).body}});
  }
  engine_->read(reads_.add(AnswerRead{stream, 0, read}), now);
}

void Master::on(const failover::ReadReady& ready, Instant now) {
  if (on_confirmed(ready.read, true)) return;
  std::optional<AnswerRead> asked = reads_.take(ready.read);
  if (!asked) return;
  const NodeName node = node_asked(asked->read.path);
  if (node.empty() || node == self_.name) return emit(std::move(*asked));
  emit(
      reads_.relays().forward(*asked, node, coordinator_.sessions().stream_of(node), state(), now));
}

void Master::on(const failover::ReadFailed& failed) {
  if (on_confirmed(failed.read, false)) return;
  if (const auto asked = reads_.take(failed.read)) emit(reply_to(*asked, 503, {}));
}

bool Master::on_confirmed(std::uint64_t read, bool leads) {
  const auto kind = reads_.confirmation(read);
  if (kind == QuorumReads::Confirmation::Alerts) alerts_.on_confirmed(leads);
  if (kind == QuorumReads::Confirmation::Leases) coordinator_.on_confirmed(leads);
  return kind.has_value();
}

// --- changes of the masters ---

void Master::change_masters(std::uint64_t request, rpc::MasterChange change, const NodeName& name,
                            Instant now) {
  voters_.request(voter_context(), LocalWrite{request}, change, name, now);
  settle(now);
}

void Master::change_from(StreamId stream, const rpc::ChangeMasters& change, bool vouched,
                         Instant now) {
  const RemoteWrite origin{stream, change.id};
  const auto actor = authorize(change.authorization, vouched, Role::Admin, now);
  if (!actor) return finish(origin, tl::unexpected(actor.error()));
  voters_.request(voter_context(), origin, change.change, change.master, now);
}

// --- certificates and keys ---

// Only the coordinator signs, so that a single state decides which CA issues which certificate to
// whom.
void Master::issue(const Asker& asker, Result<Issuing::Signed> made, const Actor& by, Instant now) {
  if (!made) return tell(asker, tl::unexpected<Error>(made.error()));
  Command command{std::move(made->command), wall_.wall_at(now)};
  command.by = by;
  submit(Issued{made->number, asker}, command, now);
}

void Master::join(const Asker& asker, const rpc::Join& join, Instant now) {
  if (!active()) return tell(asker, not_coordinator());
  issue(asker, issuing_.join(state(), join, wall_.wall_at(now)), {}, now);
}

void Master::join(std::uint64_t request, const rpc::Join& join, Instant now) {
  this->join(Asker(LocalWrite{request}), join, now);
  settle(now);
}

// Only masters may forward a join, because join tokens are presented only to masters. A worker that
// has such a token has taken it from another node.
void Master::join_from(StreamId stream, const rpc::Join& join, bool vouched, Instant now) {
  const Asker asker = RemoteWrite{stream, join.id};
  if (!vouched) {
    return tell(asker, fail(Code::PermissionDenied, "only masters may forward a request to join"));
  }
  this->join(asker, join, now);
}

void Master::on_certificate_shown(const PeerIdentity& peer, Instant now) {
  auto record = active() ? identity::record_presented_certificate(state(), peer) : std::nullopt;
  if (!record) return;
  submit(OwnRecord{}, Command{std::move(*record), wall_.wall_at(now)}, now);
  settle(now);
}

void Master::on_renew(StreamId stream, const std::optional<PeerIdentity>& peer,
                      const rpc::Renew& renew, Instant now) {
  const Asker asker = RemoteWrite{stream, renew.id};
  if (!active()) {
    tell(asker, not_coordinator());
  } else if (!peer) {
    tell(asker, fail(Code::PermissionDenied, "a plain cluster has no certificates to renew"));
  } else {
    issue(asker, issuing_.renew(state(), *peer, renew, wall_.wall_at(now)), {}, now);
  }
  settle(now);
}

void Master::certify(std::uint64_t request, const rpc::CertifyUser& ask, Instant now) {
  issue(LocalWrite{request}, issuing_.certify(state(), ask, wall_.wall_at(now)), ask.by, now);
  settle(now);
}

void Master::certify_from(StreamId stream, const rpc::CertifyUser& ask, bool vouched, Instant now) {
  const Asker asker = RemoteWrite{stream, ask.id};
  if (!active()) return tell(asker, not_coordinator());
  const auto actor = authorize(ask.authorization, vouched, Role::Admin, now);
  if (!actor) return tell(asker, tl::unexpected<Error>(actor.error()));
  issue(asker, issuing_.certify(state(), ask, wall_.wall_at(now)), actor->value_or(ask.by), now);
}

void Master::begin_rotation(const Origin& origin, rpc::Rotation rotation, Instant now) {
  if (!active()) return finish(origin, not_coordinator());
  auto command = rotation_.begin(state(), rotation, self_.name, now);
  if (!command) return finish(origin, tl::unexpected<Error>(command.error()));
  submit(origin, Command{std::move(*command), wall_.wall_at(now)}, now);
  rotation_.mark_due();
}

void Master::rotate(std::uint64_t request, rpc::Rotation rotation, Instant now) {
  begin_rotation(LocalWrite{request}, rotation, now);
  settle(now);
}

void Master::rotate_from(StreamId stream, const rpc::Rotate& rotate, bool vouched, Instant now) {
  const RemoteWrite origin{stream, rotate.id};
  const auto actor = authorize(rotate.authorization, vouched, Role::Admin, now);
  if (!actor) return finish(origin, tl::unexpected<Error>(actor.error()));
  begin_rotation(origin, rotate.rotation, now);
}

}  // namespace muster::agent
