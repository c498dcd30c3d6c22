#include "agent/core/master.h"

#include <algorithm>
#include <utility>

#include "agent/api/command_kinds.h"
#include "agent/core/command_admission.h"
#include "agent/core/common_version.h"
#include "base/overloaded.h"
#include "base/problem.h"
#include "identity/joining.h"
#include "workloads/workload_check.h"

namespace muster::agent {
namespace {

// Writes make thousands of ticks a second.
constexpr Duration kDisksEvery = std::chrono::milliseconds(100);
constexpr std::size_t kGatheredMax = 256;
constexpr std::size_t kCommandBytesMax = rpc::kFrameBytesMax / 2;  // it travels with others
constexpr Duration kKnockEvery = std::chrono::milliseconds(10);
constexpr Duration kKnockFor = std::chrono::milliseconds(200);  // then silence alone counts

std::vector<raft::Server> servers(const std::map<NodeName, Address>& masters) {
  std::vector<raft::Server> list;
  list.reserve(masters.size());
  for (const auto& [name, address] : masters) {
    list.push_back({master_id(name), address.text(), true});
  }
  return list;
}

// Whose log this is: one that was begun before that was written down is a founder's.
MasterId own_id(const raft::Stored& stored, bool empty, bool founds, const NodeInfo& self) {
  if (stored.self != 0) return stored.self;
  return !empty || founds ? master_id(self.name) : master_id(self.name, self.boot);
}

alerting::DeliveryOptions alerting_of(const MasterOptions& options) {
  alerting::DeliveryOptions own = options.alerts;
  own.whole_match = options.whole_match;
  own.last_delivery = std::make_shared<std::uint64_t>(0);
  return own;
}

std::vector<RotationView> views_of(const Rotations& rotations) {
  std::vector<RotationView> views;
  for (const auto& [what, step] : {std::pair("authority", &rotations.authority),
                                   std::pair("gossip key", &rotations.gossip_key)}) {
    if (step->phase == identity::RotationPhase::None) continue;
    RotationView& shown =
        views.emplace_back(RotationView{what, to_text(step->phase), step->waits_for, {}});
    if (step != &rotations.authority) continue;
    for (const NodeName& node : step->waits_for) {
      const auto why = rotations.refused.find(node);
      if (why != rotations.refused.end()) shown.why.insert(*why);
    }
  }
  return views;
}

}  // namespace

Master::Master(MasterOptions options, const NodeInfo& self, rpc::Hello hello, raft::Stored stored,
               Codec codec, const WallAnchor& wall, StreamIds& ids, std::uint64_t seed, Instant now)
    : options_(std::move(options)),
      self_(self.name),
      codec_(std::move(codec)),
      rng_(seed),
      wall_(wall),
      empty_(stored.has_no_log()),
      electorate_(options_.masters, self_),
      issuing_(options_.issuing, options_.coordinator.vault),
      rpc_(self.rpc),
      boot_(self.boot),
      id_(own_id(stored, empty_, options_.masters.contains(self_), self)),
      engine_(std::make_unique<failover::RaftEngine>(options_.raft, id_, rpc_.text(),
                                                     servers(options_.masters), std::move(stored),
                                                     rng_.next(), now)),
      hello_(std::move(hello)),
      links_(hello_, electorate_.others(), ids),
      coordinator_(options_.coordinator, self_),
      breaker_(options_.aborts, options_.coordinator.abort_recorder),
      alerting_(alerting_of(options_)),
      state_(std::make_shared<ClusterState>()),
      leaderless_since_(now - (options_.leaderless ? options_.leaderless->watched : Duration{})),
      leaderless_at_(options_.leaderless
                         ? options_.leaderless->since
                         : std::chrono::floor<std::chrono::seconds>(wall_.wall_at(now))),
      disk_(options_.disk_patience) {
  name_log(id_);
  coordinator_.suspend_planner(breaker_.suspension() != nullptr);
}

void Master::start(Instant now) {
  const bool founds = options_.masters.contains(self_) && id_ == master_id(self_);
  if (empty_ && founds && options_.masters.size() > 1) {
    forming_.emplace(Forming{});
    form(now);
  } else {
    engine_->start(now, founds);
    refresh_electorate();
  }
  settle(now);
}

// Readers keep what they were given: a state that somebody holds is copied before it changes.
ClusterState& Master::writable() {
  if (state_.use_count() > 1) state_ = std::make_shared<ClusterState>(*state_);
  return *state_;
}

void Master::on_link_frame(StreamId stream, const rpc::Frame& frame, Instant now) {
  links_.on_frame(stream, frame, now);
  settle(now);
}

void Master::on_agent(StreamId stream, const NodeName& node, Instant now) {
  coordinator_.on_agent(stream, node, now);
  settle(now);
}

void Master::on_agent_frame(StreamId stream, const rpc::Frame& frame, bool vouched, Instant now) {
  if (const auto* registration = std::get_if<rpc::Register>(&frame)) {
    rpc::Register believed = *registration;
    believed.info.master = believed.info.master && vouched;
    coordinator_.on_register(stream, believed, now);
    step_due_ = step_due_ || believed.info.master;
  } else if (const auto* beat = std::get_if<rpc::Heartbeat>(&frame)) {
    coordinator_.on_heartbeat(stream, *beat, now, wall_.wall_at(now));
  } else if (const auto* report = std::get_if<rpc::StatusReport>(&frame)) {
    coordinator_.on_status(stream, *report, now);
  } else if (const auto* config = std::get_if<AgentsReport>(&frame)) {
    coordinator_.on_config(stream, *config);
  } else if (const auto* readings = std::get_if<Readings>(&frame)) {
    coordinator_.on_readings(stream, *readings, now);
  } else if (const auto* alerts = std::get_if<rpc::NodeAlerts>(&frame)) {
    const NodeName node = coordinator_.sessions().registered_on(stream);
    if (coordinating_ && !node.empty()) coordinating_->alerts->of_node(node, *alerts);
  } else if (const auto* write = std::get_if<rpc::Write>(&frame)) {
    write_from(stream, *write, vouched, now);
  } else if (const auto* read = std::get_if<rpc::Read>(&frame)) {
    read_from(stream, *read, vouched, now);
  } else if (const auto* reply = std::get_if<rpc::ReadReply>(&frame)) {
    if (auto answer = relays_.on_reply(stream, *reply)) emit(std::move(*answer));
  } else if (const auto* change = std::get_if<rpc::ChangeMasters>(&frame)) {
    change_from(stream, *change, vouched, now);
  } else if (const auto* parting = std::get_if<Parting>(&frame)) {
    coordinator_.on_parting(stream, *parting);
  } else if (const auto* installed = std::get_if<rpc::FactsInstalled>(&frame)) {
    step_due_ = coordinator_.on_facts_installed(stream, *installed) || step_due_;
    rotation_due_ = true;
  } else if (const auto* join = std::get_if<rpc::Join>(&frame)) {
    join_from(stream, *join, vouched, now);
  } else if (const auto* rotate = std::get_if<rpc::Rotate>(&frame)) {
    rotate_from(stream, *rotate, vouched, now);
  } else if (const auto* certify = std::get_if<rpc::CertifyUser>(&frame)) {
    certify_from(stream, *certify, vouched, now);
  } else {
    emit(CloseStream{stream, "a frame that agents do not send"});
    coordinator_.on_closed(stream);
  }
  settle(now);
}

void Master::hint(const NodeName& node, Instant now) {
  if (node.empty() || node == self_ || is_unnamed(node)) return;
  effects_.emplace_back(MasterHint{node});
  if (node == leader_ && !leader_lost_at_) {
    leader_lost_at_ = now;
    knock_until_ = now + kKnockFor;
    knock(now);
  }
}

// Is the leader's process gone, or the network? A process that dies closes its sockets one after
// the other, and may seem to listen yet after its streams broke: so again, until it is clear.
void Master::knock(Instant now) {
  const bool over = !leader_lost_at_ || leader_ == self_ || now >= knock_until_;
  knock_at_ = over ? kNever : now + kKnockEvery;
  if (!over) links_.knock(leader_, now);
}

// The kernel of a host that runs says that the process is gone: no need to wait for its silence.
void Master::on_nobody_listens(StreamId stream, Instant now) {
  const NodeName master = links_.peer_of(stream);
  if (master.empty() || master != leader_ || master == self_) return;
  knock_at_ = kNever;
  engine_->leader_gone(leader_id_, now);
  settle(now);
}

void Master::on_agent_closed(StreamId stream) {
  const NodeName node = coordinator_.on_closed(stream);
  if (!node.empty() && node != self_) effects_.emplace_back(MasterHint{node});
  if (identity::is_revoked(*state_, node)) state_changed_ = true;  // its work goes elsewhere
}

void Master::on_consensus(const NodeName& from, MasterId id, const Address& rpc,
                          const raft::Message& message, Instant now) {
  if (forming_ || !electorate_.meet(from, id, rpc)) return;
  const std::map<NodeName, Address> others = electorate_.others();
  const auto where = others.find(from);
  if (where == others.end()) return;  // membership has not told yet where to answer
  links_.set_others(others);
  learn_leader();
  engine_->on_message(id, where->second.text(), message, now);
  settle(now);
}

void Master::on(const SnapshotEncoded& event, Instant now) {
  engine_->provide_snapshot(event.index, event.data, now);
  settle(now);
}

void Master::on(const LogDurable& event, Instant now) {
  disk_.on_durable(event.ticket);
  engine_->on_durable(event.ticket, now);
  settle(now);
}

void Master::on(const LogHealth& event, Instant now) {
  disk_.on_health(event.failing, now);
  disk_why_ = event.failing ? event.why : "";
  emit(event.failing
           ? Notice{Level::Error,
                    "the consensus log cannot be written, nothing is acknowledged: " + event.why}
           : Notice{Level::Info, "the consensus log can be written again"});
}

void Master::on_sighting(const NodeName& node, const Sighting& sighting) {
  coordinator_.on_sighting(node, sighting);
}

// What cannot be read back must never get into the log: it would stop every master.
Result<Master::Proposal> Master::proposal_of(const Origin& origin, const Command& command) const {
  std::string bytes = codec_.encode_command(command);
  if (bytes.size() > kCommandBytesMax) {
    return fail(Code::InvalidArgument, "cannot be kept in the log: it has more than " +
                                           std::to_string(kCommandBytesMax >> 20) + " MiB");
  }
  Result<Command> back = codec_.decode_command(bytes);
  if (!back) return fail(Code::InvalidArgument, "cannot be kept in the log: " + back.error().text);
  return Proposal{origin, std::move(bytes), std::move(*back)};
}

void Master::submit(const Origin& origin, Command command, Instant now) {
  if (!coordinating_) return finish(origin, not_coordinator());
  if (now - coordinating_->unwritable_since >= options_.disk_patience) {
    return finish(origin, fail(Code::Unavailable, why_unwritable()));
  }
  // Agents check what they are given; whoever speaks their protocol need not have.
  if (const auto* put = std::get_if<PutWorkload>(&command.body)) {
    const std::vector<Problem> wrong = workloads::problems(put->spec);
    if (!wrong.empty()) return finish(origin, tl::unexpected(to_error(wrong.front())));
    if (Status ok = check_lease(put->spec); !ok) return finish(origin, tl::unexpected(ok.error()));
    const Zones& zones = options_.coordinator.zones;
    if (const auto& job = put->spec.job; job && !job->time_zone.empty() && zones) {
      if (const auto zone = zones(job->time_zone); !zone)
        return finish(origin, fail(Code::InvalidArgument, "job.timeZone: " + zone.error().text));
    }
  }
  const auto* revoke = std::get_if<RevokeNode>(&command.body);
  if (revoke != nullptr && electorate_.contains(revoke->node)) {
    return finish(origin, fail(Code::Conflict, revoke->node +
                                                   " is a master, and nobody can be without one: "
                                                   "`muster masters remove " +
                                                   revoke->node + "` first"));
  }
  // One clock decides what has expired, and one version what is meant.
  const WallTime asked_at = command.at;
  Command stamped = std::move(command);
  stamped.at = wall_.wall_at(now);
  if (auto* put = std::get_if<PutToken>(&stamped.body)) {
    // Whom it was asked reckoned with a clock of his own, and it is the coordinator's that judges.
    const bool ends = put->token.expires != WallTime{} && asked_at != WallTime{};
    if (ends) put->token.expires += stamped.at - asked_at;
  }
  const CommonVersion common = common_version(*state_, electorate_.masters());
  if (const Status ok = check_readable(stamped.body, common); !ok) {
    return finish(origin, tl::unexpected(ok.error()));
  }
  const Status prepared = prepare_configuration(stamped, common.version).and_then([&] {
    return prepare_alerts(stamped);
  });
  if (!prepared) return finish(origin, tl::unexpected(prepared.error()));
  stamped.version = version_for(stamped.body, common.version);
  Result<Proposal> proposal = proposal_of(origin, stamped);
  if (!proposal) return finish(origin, tl::unexpected(proposal.error()));
  const std::size_t pending = gathered_.size() + proposals_.size();
  if (Status ok = admit_command(*state_, proposal->command, common.version, pending); !ok)
    return finish(origin, tl::unexpected(ok.error()));
  gathered_.push_back(std::move(*proposal));
  if (!options_.gather || gathered_.size() >= kGatheredMax) return propose_gathered(now);
  gathered_at_ = std::min(gathered_at_, now);
}

void Master::propose_gathered(Instant now) {
  gathered_at_ = kNever;
  if (!gathered_.empty()) propose(std::exchange(gathered_, {}), now);
}

void Master::write(std::uint64_t request, Command command, Instant now) {
  submit(LocalWrite{request}, std::move(command), now);
  settle(now);
}

void Master::write_from(StreamId stream, const rpc::Write& write, bool vouched, Instant now) {
  const RemoteWrite origin{stream, write.id};
  const auto role = required_role(write.command.body);
  if (!role) {
    return finish(origin, fail(Code::PermissionDenied, "agents may not propose this command"));
  }
  // A token is looked at here too: another master may not have heard that it was deleted.
  if (vouched && write.authorization.empty()) return submit(origin, write.command, now);
  const auto actor =
      actor_of(*state_, options_.sha256, write.authorization, *role, wall_.wall_at(now));
  if (!actor) return finish(origin, tl::unexpected(actor.error()));
  Command command = write.command;
  attribute(command, *actor);
  submit(origin, std::move(command), now);
}

void Master::propose(std::vector<Proposal> proposals, Instant now) {
  std::vector<std::pair<std::uint64_t, std::string>> numbered;
  for (Proposal& proposal : proposals) {
    const std::uint64_t id = ++last_proposal_;
    if (const auto* part = std::get_if<InBatch>(&proposal.origin)) {
      ++coordinating_->batches[part->batch];
    }
    numbered.emplace_back(id, std::exchange(proposal.bytes, {}));
    proposals_.emplace(id, std::move(proposal));
  }
  engine_->propose(std::move(numbered), now);
}

void Master::finish(const Origin& origin, const Result<Outcome>& result) {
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
                   for (std::string* text : {&reply.outcome.text, &reply.error.text})
                     text->resize(std::min(text->size(), kEventTextBytesMax));  // as a frame takes
                   emit(SendFrame{remote.stream, std::move(reply)});
                 },
                 [&](const InBatch& part) {
                   if (!coordinating_) return;
                   auto& batches = coordinating_->batches;
                   const auto open = batches.find(part.batch);
                   if (open == batches.end() || --open->second > 0) return;
                   batches.erase(open);
                   coordinator_.on_batch_done(part.batch);
                   state_changed_ = true;
                 },
                 [&](const OwnStep&) {
                   changing_.reset();
                   step_due_ = result.has_value();  // else the next second's look tries again
                 },
                 [&](const OwnRotation&) {
                   rotating_ = false;
                   rotation_due_ = result.has_value();  // likewise
                 },
                 // One that was lost is due again after a while; one that was renewed lives on.
                 [](const OwnExpiry&) {},
                 [&](const OwnUpkeep&) {
                   in_upkeep_ = false;
                   keys_due_ = result.has_value();  // else with the next change of keys or masters
                 },
                 [&](const OwnAlerting& own) { on_alerts_written(own, result.has_value()); },
                 [&](const Issued& issued) {
                   tell(issued.to, issuing_.answer(issued.number, *state_, result));
                 },
             },
             origin);
}

