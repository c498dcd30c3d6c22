// Routes the events and frames of streams to the cores of a Node.
#include <algorithm>
#include <utility>

#include "agent/core/node/node.h"
#include "api/routes.h"
#include "identity/presented_certificate.h"

namespace muster::agent {

void Node::on(const StreamReached& event, Instant now) {
  session_.on_reached(event.stream, now);
  if (master_) master_->on_reached(event.stream, now);
}

void Node::on(const StreamOpened& event, Instant now) {
  NodeName expected = session_.master_on(event.stream);
  const bool own = !expected.empty();
  if (!own && master_) expected = master_->peer_of(event.stream);
  const std::string why = trust_.admit_master(event.stream, event.peer, expected);
  if (!why.empty()) {
    const bool is_standby = own && !session_.owns(event.stream);  // the agent can do without it
    if (!is_standby) {
      emit(Notice{Level::Error,
                  "the stream to master " + expected + " is not used: " + why,
                  {.node = expected}});
    }
    emit(CloseStream{event.stream, why});
    if (own) return session_.on_closed(event.stream, why, now);
    if (master_) master_->on_link_closed(event.stream, now);
    return;
  }
  if (own) return session_.on_opened(event.stream, now);
  if (master_) master_->on_opened(event.stream);
}

void Node::on(const StreamAccepted& event, Instant now) {
  if (!accepted_.accept(event, now)) return;
  // The newest is the one that its node uses.
  if (const auto oldest = trust_.surplus(event.stream)) {
    end_stream(*oldest, "its node has too many streams", now);
  }
}

void Node::on(const NobodyListens& event, Instant now) {
  if (master_ && master_->owns(event.stream)) master_->on_nobody_listens(event.stream, now);
}

void Node::on(const StreamClosed& event, Instant now) {
  trust_.forget(event.stream);
  if (session_.owns(event.stream)) {
    const NodeName coordinator = session_.registered() ? session_.coordinator() : NodeName();
    session_.on_closed(event.stream, event.why, now);
    // A broken stream says that something is wrong, not what: membership looks at once.
    if (!coordinator.empty()) membership_.swim().hint_unreachable(coordinator, now);
    return;
  }
  if (!session_.master_on(event.stream).empty())
    return session_.on_closed(event.stream, event.why, now);
  if (accepted_.forget(event.stream)) {
    if (master_) master_->on_agent_closed(event.stream);
    return;
  }
  if (master_) master_->on_link_closed(event.stream, now);
}

void Node::on(const FrameArrived& event, Instant now) {
  if (session_.owns(event.stream)) {
    const auto* reply = get_if<rpc::HelloReply>(&event.frame);
    if (reply != nullptr && reply->here && !reply->refused) cluster_.learn_masters(reply->masters);
    session_.on_frame(event.stream, event.frame, now);
    if (!session_.registered()) return;
    const auto* read = get_if<rpc::Read>(&event.frame);
    if (read == nullptr) return on_coordinator_frame(event.frame, now);
    if (node_asked(read->path) == options_.info.name) emit(AnswerRead{event.stream, 0, *read});
    return;
  }
  if (!session_.master_on(event.stream).empty())
    return session_.on_frame(event.stream, event.frame, now);
  if (const auto* peer = accepted_.find(event.stream))
    return on_peer_frame(event.stream, *peer, event.frame, now);
  if (master_ && master_->owns(event.stream)) {
    master_->on_link_frame(event.stream, event.frame, now);
  }
}

void Node::on(const StreamProgress& event, Instant now) {
  if (session_.owns(event.stream)) {
    session_.on_progress(now);
    requests_.on_progress(now);
  } else if (master_) {
    master_->on(event, now);
  }
}

void Node::on(const InputDelayed& event, Instant now) {
  if (master_) master_->on(event, now);
}

void Node::on_peer_frame(StreamId stream, const AcceptedStreams::Peer& peer,
                         const rpc::Frame& frame, Instant now) {
  if (!peer.name) {
    if (const auto* hello = get_if<rpc::Hello>(&frame)) return on_hello(stream, *hello, now);
    return accepted_.close(stream, "a stream begins with a Hello");
  }
  if (!master_) return;
  const bool shows_certificate =
      holds_alternative<rpc::Register>(frame) || holds_alternative<rpc::Renew>(frame);
  // The Hello may have been accepted before this master became the coordinator.
  if (shows_certificate || (peer.purpose == rpc::Purpose::Agent && !is_routine_report(frame))) {
    if (const std::string why = why_revoked(stream); !why.empty())
      return end_stream(stream, why, now);
  }
  if (shows_certificate) {
    if (const auto shown = trust_.peer_of(stream)) master_->on_certificate_shown(*shown, now);
  }
  if (const auto* renew = get_if<rpc::Renew>(&frame)) {
    return master_->on_renew(stream, trust_.peer_of(stream), *renew, now);
  }
  if (peer.purpose == rpc::Purpose::Agent) {
    return master_->on_agent_frame(stream, frame, trust_.vouches(stream), now);
  }
  if (const auto* again = get_if<rpc::Hello>(&frame)) {  // it asks once more
    if (again->from == *peer.name) on_hello(stream, *again, now);
    return;
  }
  if (const auto* message = get_if<rpc::Consensus>(&frame)) {
    const health::Member* member = membership_.swim().members().find(*peer.name);
    master_->on_consensus(*peer.name, peer.master_id, member ? member->meta().rpc : Address{},
                          message->message, now);
  }
}

// Only the coordinator is sure to know of a node that has just joined again. Pre: master_.
std::string Node::why_revoked(StreamId stream) const {
  const auto peer = master_->active() ? trust_.peer_of(stream) : std::nullopt;
  if (!peer || !identity::was_revoked_unseen(master_->state(), *peer)) return {};
  return "node " + peer->name +
         " was revoked: move its configuration file and data directory away, and join it again";
}

// Why a peer is not talked to; empty: it is.
std::string Node::objection(StreamId stream, const rpc::Hello& hello) const {
  if (hello.protocol_min > rpc::kProtocolMax || hello.protocol_max < rpc::kProtocolMin) {
    return "protocol " + std::to_string(hello.protocol_min) + " to " +
           std::to_string(hello.protocol_max) + " is not supported here, " +
           std::to_string(rpc::kProtocolMin) + " to " + std::to_string(rpc::kProtocolMax) +
           " is: upgrade the older agent";
  }
  if (hello.cluster != options_.cluster) {
    return "it belongs to cluster \"" + hello.cluster + "\", this is \"" + options_.cluster +
           "\": check `cluster` in its configuration";
  }
  if (std::string why = trust_.objection(stream, hello); !why.empty()) return why;
  const std::string& id = cluster_id();
  if (!hello.cluster_id.empty() && !id.empty() && hello.cluster_id != id) {
    return "its data directory is that of another cluster that is called \"" + hello.cluster +
           "\" too (" + hello.cluster_id + ", this is " + id +
           "): give it an empty data_dir, or the right masters";
  }
  if (!master_) return options_.info.name + " is not a master: check `masters`";
  if (std::string why = why_revoked(stream); !why.empty()) return why;
  // Two lists could make two clusters. Once the masters were changed the lists mean nothing more,
  // nor do they between nodes that already belong to the same cluster.
  const bool listed_once =
      hello.masters != 0 && options_.masters_digest != 0 && (id.empty() || hello.cluster_id != id);
  if (listed_once && hello.masters != options_.masters_digest && !master_->electorate().changed()) {
    std::string mine;
    for (const auto& [name, address] : options_.masters) {
      mine += (mine.empty() ? "" : ", ") + name + " " + address.text();
    }
    return "its list of masters is another one; here it is: " + mine;
  }
  if (hello.purpose == rpc::Purpose::Master && hello.from == options_.info.name) {
    return "the name " + hello.from + " is this master's own: give one another node.name";
  }
  return {};
}

void Node::on_hello(StreamId stream, const rpc::Hello& hello, Instant now) {
  rpc::HelloReply no;
  no.why = objection(stream, hello);
  no.blank = !master_ || master_->is_blank();
  no.cluster_id = cluster_id();
  if (no.why.empty() && hello.purpose == rpc::Purpose::Master && !trust_.secured() &&
      !master_->is_master(hello.from, master_id_of(hello))) {
    no.why = "\"" + hello.from + "\" is not in the list of masters";
    master_->tell_masters(no);  // it may have to join them instead
  }
  if (!no.why.empty()) return accepted_.refuse(stream, hello.from, std::move(no), now);
  accepted_.identify(stream, hello);
  if (hello.purpose == rpc::Purpose::Agent) return master_->on_agent(stream, hello.from, now);
  master_->on_master_hello(hello.from, master_id_of(hello));
  rpc::HelloReply reply = master_->reply_to_master(hello.from);
  reply.cluster_id = cluster_id();  // a master without a log may still know it
  emit(SendFrame{stream, std::move(reply)});
}

const std::string& Node::cluster_id() const {
  return master_ && !master_->state().id.empty() ? master_->state().id : cluster_.id();
}

void Node::learn_cluster(const std::string& id, Instant now) {
  if (!cluster_.learn_id(id)) return;
  membership_.swim().belong_to(gossip::cluster_number(id), now);
  // Those who named their cluster before this master knew its own were left out until now.
  if (!master_) return;
  for (const health::Member& member : membership_.swim().members()) {
    if (member.meta().cluster_id != gossip::cluster_number(id)) continue;
    const std::string evidence = "so it was when " + options_.info.name + " joined";
    master_->on_sighting(member.name(), {member.state, evidence, member.meta().rpc});
  }
}

void Node::revoke(std::set<std::string> serials, Instant now) {
  if (serials == trust_.revoked()) return;
  for (const StreamId stream : trust_.revoke(std::move(serials))) {
    end_stream(stream, "its certificate is revoked", now);
  }
}

void Node::end_stream(StreamId stream, const std::string& why, Instant now) {
  emit(CloseStream{stream, why});
  // The owner of the stream hears of it as of any other that ends.
  on(StreamClosed{stream, why}, now);
}

// A stream lives on when its node has renewed the certificate that it was opened with.
void Node::end_expired(Instant now) {
  const WallTime wall = wall_.wall_at(now);
  while (const auto stream = trust_.expired(wall)) {
    const std::optional<PeerIdentity> peer = trust_.peer_of(*stream);
    const CertificateRecord* known = nullptr;
    if (master_ && peer) {
      const auto found = master_->state().certificates.find(peer->name);
      if (found != master_->state().certificates.end()) known = &found->second;
    }
    const bool same = known != nullptr && std::any_of(known->former.begin(), known->former.end(),
                                                      [&](const FormerCertificate& one) {
                                                        return one.serial == peer->serial;
                                                      });
    if (same && known->expires > wall) {
      trust_.renewed(*stream, known->serial, known->expires);
    } else {
      end_stream(*stream, "its certificate has expired", now);
    }
  }
}

// A master that was taken away while nobody could tell it goes on as an agent. A coordinator that
// knows less than this one's own log does not know that it is one; nor did it when it spoke before
// it added this one.
void Node::heed_masters(const rpc::Facts& facts, Instant now) {
  cluster_.learn_masters(facts.masters);
  if (master_) master_->on_masters_reported(facts.masters);
  if (!master_ || facts.masters.empty() || master_->forming() || master_->active()) return;
  const bool among = std::any_of(
      facts.masters.begin(), facts.masters.end(),
      [&](const rpc::MasterAddress& master) { return master.name == options_.info.name; });
  if (among || !master_->belongs() || facts.revision < master_->membership_index()) return;
  const std::string why =
      "this node is no master any more: an operator removed it; it goes on "
      "as an agent, and its log is put aside";
  accepted_.close_all(why);
  for (const StreamId stream : master_->streams()) emit(CloseStream{stream, why});
  master_.reset();
  options_.info.master = false;
  membership_.advertise(options_.info, now);
  // Who is no candidate any more is forgotten as a master, and added again only when restarted.
  if (session_.registered()) send_register(now);
  emit(RetireMaster{why});
}

void Node::on_facts(const rpc::Facts& facts, Instant now) {
  if (!facts_.accept(facts)) return;
  learn_cluster(facts.cluster_id, now);
  heed_masters(facts, now);
  revoke({facts.revoked.begin(), facts.revoked.end()}, now);
  facts_.install();
}

void Node::on_coordinator_frame(const rpc::Frame& frame, Instant now) {
  if (const auto* assignments = get_if<rpc::Assignments>(&frame)) {
    facts_.on_admitted(session_.coordinator() == options_.info.name);
    assignments_.on_assignments(*assignments, shutdown_.leaving(), now);
    health_.conditions().follow(supervisor_.instances(), now);
  } else if (const auto* request = get_if<rpc::WitnessRequest>(&frame)) {
    membership_.witness().on_request(*request, now);
  } else if (const auto* checks = get_if<rpc::Preflights>(&frame)) {
    health_.preflights().on_asked(*checks, now);
  } else if (const auto* orders = get_if<CheckOrders>(&frame)) {
    checks_.on_orders(*orders, now);
  } else if (const auto* targets = get_if<ReachOrders>(&frame)) {
    reach_.on_orders(*targets, now);
  } else if (const auto* series = get_if<ReachSeries>(&frame)) {
    reach_.on_series(*series, now);
  } else if (const auto* exclusions = get_if<Exclusions>(&frame)) {
    supervisor_.on_exclusions(*exclusions, now);
  } else if (const auto* questions = get_if<DrainQuestions>(&frame)) {
    on_drain_questions(*questions);
  } else if (const auto* done = get_if<DrainsDone>(&frame)) {
    supervisor_.on_drains_done(*done, now);
  } else if (const auto* notice = get_if<ShutdownNotice>(&frame)) {
    shutdown_.on_confirmed(*notice, now);
  } else if (const auto* facts = get_if<rpc::Facts>(&frame)) {
    on_facts(*facts, now);
  } else if (const auto* rules = get_if<rpc::AlertRules>(&frame)) {
    emit(RunRules{rules->text});
  } else if (const auto* watch = get_if<rpc::MasterWatch>(&frame)) {
    watcher_.on_orders(session_.coordinator(), *watch);
  } else if (const auto* news = get_if<ServiceUpdate>(&frame)) {
    directory_.on_services(*news, wall_.wall_at(now));
    supervisor_.on_services(directory_.list(), now);
  } else if (const auto* holders = get_if<rpc::AddressHolders>(&frame)) {
    traffic_.ip_holders.on_holders(*holders);
  } else if (const auto* nodes = get_if<NodeUpdate>(&frame)) {
    directory_.on_nodes(*nodes, wall_.wall_at(now));
  } else if (const auto* config_items = get_if<ConfigUpdate>(&frame)) {
    assignments_.on_config_update(*config_items, now);
    drain_supervisor(now);  // files are written first
    emit(StoreConfigItems{*config_items});
  } else if (const auto* config = get_if<AgentsConfig>(&frame)) {
    probation_.on_wanted(*config);
  } else if (const auto* wanted = get_if<SamplesWanted>(&frame)) {
    emit(TakeSamples{*wanted});
  } else if (const auto* dismissal = get_if<rpc::Dismissal>(&frame)) {
    emit(Notice{Level::Warning, "this agent leaves: " + dismissal->why});
    emit(BeginLeaving{});
  } else if (const auto* write = get_if<rpc::WriteReply>(&frame)) {
    if (facts_.waits_for(write->id)) return facts_.on_renewed(*write, now);
    requests_.on_reply(*write);
  } else if (const auto* read = get_if<rpc::ReadReply>(&frame)) {
    requests_.on_reply(*read);
  }
}

}  // namespace muster::agent
