#include "api/routes.h"

#include <algorithm>
#include <array>

#include "api/access.h"
#include "api/alertmanager.h"
#include "api/alerts.h"
#include "api/api.h"
#include "api/checks.h"
#include "api/config_sets.h"
#include "api/consul_views.h"
#include "api/exec.h"
#include "api/failovers.h"
#include "api/jobs.h"
#include "api/kv.h"
#include "api/live_board.h"
#include "api/local_reads.h"
#include "api/manifests.h"
#include "api/masters.h"
#include "api/node_admin.h"
#include "api/operations.h"
#include "api/plans.h"
#include "api/problems.h"
#include "api/query.h"
#include "api/rollouts.h"
#include "api/services.h"
#include "api/why.h"
#include "api/workloads.h"
#include "api/write_handlers.h"

namespace muster::agent {
namespace {

constexpr std::size_t kValueBytes = std::size_t{512} << 10;
constexpr std::size_t kSmall = std::size_t{64} << 10;
constexpr std::size_t kSpecs = std::size_t{1} << 20;

constexpr std::size_t kPosted = std::size_t{4} << 20;
constexpr std::size_t kSetBody = kSetBytesMax / 2 * 3;  // in base64, with the names

constexpr std::string_view kAmFilters = "filter,receiver,active,silenced,inhibited";
constexpr std::string_view kListing = "stale,index,wait";
constexpr std::string_view kOwnListing = "index,wait";

constexpr std::string_view kPingPath = "/v1/checks/{name}/ping";

constexpr auto kViewer = Role::Viewer;
constexpr auto kOperator = Role::Operator;
constexpr auto kAdmin = Role::Admin;

constexpr std::array kRoutes{
    Route{"GET", "/", Source::Agent, std::nullopt, "", FromAgent{web_ui_file}},
    Route{"GET", "/assets/{name}", Source::Agent, std::nullopt, "", FromAgent{web_ui_file}},
    Route{"GET", "/healthz", Source::Agent, std::nullopt, "", FromView{healthy}},
    Route{"GET", "/readyz", Source::Agent, std::nullopt, "", FromView{readiness}},
    Route{"GET", "/metrics", Source::Agent, kViewer, "collect[]", FromAgent{metrics_text}},
    Route{"GET", "/v1/openapi.yaml", Source::Agent, std::nullopt, "", FromAgent{api_description}},
    Route{"GET", "/v1/status", Source::Agent, kViewer, "", FromView{agent_status}},
    Route{"GET", kProblemsPath, Source::Cluster, kViewer, "stale,subject", FromView{problem_list}},
    Route{"GET", "/v1/self", Source::Agent, kViewer, "", FromAgent{caller_identity}},
    Route{"GET", "/v1/members", Source::Agent, kViewer, kOwnListing,
          FromView{member_list, Topic::Members}},
    Route{"GET", "/v1/why/node/{name}", Source::Agent, kViewer, "", FromView{why_node}},
    Route{"GET", "/v1/why/alert/{name}", Source::Cluster, kViewer, "stale", FromView{why_alert}},
    Route{"GET", "/v1/why/workload/{name}", Source::Cluster, kViewer, kListing,
          FromView{why_workload, Topic::Workloads}},
    Route{"GET", "/v1/why/instance/{instance}", Source::Cluster, kViewer, kListing,
          FromView{why_instance, Topic::Workloads}},
    Route{"GET", "/v1/nodes", Source::Cluster, kViewer, kListing,
          FromView{node_list, Topic::Nodes}},
    Route{"GET", "/v1/nodes/{name}/history", Source::Node, kViewer, "series,since,step",
          FromAgent{read_from_node}},
    Route{"GET", "/v1/nodes/{name}/logs", Source::Node, kViewer, "instance,lines,since,after,json",
          FromAgent{read_from_node}},
    Route{"GET", "/v1/nodes/{name}/usage", Source::Node, kViewer, "", FromAgent{read_from_node}},
    Route{"GET", "/v1/nodes/{name}/settings", Source::Node, kViewer, "", FromAgent{read_from_node}},
    Route{"GET", "/v1/nodes/{name}/diagnosis", Source::Node, kViewer, "",
          FromAgent{read_from_node}},
    Route{"POST", kExecPath, Source::Node, kOperator, "", FromAgent{start_exec}, kSmall},
    Route{"POST", kExecIoPath, Source::Node, kOperator, "", FromAgent{exchange_exec}, kSmall},
    Route{"DELETE", "/v1/nodes/{name}", Source::Change, kAdmin, "", FromAgent{forget_node}},
    Route{"POST", "/v1/nodes/{name}/revoke", Source::Change, kAdmin, "", FromAgent{revoke_node},
          kSmall},
    Route{"POST", "/v1/nodes/{name}/drain", Source::Change, kOperator, "", FromAgent{drain_node},
          kSmall},
    Route{"POST", "/v1/nodes/{name}/cordon", Source::Change, kOperator, "", FromAgent{cordon_node},
          kSmall},
    Route{"POST", "/v1/nodes/{name}/uncordon", Source::Change, kOperator, "",
          FromAgent{uncordon_node}, kSmall},
    Route{"POST", "/v1/nodes/{name}/acknowledge", Source::Change, kOperator, "",
          FromAgent{acknowledge_node}, kSmall},
    Route{"POST", "/v1/nodes/{name}/labels", Source::Change, kAdmin, "", FromAgent{label_node},
          kSmall},
    Route{"POST", "/v1/nodes/{name}/taints", Source::Change, kAdmin, "", FromAgent{taint_node},
          kSmall},
    Route{"POST", "/v1/nodes/{name}/remove", Source::Change, kAdmin, "", FromAgent{remove_node},
          kSmall},
    Route{"POST", "/v1/nodes/{name}/replace", Source::Change, kAdmin, "", FromAgent{replace_node},
          kSmall},
    Route{"GET", "/v1/rebalance", Source::Cluster, kViewer, "stale", FromView{rebalance_status}},
    Route{"POST", "/v1/rebalance", Source::Change, kAdmin, "", FromAgent{begin_rebalance}, kSmall},
    Route{"DELETE", "/v1/rebalance", Source::Change, kAdmin, "", FromAgent{stop_rebalance}},
    Route{"GET", "/v1/workloads", Source::Cluster, kViewer, kListing,
          FromView{workload_list, Topic::Workloads}},
    Route{"POST", "/v1/workloads", Source::Change, kOperator, "comment,retry,prune",
          FromAgent{put_workloads}, kSpecs},
    Route{"POST", "/v1/dry-run", Source::Change, kViewer, "comment,retry,prune",
          FromAgent{try_workloads}, kSpecs},
    Route{"GET", "/v1/workloads/{name}", Source::Cluster, kViewer, kListing,
          FromView{one_workload, Topic::Workloads}},
    Route{"DELETE", "/v1/workloads/{name}", Source::Change, kOperator, "keep",
          FromAgent{stop_workload}},
    Route{"POST", "/v1/workloads/{name}/restart", Source::Change, kOperator, "",
          FromAgent{restart_workload}, kSmall},
    Route{"POST", "/v1/workloads/{name}/unmanage", Source::Change, kOperator, "",
          FromAgent{unmanage_workload}, kSmall},
    Route{"POST", "/v1/workloads/{name}/manage", Source::Change, kOperator, "",
          FromAgent{manage_workload}, kSmall},
    Route{"POST", "/v1/workloads/{name}/acknowledge", Source::Change, kOperator, "",
          FromAgent{acknowledge_workload}, kSmall},
    Route{"POST", "/v1/workloads/{name}/switch", Source::Change, kOperator, "",
          FromAgent{switch_over}, kSmall},
    Route{"GET", "/v1/workloads/{name}/revisions", Source::Cluster, kViewer, kListing,
          FromView{revision_list, Topic::Workloads}},
    Route{"POST", "/v1/workloads/{name}/rollout", Source::Change, kOperator, "",
          FromAgent{steer_rollout}, kSmall},
    Route{"GET", "/v1/workloads/{name}/scale", Source::Cluster, kViewer, "stale",
          FromView{scale_status}},
    Route{"POST", "/v1/workloads/{name}/scale", Source::Change, kOperator, "",
          FromAgent{scale_workload}, kSmall},
    Route{"GET", "/v1/checks", Source::Cluster, kViewer, "stale,index,wait,names",
          FromView{check_list, Topic::Checks}},
    Route{"POST", "/v1/checks", Source::Change, kOperator, "", FromAgent{put_checks}, kSpecs},
    Route{"GET", "/v1/checks/{name}", Source::Cluster, kViewer, kListing,
          FromView{one_check, Topic::Checks}},
    Route{"DELETE", "/v1/checks/{name}", Source::Change, kOperator, "", FromAgent{delete_check}},
    Route{"POST", kPingPath, Source::Change, kOperator, "event", FromAgent{ping_check}, kSmall,
          true},
    Route{"GET", "/v1/why/check/{name}", Source::Cluster, kViewer, kListing,
          FromView{why_check, Topic::Checks}},
    Route{"GET", "/v1/jobs", Source::Cluster, kViewer, kListing,
          FromView{job_list, Topic::Workloads}},
    Route{"GET", "/v1/jobs/{name}", Source::Cluster, kViewer, kListing,
          FromView{one_job, Topic::Workloads}},
    Route{"POST", "/v1/jobs/{name}/start", Source::Change, kOperator, "", FromAgent{start_job},
          kSmall},
    Route{"POST", "/v1/jobs/{name}/suspend", Source::Change, kOperator, "", FromAgent{suspend_job},
          kSmall},
    Route{"POST", "/v1/jobs/{name}/resume", Source::Change, kOperator, "", FromAgent{resume_job},
          kSmall},
    Route{"GET", "/v1/brake", Source::Cluster, kViewer, "stale", FromView{brake_status}},
    Route{"POST", "/v1/brake/release", Source::Change, kOperator, "", FromAgent{release_brake},
          kSmall},
    Route{"GET", kPlanPath, Source::Operation, kViewer,
          "node_fails,zone_fails,drain,deadline,node,label[],taint[],rebalance",
          FromAgent{plan_event}},
    Route{"POST", kPlanPath, Source::Operation, kOperator, "prune", FromAgent{plan_workloads},
          kPlanFileBytesMax},
    Route{"GET", "/v1/logs", Source::Agent, kViewer, "", FromAgent{stored_log_list}},
    Route{"GET", "/v1/logs/{instance}", Source::Agent, kViewer, "lines,since,after,json",
          FromAgent{one_log}},
    Route{"GET", "/v1/history", Source::Agent, kViewer, "series,since,step",
          FromAgent{node_history}},
    Route{"GET", "/v1/history/series", Source::Agent, kViewer, "", FromAgent{recorded_series}},
    Route{"GET", "/v1/events", Source::Cluster, kViewer, "stale,index,wait,since,limit",
          FromView{event_list, Topic::Events}},
    Route{"GET", "/v1/events/stream", Source::Stream, kViewer, "since",
          FromView{cluster_events_since, Topic::Events}},
    Route{"GET", kLivePath, Source::Stream, kViewer, "topics,once", FromAgent{live_stream}},
    Route{"GET", "/v1/failovers", Source::Cluster, kViewer, "stale,index,wait,node,limit",
          FromView{failover_list, Topic::Events}},
    Route{"GET", "/v1/services", Source::Agent, kViewer, kOwnListing,
          FromView{service_list, Topic::Services}},
    Route{"GET", "/v1/services/{name}", Source::Agent, kViewer, kOwnListing,
          FromView{one_service, Topic::Services}},
    Route{"DELETE", "/v1/services/{name}", Source::Change, kOperator, "node,id",
          FromAgent{deregister_service}},
    Route{"GET", kTargetsPath, Source::Cluster, kViewer, "service", FromView{scrape_targets}},
    Route{"GET", "/v1/kv", Source::Cluster, kViewer, "stale,index,wait,prefix,keys_only,limit,from",
          FromView{key_list, Topic::Keys}},
    Route{"DELETE", "/v1/kv", Source::Change, kOperator, "prefix,all", FromAgent{delete_keys}},
    Route{"GET", "/v1/kv/{key...}", Source::Cluster, kViewer, "stale,index,wait,raw",
          FromView{one_key, Topic::Keys}},
    Route{"PUT", "/v1/kv/{key...}", Source::Change, kOperator, "", FromAgent{put_key}, kValueBytes},
    Route{"DELETE", "/v1/kv/{key...}", Source::Change, kOperator, "", FromAgent{delete_key}},
    Route{"GET", kConsulKeysPath, Source::Cluster, kViewer,
          "stale,index,wait,prefix,keys,separator", FromView{consul_key_list, Topic::Keys}},
    Route{"GET", "/v1/consul/kv/{key...}", Source::Cluster, kViewer, "stale,index,wait,raw",
          FromView{consul_key, Topic::Keys}},
    Route{"GET", kConsulSessionsPath, Source::Cluster, kViewer, "stale,index,wait,id,node",
          FromView{consul_session_list, Topic::Sessions}},
    Route{"GET", "/v1/watch", Source::Stream, kViewer, "prefix,index",
          FromView{key_events, Topic::Keys}},
    Route{"GET", "/v1/config", Source::Cluster, kViewer, kListing,
          FromView{config_set_list, Topic::Config}},
    Route{"GET", "/v1/config/{name}", Source::Cluster, kViewer, "stale,index,wait,version,file",
          FromView{one_config_set, Topic::Config}},
    Route{"PUT", "/v1/config/{name}", Source::Change, kOperator, "prune", FromAgent{put_config_set},
          kSetBody},
    Route{"DELETE", "/v1/config/{name}", Source::Change, kOperator, "",
          FromAgent{delete_config_set}},
    Route{"GET", "/v1/config/{name}/versions", Source::Cluster, kViewer, kListing,
          FromView{config_set_versions, Topic::Config}},
    Route{"POST", "/v1/config/{name}/revert", Source::Change, kOperator, "",
          FromAgent{revert_config_set}, kSmall},
    Route{"POST", "/v1/config/agents/pause", Source::Change, kAdmin, "", FromAgent{pause_agents},
          kSmall},
    Route{"POST", "/v1/config/agents/resume", Source::Change, kAdmin, "", FromAgent{resume_agents},
          kSmall},
    Route{"POST", "/v1/config/agents/promote", Source::Change, kAdmin, "",
          FromAgent{promote_agents}, kSmall},
    Route{"GET", "/v1/secrets", Source::Cluster, kViewer, kListing,
          FromView{secret_list, Topic::Config}},
    Route{"POST", "/v1/secrets", Source::Change, kOperator, "", FromAgent{put_secrets}, kPosted},
    Route{"GET", "/v1/secrets/{name}", Source::Cluster, kViewer, kListing,
          FromView{secret_versions, Topic::Config}},
    Route{"PUT", "/v1/secrets/{name}", Source::Change, kOperator, "", FromAgent{put_secret},
          kValueBytes},
    Route{"DELETE", "/v1/secrets/{name}", Source::Change, kOperator, "", FromAgent{delete_secret}},
    Route{"GET", "/v1/files/{name}", Source::Agent, kViewer, "", FromView{instance_file_list}},
    Route{"GET", "/v1/settings", Source::Agent, kViewer, "", FromAgent{own_settings}},
    Route{"GET", "/v1/leases", Source::Cluster, kViewer, kListing,
          FromView{lease_list, Topic::Leases}},
    Route{"GET", "/v1/leases/{name}", Source::Cluster, kViewer, kListing,
          FromView{one_lease, Topic::Leases}},
    Route{"PUT", "/v1/leases/{name}", Source::Change, kOperator, "", FromAgent{take_lease}, kSmall},
    Route{"DELETE", "/v1/leases/{name}", Source::Change, kOperator, "holder,token",
          FromAgent{release_lease}},
    Route{"GET", "/v1/tokens", Source::Cluster, kAdmin, kListing,
          FromView{token_list, Topic::Tokens}},
    Route{"POST", "/v1/tokens", Source::Change, kAdmin, "", FromAgent{make_token}, kSmall},
    Route{"DELETE", "/v1/tokens/{id}", Source::Change, kAdmin, "", FromAgent{delete_token}},
    Route{"GET", "/v1/users/certificates", Source::Cluster, kAdmin, kListing,
          FromView{user_certificate_list, Topic::UserCertificates}},
    Route{"POST", "/v1/users/certificates", Source::Operation, kAdmin, "", FromAgent{certify_user},
          kSmall},
    Route{"DELETE", "/v1/users/certificates/{serial}", Source::Change, kAdmin, "",
          FromAgent{revoke_certificate}},
    Route{"POST", "/v1/users/{name}/revoke", Source::Change, kAdmin, "", FromAgent{revoke_user},
          kSmall},
    Route{"GET", "/v1/alerts", Source::Cluster, kViewer, "stale,index,wait,filter,state",
          FromView{alert_list, Topic::Alerts}},
    Route{"GET", "/v1/alerts/document", Source::Cluster, kViewer, "stale",
          FromView{get_alerting_config}},
    Route{"PUT", "/v1/alerts/document", Source::Change, kAdmin, "", FromAgent{put_alerting_config},
          kAlertingConfigBytesMax},
    Route{"DELETE", "/v1/alerts/document", Source::Change, kAdmin, "",
          FromAgent{delete_alerting_config}},
    Route{"GET", "/v1/alerts/routes", Source::Cluster, kViewer, "stale,label[]",
          FromView{alert_routes}},
    Route{"GET", "/v1/alerts/{id}", Source::Cluster, kViewer, "stale", FromView{one_alert}},
    Route{"POST", "/v1/alerts/{id}/acknowledge", Source::Change, kOperator, "",
          FromAgent{acknowledge_alert}, kSmall},
    Route{"POST", "/v1/receivers/{name}/test", Source::Operation, kAdmin, "",
          FromAgent{test_receiver}, kSmall},
    Route{"GET", "/v1/silences", Source::Cluster, kViewer, kListing,
          FromView{silence_list, Topic::Silences}},
    Route{"POST", "/v1/silences", Source::Change, kOperator, "", FromAgent{make_silence}, kSmall},
    Route{"DELETE", "/v1/silences/{id}", Source::Change, kOperator, "", FromAgent{delete_silence}},
    Route{"GET", "/v1/masters", Source::Cluster, kViewer, kListing,
          FromView{master_list, Topic::Masters}},
    Route{"POST", "/v1/masters", Source::Operation, kAdmin, "", FromAgent{add_master}, kSmall},
    Route{"POST", "/v1/masters/transfer", Source::Operation, kAdmin, "",
          FromAgent{transfer_coordination}, kSmall},
    Route{"POST", "/v1/masters/keep", Source::Change, kAdmin, "", FromAgent{keep_masters}, kSmall},
    Route{"DELETE", "/v1/masters/{name}", Source::Operation, kAdmin, "", FromAgent{remove_master}},
    Route{"POST", "/v1/join", Source::Operation, std::nullopt, "", FromAgent{join_node}, kSmall},
    Route{"GET", "/v1/ca", Source::Cluster, std::nullopt, "stale", FromView{authority_bundle}},
    Route{"POST", "/v1/ca/rotate", Source::Operation, kAdmin, "", FromAgent{rotate_ca}, kSmall},
    Route{"GET", "/v1/keyring", Source::Cluster, kViewer, kListing,
          FromView{gossip_key_list, Topic::GossipKeys}},
    Route{"POST", "/v1/keyring/rotate", Source::Operation, kAdmin, "", FromAgent{rotate_gossip_key},
          kSmall},
    Route{"GET", "/v1/rotations", Source::Cluster, kViewer, "", FromView{rotation_list}},
    Route{"GET", "/v1/snapshot", Source::Operation, kAdmin, "", FromAgent{save_snapshot}},
    Route{"GET", "/alertmanager/metrics", Source::Agent, kViewer, "", FromView{am_metrics}},
    Route{"GET", "/alertmanager/api/v2/status", Source::Cluster, kViewer, "", FromView{am_status}},
    Route{"GET", "/alertmanager/api/v2/receivers", Source::Cluster, kViewer, "",
          FromView{am_receivers}},
    Route{"GET", "/alertmanager/api/v2/alerts", Source::Cluster, kViewer, kAmFilters,
          FromView{am_alerts}},
    Route{"POST", "/alertmanager/api/v2/alerts", Source::Change, kOperator, "",
          FromAgent{am_post_alerts}, kPosted},
    Route{"GET", "/alertmanager/api/v2/alerts/groups", Source::Cluster, kViewer, kAmFilters,
          FromView{am_groups}},
    Route{"GET", "/alertmanager/api/v2/silences", Source::Cluster, kViewer, "filter",
          FromView{am_silences}},
    Route{"POST", "/alertmanager/api/v2/silences", Source::Change, kOperator, "",
          FromAgent{am_post_silence}, kSmall},
    Route{"GET", "/alertmanager/api/v2/silence/{id}", Source::Cluster, kViewer, "",
          FromView{am_silence}},
    Route{"DELETE", "/alertmanager/api/v2/silence/{id}", Source::Change, kOperator, "",
          FromAgent{delete_silence}},
};

// It is answered from where it says, and what waits says for what. (That somebody answers at all is
// a unit test: GCC's sanitizer takes no function's address for a constant.)
constexpr bool complete(const Route& route) {
  const bool waits = blocks(route) || route.source == Source::Stream;
  if (const auto* view = std::get_if<FromView>(&route.answer)) {
    const bool reads = route.source == Source::Agent || route.source == Source::Cluster || waits;
    return reads && view->waits_for.has_value() == waits;
  }
  return route.source != Source::Cluster && !blocks(route);
}
static_assert(std::all_of(kRoutes.begin(), kRoutes.end(), complete));

// What stands in `path` for the braces of `pattern`; nothing when it does not fit. A pattern
// without braces gives an empty text.
std::optional<std::string_view> fit(std::string_view pattern, std::string_view path) {
  const std::size_t open = pattern.find('{');
  if (open == std::string_view::npos) {
    return pattern == path ? std::optional<std::string_view>("") : std::nullopt;
  }
  const std::size_t close = pattern.find('}');
  const std::string_view before = pattern.substr(0, open);
  const std::string_view after = pattern.substr(close + 1);
  if (path.size() <= before.size() + after.size() || !path.starts_with(before) ||
      !path.ends_with(after)) {
    return std::nullopt;
  }
  const std::string_view middle =
      path.substr(before.size(), path.size() - before.size() - after.size());
  const bool whole_rest = pattern.substr(0, close).ends_with("...");
  if (!whole_rest && middle.find('/') != std::string_view::npos) return std::nullopt;
  return middle;
}

}  // namespace

std::span<const Route> routes() { return kRoutes; }

RouteMatch find_route(std::string_view method, std::string_view path) {
  const std::string_view wanted = method == "HEAD" ? "GET" : method;
  for (const Route& route : kRoutes) {
    if (route.method != wanted) continue;
    const auto name = fit(route.path, path);
    if (!name) continue;
    auto decoded = percent_decoded(*name);
    if (!decoded) return {&route, std::string(*name), true};
    return {&route, std::move(*decoded), false};
  }
  return {};
}

bool is_exec(std::string_view path) { return fit(kExecPath, path) || fit(kExecIoPath, path); }

std::string node_asked(std::string_view path) {
  if (!path.starts_with("/v1/nodes/")) return "";
  RouteMatch match = find_route(is_exec(path) ? "POST" : "GET", path);
  return match.route != nullptr && match.route->source == Source::Node ? std::move(match.name) : "";
}

std::string check_pinged(std::string_view method, std::string_view path) {
  if (!path.starts_with("/v1/checks/")) return "";
  RouteMatch match = find_route(method, path);
  return match.route != nullptr && match.route->path == kPingPath ? std::move(match.name) : "";
}

Source source_of(const Route& route, const Query& query) {
  return listed(route.query, "service") && query.has("service") ? Source::Agent : route.source;
}

std::string allowed_methods(std::string_view path) {
  std::string allowed;
  for (const Route& route : kRoutes) {
    if (!fit(route.path, path) || allowed.find(route.method) != std::string::npos) continue;
    allowed += allowed.empty() ? "" : ", ";
    allowed += route.method;
    if (route.method == "GET") allowed += ", HEAD";
  }
  return allowed;
}

}  // namespace muster::agent