void Master::tick(Instant now) {
  propose_gathered(now);
  engine_->tick(now);
  if (now >= knock_at_) knock(now);
  if (forming_ && now >= forming_->greet_at) form(now);
  watch_disk(now);
  breaker_.tick(now);
  if (coordinating_ && now >= coordinating_->disks_due) watch_disks(now);
  watch_leader(now);
  if (now >= next_evaluation_) evaluate_alerts(now);
  for (Effect& answer : relays_.tick(now)) emit(std::move(answer));
  settle(now);
}

void Master::watch_disk(Instant now) {
  if (const auto news = disk_.look(now)) {
    emit(Notice{disk_.hangs() ? Level::Error : Level::Info, *news});
  }
  if (!disk_.is_time_to_hand_over(now) || engine_->role() != raft::Role::Leader) return;
  // Where all disks hang, as those of one host do, another coordinator would be no better.
  if (disk_.hangs() && !engine_->is_behind()) return;
  if (engine_->transfer(0, now)) {
    emit(Notice{Level::Warning, "handing leadership over: this disk fails"});
  }
}

// A coordinator whose own disk fails hands over; where too few can keep what is agreed on, nobody
// could take over, and whoever asks for a change is told at once.
void Master::watch_disks(Instant now) {
  coordinating_->disks_due = now + kDisksEvery;
  std::size_t voters = 0;
  std::vector<NodeName> unwritable;
  for (const ServerView& server : servers_view()) {
    voters += server.voter ? 1 : 0;
    if (server.voter && server.disk_failing) unwritable.push_back(server.name);
  }
  const bool enough = unwritable.empty() || voters - unwritable.size() > voters / 2;
  Instant& since = coordinating_->unwritable_since;
  since = enough ? kNever : std::min(since, now);
  coordinating_->unwritable = std::move(unwritable);
}

