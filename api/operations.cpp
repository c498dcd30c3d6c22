#include "api/operations.h"

#include <utility>

#include "api/writes.h"

namespace muster::agent {
namespace {

ApiResponse change_masters(Request& request, rpc::MasterChange change, bool may_be_empty) {
  auto name = parse_master(request.body, may_be_empty);
  if (!name) return problem(name.error());
  if (!name->empty()) request.subject = "master " + *name;
  return request.operate(ChangeMasters{change, std::move(*name)});
}

ApiResponse refer_to_coordinator(const View& view) {
  std::string next = "ask the coordinator";
  if (view.master != nullptr) {
    const auto& nodes = view.master->state->nodes;
    if (const auto found = nodes.find(view.coordinator); found != nodes.end()) {
      next += " " + view.coordinator + " at " + found->second.info.http.text();
    }
  }
  return problem(Error{Code::Unavailable, "the coordinator has changed; " + next}, next);
}

ApiResponse relayed_snapshot(Request& request) {
  ApiResponse whole = request.read({std::string(kSnapshotPath), "", request.caller});
  if (whole.status != 200 || whole.content_type != kBytesType) {
    const bool is_older = whole.status == 404 || whole.status == 200;
    return is_older ? refer_to_coordinator(*request.agent.view()) : whole;
  }
  const std::string index(whole.header(kIndexHeader));
  while (true) {
    const std::string query = index + "/" + std::to_string(whole.body.size());
    ApiResponse part = request.read({std::string(kSnapshotPath), query, request.caller});
    if (part.status != 200) return part;
    if (part.body.empty()) return whole;
    whole.body += part.body;
  }
}

}  // namespace

ApiResponse add_master(Request& request) {
  return change_masters(request, rpc::MasterChange::Add, false);
}

ApiResponse remove_master(Request& request) {
  return request.operate(ChangeMasters{rpc::MasterChange::Remove, request.name});
}

ApiResponse transfer_coordination(Request& request) {
  return change_masters(request, rpc::MasterChange::Transfer, true);
}

ApiResponse join_node(Request& request) {
  return request.operate(JoinNode{std::move(request.body)});
}

ApiResponse certify_user(Request& request) {
  auto ask = parse_user_certificate(request.body);
  if (!ask) return problem(ask.error());
  request.subject = "user " + ask->name + " as " + std::string(to_text(ask->role));
  return request.operate(std::move(*ask));
}

ApiResponse rotate_ca(Request& request) { return request.operate(RotateAuthority{}); }

ApiResponse rotate_gossip_key(Request& request) { return request.operate(RotateGossipKeys{}); }

// Encodes the snapshot on the server's thread from an immutable view, so the control thread is not
// blocked.
ApiResponse save_snapshot(Request& request) {
  const auto known = request.agent.view();
  if (known->master == nullptr || !known->master->coordinating) return relayed_snapshot(request);
  const auto got = request.newest_state();
  if (!got) return problem(got.error());
  const auto* view = std::get_if<std::shared_ptr<const View>>(&*got);
  if (view == nullptr || (*view)->master == nullptr)
    return refer_to_coordinator(*request.agent.view());
  Result<std::string> bytes = request.snapshot(**view);
  if (!bytes) return problem(bytes.error());
  return ApiResponse{200, std::string(kBytesType), std::move(*bytes)}.with(
      kIndexHeader, std::to_string((*view)->master->state->index));
}

}  // namespace muster::agent
