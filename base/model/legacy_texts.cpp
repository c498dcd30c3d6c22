#include "base/model/legacy_texts.h"

#include <vector>

namespace muster {
namespace {

constexpr EventMessage kFrozenMessages[] = {
    // NOLINT(*-avoid-c-arrays): its length follows the rows
    {"coordinator-elected",
     "{node} is coordinator in term {term}[, after {previous}][ ({reason})]"},
    {"node-up", "{node} joined at {address}, version {version}"},
    {"node-up.returned", "{node} is back at {address}, version {version}"},
    {"node-suspected", "{reason}"},
    {"node-failed", "{node} failed: {reason}"},
    {"node-left", "{node} left by itself"},
    {"node-unhealthy", "{node} is unhealthy: {reason}"},
    {"node-healthy", "{node} is healthy again"},
    {"node-cut-off",
     "{node} is alive, and its agent is not registered with the coordinator: nothing is placed "
     "there"},
    {"node-reachable", "{node} is registered again"},
    {"node-leaving", "{node} is leaving: other nodes take its workloads over first"},
    {"node-restarting",
     "the agent of {node} restarts: its workloads run on, and it is expected back within "
     "{timeout}"},
    {"node-forgotten", "{node} is forgotten, it was {state}{actor}"},
    {"node-draining",
     "{node} is draining: its work goes elsewhere, and what is left after {timeout} is "
     "stopped{actor}"},
    {"node-cordoned", "{node} is cordoned: nothing new is placed there{actor}"},
    {"node-uncordoned", "{node} takes workloads again{actor}"},
    {"node-changed", "{node} has {changes}{actor}"},
    {"node-changed.removed",
     "{node} is being removed: drained, dismissed, revoked and forgotten{actor}"},
    {"node-changed.replaced",
     "{node} hands its labels, taints and copies over to {successor}{actor}"},
    {"cluster-formed", "the cluster was formed, its id is {id}"},
    {"founded-anew", "the cluster began again on {founder} from {source}"},
    {"master-set", "master {node} is at {address}{actor}"},
    {"master-forgotten", "{node} is not a master any more{actor}"},
    {"masters-kept",
     "{count} masters are kept: one that has failed for {timeout} is replaced by a spare{actor}"},
    {"masters-kept.off", "every node that is set up as a master is one{actor}"},
    {"workload-applied", "workload {workload} changed, revision {revision}{actor}[: {comment}]"},
    {"workload-applied.created",
     "workload {workload} created, revision {revision}{actor}[: {comment}]"},
    {"workload-applied.files",
     "workload {workload} has new versions of its files, revision {revision}{actor}"},
    {"workload-restarted",
     "workload {workload} is being restarted copy by copy, revision {revision}{actor}"},
    {"workload-stopped", "workload {workload} stopped by request{actor}"},
    {"workload-managed", "workload {workload} is managed{actor}"},
    {"workload-unmanaged", "workload {workload} is neither probed, restarted nor moved{actor}"},
    {"unplaceable", "no node can take {workload}; {reason}"},
    {"placeable", "{workload} has room again"},
    {"scaled", "{workload} has {count} {count|copy|copies}[, was {previous}]{actor}: {reason}"},
    {"scale-held", "{workload} is not scaled down: {reason}"},
    {"placed", "instance {instance} of {workload} on {node} placed: {reason}"},
    {"committed", "instance {instance}: a quorum of the masters has committed that"},
    {"activated",
     "instance {instance} of {workload} on {node} is to be the active one: {reason}{actor}"},
    {"instance-stopping", "instance {instance} of {workload} on {node} is being stopped: {reason}"},
    {"instance-stopped", "instance {instance} of {workload} on {node} ended: {reason}"},
    {"instance-kept",
     "instance {instance} of {workload} on {node} lived on while its node was away"},
    {"instance-kept.done",
     "instance {instance} of {workload} on {node} had done its work before its node was away"},
    {"instance-moving", "instance {instance} of {workload} on {node} moves to {target}: {reason}"},
    {"instance-done.failed",
     "instance {instance} of {workload} on {node} has failed[, pid {pid}][: {reason}][, not ready: "
     "{probe}][, next start after {next_start}][{?given_up}; nobody tries it again until the "
     "workload is applied or restarted]"},
    {".phase",
     "instance {instance} of {workload} on {node} is {phase}[, pid {pid}][: {reason}][, not ready: "
     "{probe}][, next start after {next_start}][{?given_up}; nobody tries it again until the "
     "workload is applied or restarted]"},
    {".role", "instance {instance} of {workload} on {node} is {role}[: {reason}]"},
    {"brake-engaged", "the brake is engaged: {reason}"},
    {"brake-lifted", "the brake is lifted: {reason}"},
    {"brake-released", "the brake is released{actor}[: {comment}]"},
    {"acknowledged.node", "{count} {count|failure|failures} of {node} acknowledged{actor}"},
    {"acknowledged.workload",
     "{count} {count|failover|failovers} of {workload} acknowledged{actor}"},
    {"rebalance-began", "copies are moved one at a time, while each move helps{actor}"},
    {"rebalance-ended", "the rebalance has ended after {moves} {moves|move|moves}: {reason}"},
    {"rebalance-ended.stopped",
     "the rebalance has ended after {moves} {moves|move|moves}: it was stopped{actor}"},
    {"rollout-began",
     "revision {revision} of {workload} is being rolled out[{?canaries}, canaries first]"},
    {"rollout-promoted", "revision {revision} of {workload} is promoted{actor}"},
    {"rollout-paused",
     "the roll-out of revision {revision} of {workload} is paused{actor}[: {comment}]"},
    {"rollout-paused.no-data",
     "the roll-out of revision {revision} of {workload} is paused[: {reason}]"},
    {"rollout-paused.failed",
     "the roll-out of revision {revision} of {workload} has failed and is paused[: {reason}]"},
    {"rollout-resumed", "the roll-out of revision {revision} of {workload} goes on{actor}"},
    {"rollout-reverted",
     "revision {revision} of {workload} is reverted: revision {new_revision} is as revision "
     "{target}{actor}[: {reason}]"},
    {"rollout-done", "revision {revision} of {workload} is rolled out{remark}"},
    {"run-began", "run {run} of {workload} has begun, for {scheduled}{actor}"},
    {"run-ended", "run {run} of {workload} has {state}[: {reason}]"},
    {"run-ended.replaced", "run {run} of {workload} is replaced[: {reason}]"},
    {"run-missed", "{workload} has missed its run for {scheduled}: {reason}"},
    {"run-missed.several",
     "{workload} has missed {count} runs, the last for {scheduled}: {reason}"},
    {"job-suspended", "job {workload} is suspended{actor}"},
    {"job-resumed", "job {workload} keeps its schedule{actor}"},
    {"config-put", "set {name} is at version {version}{actor}[: {comment}]"},
    {"config-deleted", "set {name} is deleted{actor}"},
    {"secret-put", "secret {name} is at version {version}{actor}"},
    {"secret-deleted", "secret {name} is deleted{actor}"},
    {"config-step.canary", "version {version} of agents goes to its canary {canary}: {reason}"},
    {"config-step.some", "version {version} of agents goes to {count} nodes: {reason}"},
    {"config-step.all", "version {version} of agents goes to all nodes: {reason}"},
    {"config-step.done", "version {version} of agents is good: {reason}"},
    {"config-step.promoted", "version {version} of agents takes its next step now{actor}"},
    {"config-step.paused",
     "version {version} of agents is paused; a failure still takes it back{actor}"},
    {"config-step.resumed", "version {version} of agents goes on{actor}"},
    {"config-reverted",
     "version {version} of agents is taken back, all return to version {target}: {reason}"},
    {"config-reverted.own-files",
     "version {version} of agents is taken back, all return to their own files: {reason}"},
    {"files-turn",
     "instance {instance} of {workload} on {node} restarts for files that have changed"},
    {"files-turn.revision",
     "instance {instance} of {workload} on {node} gets the files of revision {revision}"},
    {"files-changed", "instance {instance} of {workload} on {node}: files have changed: {files}"},
    {"files-changed.several", "{count} copies of {workload}: files have changed: {files}"},
    {"files-kept", "instance {instance} of {workload} on {node}: files stay as they are: {reason}"},
    {"files-kept.several", "{count} copies of {workload}: files stay as they are: {reason}"},
    {"alerts-applied", "the document for alerts is at revision {revision}{actor}"},
    {"alerts-applied.withdrawn",
     "the document for alerts is withdrawn: muster.yaml counts again{actor}"},
    {"alerts-dropped", "{count} alerts of nodes are not kept: there are too many"},
    {"alert-firing", "{name} fires[, with {more} more][: {summary}]"},
    {"alert-resolved", "{name} is over[, with {more} more][: {summary}]"},
    {"alert-escalated", "{name} goes on to {receiver}[, with {more} more][: {summary}]"},
    {"alert-acknowledged",
     "{name} is acknowledged for {duration}{actor}[ ({comment})][, with {more} more][: {summary}]"},
    {"notification-failed", "receiver {name} did not take a notification: {reason}"},
    {"silence-put", "silence {name} was made{actor}"},
    {"silence-put.changed", "silence {name} was changed{actor}"},
    {"silence-deleted", "silence {name} was deleted{actor}"},
    {"token-made", "token {name} for an {role} was made{actor}"},
    {"token-made.viewer", "token {name} for a {role} was made{actor}"},
    {"token-made.join", "join token {name} for {count} nodes as {role} was made{actor}"},
    {"token-deleted", "token {name} was deleted{actor}"},
    {"node-admitted", "node {node} joins as {role} with token {token}{actor}"},
    {"node-revoked", "node {node} was revoked{actor}"},
    {"user-certified",
     "user {name} was given certificate {serial} as {role}, good until {expires}{actor}"},
    {"user-revoked", "certificate {serial} of user {name} was revoked{actor}"},
    {"authority-put", "authority {name} is trusted{actor}"},
    {"authority-put.active", "authority {name} signs from now on{actor}"},
    {"authority-retired", "authority {name} is not trusted any more{actor}"},
    {"gossip-keys-put", "the gossip keyring has {count} keys now, {primary} seals{actor}"},
    {"lease-expired", "the lease {lease} of {holder} expired, it was not renewed for {ttl_ms} ms"},
};

// The text after the last `mark` in `text`, up to the next space. Empty if the mark is missing.
std::string_view word_after(std::string_view text, std::string_view mark) {
  const std::size_t at = text.rfind(mark);
  if (at == std::string_view::npos) return {};
  text.remove_prefix(at + mark.size());
  return text.substr(0, text.find(' '));
}

using FieldList = std::vector<EventFields::value_type>;

// "n2 is coordinator in term 7, after n1 (why)"
void parse_election(std::string_view text, FieldList& fields) {
  const std::size_t reason = text.find(" (");
  const std::string_view previous = word_after(text.substr(0, reason), ", after ");
  if (valid_name(previous)) fields.emplace_back("previous", previous);
  if (text.find(" asked ", reason) != std::string_view::npos)
    fields.emplace_back("handed_over", "true");
}

// "instance 7 of web on n2 is backoff, pid 5: exit 3, next start after 2s"
void parse_instance(std::string_view kind, std::string_view instance, std::string_view text,
                    FieldList& fields) {
  fields.emplace_back("instance", instance);
  const std::string start = "instance " + std::string(instance) + " of ";
  if (!text.starts_with(start)) return;
  std::string_view rest = text.substr(start.size());
  const std::string_view workload = rest.substr(0, rest.find(' '));
  if (valid_name(workload)) fields.emplace_back("workload", workload);
  rest.remove_prefix(workload.size());
  if (rest.starts_with(" on "))
    fields.emplace_back("node", rest.substr(4, rest.find_first_of(" :", 4) - 4));

  const std::size_t colon = rest.find(": ");
  if (kind == "instance-backoff" && colon != std::string_view::npos) {
    const std::string_view reason = rest.substr(colon + 2);
    fields.emplace_back("reason", reason.substr(0, reason.rfind(", next start")));
  }
  if (kind == "placed") fields.emplace_back("replaces", word_after(rest, "; replaces instance "));
  const std::size_t lost = rest.find(" is lost with its node");
  if (kind == "activated" && lost != std::string_view::npos) {
    fields.emplace_back("replaces", word_after(rest.substr(0, lost), "instance "));
    fields.emplace_back("lost_node", word_after(rest.substr(0, lost), " on "));
  }
}

}  // namespace

std::span<const EventMessage> frozen_event_messages() { return kFrozenMessages; }

std::string legacy_event_text(std::string_view kind, const EventFields& fields) {
  std::string text = render_event(kFrozenMessages, kind, fields);
  const bool one_line = kind.starts_with("alert-") || kind == "notification-failed";
  return one_line ? one_line_of(std::move(text)) : text;
}

EventFields legacy_event_fields(std::string_view kind, std::string_view subject,
                                std::string_view text) {
  const std::size_t slash = subject.find('/');
  const std::string_view type = subject.substr(0, slash);
  const std::string_view name = slash == std::string_view::npos ? "" : subject.substr(slash + 1);
  FieldList fields;
  if (type == "instance") {
    parse_instance(kind, name, text, fields);
  } else {
    fields.emplace_back(type == "node" || type == "workload" ? type : "name", name);
  }
  if (kind == "coordinator-elected") parse_election(text, fields);
  if (kind == "rebalance-ended" && text.ends_with(kBalanced))
    fields.emplace_back("balanced", "true");
  std::erase_if(fields, [](const auto& field) { return field.second.empty(); });
  return EventFields(fields);
}

bool is_legacy_failover(std::string_view what) { return what.starts_with("failed over"); }

bool is_legacy_move_off(std::string_view what, const NodeName& node) {
  return what == "moved off " + node;
}

bool is_legacy_lost_work(std::string_view what, const std::string& workload) {
  return what.starts_with(workload + " (");
}

}  // namespace muster