std::string Master::why_unwritable() const {
  std::string text = "nothing was changed: the disk under the log of ";
  for (const NodeName& name : coordinating_->unwritable) {
    if (name != coordinating_->unwritable.front()) text += ", ";
    text += name;
  }
  text += " cannot be written";
  if (!disk_why_.empty()) text += " (" + disk_why_ + ")";
  return text +
         ", and without it no majority of the masters keeps what is agreed on: make room there, "
         "or mend it; then writing goes on by itself";
}

void Master::watch_leader(Instant now) {
  if (!belongs()) leaderless_since_ = now;  // nobody leads a spare
  const bool lost = leader_.empty() && now - leaderless_since_ >= options_.quorum_patience;
  if (lost == quorum_lost_) return;
  quorum_lost_ = lost;
  if (!lost) coordinator_.on_quorum_back(now);
  emit(Notice{
      lost ? Level::Error : Level::Info,
      lost ? "no quorum of masters: reads are stale, writes are refused" : "the quorum is back"});
  evaluate_alerts(now);
}

Instant Master::deadline() const {
  Instant next = std::min({engine_->deadline(), coordinator_.deadline(), disk_.deadline(),
                           next_evaluation_, own_alert_.deadline(), gathered_at_, knock_at_,
                           relays_.deadline(), breaker_.deadline()});
  if (forming_) next = std::min(next, forming_->greet_at);
  if (coordinating_) {
    next = std::min({next, coordinating_->leases.deadline(), coordinating_->alerts->deadline()});
  }
  if (leader_.empty() && !quorum_lost_) {
    next = std::min(next, leaderless_since_ + options_.quorum_patience);
  }
  return next;
}

std::vector<MasterEffect> Master::take_effects() { return std::exchange(effects_, {}); }

MasterView Master::view() const {
  MasterView view;
  view.role = engine_->role();
  view.term = engine_->term();
  view.commit = engine_->commit_index();
  view.applied = engine_->applied_index();
  view.commands = commands_;
  view.has_leader = !leader_.empty();
  if (leader_.empty()) view.leaderless_since = leaderless_at_;
  view.quorum_lost = quorum_lost_;
  view.coordinating = active();
  view.disk_failing = disk_.failing();
  if (const AbortHistory* aborts = breaker_.suspension())
    view.planner_suspended = suspension_text(self_, *aborts);
  view.last = engine_->last_index();
  view.election = engine_->election_reason();
  view.servers = servers_view();
  view.agents = coordinator_.sessions().all().size();
  view.waits = coordinator_.waits();
  view.scalings = coordinator_.scalings();
  view.brakes = coordinator_.brakes();
  if (coordinating_) view.rotations = views_of(coordinating_->rotations);
  view.state = state_;
  view.external_url = alerting_.external_url;
  view.document = alerting_.document;
  view.whole_match = options_.whole_match;
  return view;
}

}  // namespace muster::agent
