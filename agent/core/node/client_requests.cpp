#include "agent/core/node/client_requests.h"

#include <chrono>

#include "agent/core/common_version.h"
#include "agent/core/master/command_preparation.h"
#include "agent/core/master/master.h"
#include "api/transfer_time.h"

namespace muster::agent {
namespace {

constexpr Duration kIssueTimeout = std::chrono::seconds(10);  // for certificates and keys

bool is_coordinator(const Master* master) { return master != nullptr && master->active(); }

}  // namespace

void ClientRequests::forward(std::uint64_t id, std::uint64_t request, rpc::Frame frame,
                             Duration timeout, Instant now) {
  auto* write = get_if<rpc::Write>(&frame);
  if (write != nullptr && session_.registered()) {
    const health::Member* peer = members_.find(session_.coordinator());
    const CommonVersion common{session_.peer_reads(), session_.coordinator(),
                               peer == nullptr ? "" : peer->meta().version};
    if (const Status ok = check_readable(write->command.body, common); !ok) {
      return effects_.push(WriteDone{request, tl::unexpected(ok.error())});
    }
    drop_newer_values(write->command.body, common.version);
  }
  if (session_.send(frame)) return questions_.sent(id, request, frame, now + timeout);
  if (holds_alternative<rpc::Read>(frame)) return effects_.push(ReadDone{request, 503, ""});
  effects_.push(WriteDone{
      request,
      fail(Code::Unavailable, "no coordinator is known to " + self_ +
                                  ": without a quorum, a majority of the masters, nothing can be "
                                  "changed and no node can join; nothing was done")});
}

void ClientRequests::on(const WriteRequested& event, Master* master, Instant now) {
  Command command{event.body, wall_.wall_at(now), event.request_id, event.by};
  command.asked = event.asked;
  const std::uint64_t id = questions_.next_id();
  rpc::Frame write = rpc::Write{id, std::move(command), event.authorization};
  const Duration timeout = Questions::kPatience + transfer_time(event.request_bytes);
  if (!is_coordinator(master)) {
    return forward(id, event.request, write, timeout, now);
  }
  questions_.taken(id, event.request, write, timeout);
  master->write(event.request, std::move(get<rpc::Write>(write).command), now);
}

void ClientRequests::on(const ReadRequested& event, Master* master, Instant now) {
  const std::uint64_t id = questions_.next_id();
  const rpc::Read read{id, event.path, event.query, event.authorization};
  if (is_coordinator(master)) return master->read(event.request, read, now);
  forward(id, event.request, read, Questions::kPatience, now);
}

void ClientRequests::on(const MastersChangeRequested& event, Master* master, Instant now) {
  const std::uint64_t id = questions_.next_id();
  const rpc::Frame change = rpc::ChangeMasters{id, event.change, event.master, event.authorization};
  if (!is_coordinator(master)) {
    if (event.change == rpc::MasterChange::Transfer && session_.send(change)) {
      return hand_overs_.sent(id, event.request, session_.coordinator(), event.master,
                              now + Questions::kPatience);
    }
    return forward(id, event.request, change, Questions::kPatience, now);
  }
  questions_.taken(id, event.request, change);
  master->change_masters(event.request, event.change, event.master, now);
}

void ClientRequests::on(const JoinRequested& event, Master* master, Instant now) {
  if (master == nullptr) {
    effects_.push(
        WriteDone{event.request,
                  fail(Code::Unavailable, self_ + " is no master, and a token is shown to masters "
                                                  "only: join at the address of one")});
    return;
  }
  if (master->active()) return master->join(event.request, {0, event.body, event.from}, now);
  const std::uint64_t id = questions_.next_id();
  forward(id, event.request, rpc::Join{id, event.body, event.from}, kIssueTimeout, now);
}

void ClientRequests::on(const RotationRequested& event, Master* master, Instant now) {
  if (is_coordinator(master)) return master->rotate(event.request, event.rotation, now);
  const std::uint64_t id = questions_.next_id();
  forward(id, event.request, rpc::Rotate{id, event.rotation, event.authorization}, kIssueTimeout,
          now);
}

void ClientRequests::on(const CertifyRequested& event, Master* master, Instant now) {
  if (is_coordinator(master)) return master->certify(event.request, event.ask, now);
  rpc::CertifyUser ask = event.ask;
  ask.id = questions_.next_id();
  const std::uint64_t id = ask.id;
  forward(id, event.request, std::move(ask), kIssueTimeout, now);
}

void ClientRequests::on_reply(const rpc::WriteReply& reply) {
  if (hand_overs_.waits_for(reply.id)) return effects_.push(hand_overs_.answer(reply));
  if (auto answer = questions_.answer(reply)) effects_.push(std::move(*answer));
}

void ClientRequests::on_reply(const rpc::ReadReply& reply) {
  if (auto answer = questions_.answer(reply)) effects_.push(std::move(*answer));
}

void ClientRequests::on_registered(const NodeName& coordinator) {
  for (rpc::Frame& frame : questions_.coordinator_found()) session_.send(std::move(frame));
  for (Effect& answer : hand_overs_.led_by(coordinator)) effects_.push(std::move(answer));
}

void ClientRequests::on_coordinator_lost(const std::string& why) {
  for (Effect& answer : questions_.coordinator_lost(why)) effects_.push(std::move(answer));
}

void ClientRequests::tick(Instant now) {
  for (Effect& effect : questions_.tick(now)) effects_.push(std::move(effect));
  for (Effect& effect : hand_overs_.tick(now)) effects_.push(std::move(effect));
}

}  // namespace muster::agent
