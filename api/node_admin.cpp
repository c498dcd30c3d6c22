#include "api/node_admin.h"

#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "api/json.h"
#include "api/write_handlers.h"
#include "api/writes.h"
#include "workloads/spec/rules_validation.h"
#include "workloads/spec/workload_check.h"

namespace muster::agent {
namespace {

Status add_label(const std::string& word, MarkNode& to) {
  const std::size_t equals = word.find('=');
  const bool is_removal = equals == std::string::npos && word.ends_with('-');
  const std::string key = word.substr(0, is_removal ? word.size() - 1 : equals);
  const std::string value = equals == std::string::npos ? "" : word.substr(equals + 1);
  if (!workloads::valid_label_key(key) || !(is_removal || workloads::valid_label_value(value))) {
    return fail(Code::InvalidArgument,
                in_quotes(word) + " is not a label: write KEY=VALUE, or KEY- to remove one");
  }
  if (key == "node" || key == "zone" || key == "workload") {
    return fail(Code::InvalidArgument,
                "constraints mean something else by " + key +
                    ": use another key; node.name and node.zone are set in the node's file");
  }
  to.labels[key] = value;
  return {};
}

Status add_taint(std::string_view word, MarkNode& to) {
  const bool is_removal = word.ends_with('-');
  const Toleration read = toleration_of(word.substr(0, word.size() - is_removal));
  if (const std::string flaw = workloads::toleration_problem(read); !flaw.empty())
    return fail(Code::InvalidArgument, flaw);
  if (read.key.empty() || (!is_removal && read.effect.empty())) {
    return fail(
        Code::InvalidArgument,
        in_quotes(word) +
            " is not a taint: write KEY[=VALUE]:NoSchedule or :NoExecute, or KEY- to remove one");
  }
  const bool evicts = read.effect == to_text(TaintEffect::NoExecute);
  if (is_removal) to.untaints.push_back(read);
  if (!is_removal)
    to.taints.push_back(
        {read.key, read.value, evicts ? TaintEffect::NoExecute : TaintEffect::NoSchedule});
  return {};
}

ApiResponse mark(Request& request, bool labels) {
  if (!valid_name(request.name)) return name_not_found("node", request.name);
  auto marks = parse_changes(request.body).and_then([&](const std::vector<std::string>& words) {
    return labels ? parse_node_marks(request.name, words, {})
                  : parse_node_marks(request.name, {}, words);
  });
  return marks ? propose_only(request, std::move(*marks)) : problem(marks.error());
}

ApiResponse retire(Request& request, bool is_replaced) {
  auto command = parse_retirement(request.name, request.body, is_replaced);
  return command ? propose_about("node", request, std::move(*command)) : problem(command.error());
}

}  // namespace

Result<MarkNode> parse_node_marks(const NodeName& node, const std::vector<std::string>& labels,
                                  const std::vector<std::string>& taints) {
  const std::size_t changes = labels.size() + taints.size();
  if (!valid_name(node) || changes == 0 || changes > kMarksMax) {
    return fail(Code::InvalidArgument,
                "expected a node, and 1 to " + std::to_string(kMarksMax) + " labels or taints");
  }
  MarkNode out{node};
  for (const std::string& word : labels) {
    if (Status ok = add_label(word, out); !ok) return tl::unexpected(ok.error());
  }
  for (const std::string& word : taints) {
    if (Status ok = add_taint(word, out); !ok) return tl::unexpected(ok.error());
  }
  return out;
}

ApiResponse label_node(Request& request) { return mark(request, true); }
ApiResponse taint_node(Request& request) { return mark(request, false); }
ApiResponse remove_node(Request& request) { return retire(request, false); }
ApiResponse replace_node(Request& request) { return retire(request, true); }

ApiResponse rebalance_status(const ViewRead& read) {
  const ClusterState& state = read.state();
  const auto ended =
      std::find_if(state.events.rbegin(), state.events.rend(),
                   [](const EventRecord& event) { return event.kind == "rebalance-ended"; });
  const bool any = ended != state.events.rend();
  const nlohmann::json body{{"under_way", state.rebalancing.has_value()},
                            {"moves", state.rebalancing ? state.rebalancing->moves : 0},
                            {"last", any ? ended->text() : ""},
                            {"balanced", any && !ended->field("balanced").empty()},
                            {"stale", !read.master().has_leader}};
  return indexed(ok_json(body), state);
}

ApiResponse begin_rebalance(Request& request) { return propose_only(request, Rebalance{}); }
ApiResponse stop_rebalance(Request& request) { return propose_only(request, Rebalance{true}); }

ApiResponse keep_masters(Request& request) {
  const auto command = parse_kept(request.body);
  return command ? propose_only(request, *command) : problem(command.error());
}

}  // namespace muster::agent
