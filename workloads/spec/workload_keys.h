// Lists the YAML keys of a workload, and maps each key to a member of the spec.
//
// Pure. Each key has one row. workloads/spec/yaml_workload.cpp uses the rows for reading, and
// workloads/spec/workload_json.cpp uses them for writing, with a const spec. `keys` has a function
// for each kind of value. The code does not compile if the reader or the writer lacks the function
// for a row, or if a member is not named here.
#pragma once

#include "base/model/workload.h"

namespace muster::workloads {

template <class Part, class Keys>
void route_option_keys(Part& part, Keys& keys) {
  auto& [redirect_to_https, rewrite, request_headers, response_headers, timeout, allow, port,
         protocol, certificate] = part;
  keys.flag("redirectToHttps", redirect_to_https);
  keys.text("rewrite", rewrite);
  keys.headers("requestHeaders", request_headers);
  keys.headers("responseHeaders", response_headers);
  keys.optional_duration("timeout", timeout);
  keys.networks("allow", allow);
  keys.word("port", port);
  keys.choice("protocol", protocol, RouteProtocol::Http2);
  keys.secret("certificate", certificate);
}

template <class Part, class Keys>
void service_keys(Part& part, Keys& keys) {
  auto& [name, weight, balance, address, port, routes, protocol, slow_start, drain, sticky, tls,
         listen, publish_not_ready, ports, tags, outlier_threshold, loss_threshold] = part;
  keys.text("name", name);
  keys.weight("weight", weight);
  keys.choice("balance", balance, Balance::IpHash);
  keys.automatic("address", address);
  keys.port("port", port);
  keys.routes("routes", routes);
  keys.choice("protocol", protocol, HttpVersion::Http2);
  keys.optional_duration("slowStart", slow_start);
  keys.duration("drain", drain);
  keys.choice("sticky", sticky, Sticky::Cookie);
  keys.part("tls", tls, [](auto& inner, auto& in) {
    auto& [server_name, ca, verify] = inner;
    in.word("serverName", server_name);
    in.text("ca", ca);
    in.explicit_flag("verify", verify);
  });
  keys.port("listen", listen);
  keys.flag("publishNotReadyAddresses", publish_not_ready);
  keys.port_numbers("ports", ports);
  keys.texts("tags", tags);
  keys.threshold("outlierThreshold", outlier_threshold);
  keys.threshold("lossThreshold", loss_threshold);
}

template <class Part, class Keys>
void update_keys(Part& part, Keys& keys) {
  auto& [canary, promote, max_surge, max_unavailable, min_ready, deadline, on_failure, gates,
         make_room, error_threshold] = part;
  keys.number("canary", canary);
  keys.choice("promote", promote, Promotion::Manual);
  keys.portion("maxSurge", max_surge);
  keys.portion("maxUnavailable", max_unavailable);
  keys.duration("minReady", min_ready);
  keys.duration("deadline", deadline);
  keys.choice("onFailure", on_failure, OnFailure::Pause);
  keys.gates("gates", gates);
  keys.explicit_flag("makeRoom", make_room);
  keys.threshold("errorThreshold", error_threshold);
}

template <class Part, class Keys>
void scale_keys(Part& part, Keys& keys) {
  auto& [min, max, metrics] = part;
  keys.number("min", min);
  keys.number("max", max);
  keys.targets("metrics", metrics);
}

template <class Part, class Keys>
void job_keys(Part& part, Keys& keys) {
  auto& [schedule, time_zone, overlap, starting_deadline, timeout, retries, parallel] = part;
  keys.text("schedule", schedule);
  keys.zone("timeZone", time_zone);
  keys.choice("overlap", overlap, Overlap::Replace);
  keys.optional_duration("startingDeadline", starting_deadline);
  keys.optional_duration("timeout", timeout);
  keys.number("retries", retries);
  keys.portion("parallel", parallel);
}

template <class Part, class Keys>
void group_keys(Part& part, Keys& keys) {
  auto& [standbys, promote, demote, check, timeout, prefer, failback] = part;
  keys.count("standbys", standbys);
  keys.optional_command("promote", promote);
  keys.optional_command("demote", demote);
  keys.optional_command("check", check);
  keys.duration("timeout", timeout);
  keys.text("prefer", prefer);
  keys.flag("failback", failback);
}

template <class Spec, class Keys>
void workload_keys(Spec& spec, Keys& keys) {
  auto& [name, replicas, on_every_node, driver, command, env, user, working_dir, port, resources,
         labels, constraints, restart, startup, liveness, readiness, stop_grace, limits, post_start,
         pre_stop, unit, dynamic_user, delegate, image, ports, volumes, prefetch, exclusive, lease,
         floating_address, group, on_return, priority, strategy, affinity, anti_affinity,
         host_volumes, after, service, auto_port, external, uses, files, secret_env, on_file_change,
         update, scale, job, tolerations, max_pause, never_pauses, more_addresses, without_quorum,
         on_acquire, on_release, artifacts, image_pull_secret, named_ports, validate_files,
         stop_signal, kill_mode, template_env, public_name, await_release, data] = spec;
  keys.name("name", name);
  keys.replica_count(replicas, on_every_node);
  keys.text("driver", driver);
  keys.text("unit", unit);
  keys.text("image", image);
  keys.text("imagePullSecret", image_pull_secret);
  keys.artifacts("artifacts", artifacts);
  keys.optional_command("command", command);
  keys.optional_command("postStart", post_start);
  keys.optional_command("preStop", pre_stop);
  keys.variables("env", env, secret_env, template_env);
  keys.files("files", files);
  keys.reaction("onFileChange", on_file_change);
  keys.optional_command("validateFiles", validate_files);
  keys.text("user", user);
  keys.flag("dynamicUser", dynamic_user);
  keys.flag("delegate", delegate);
  keys.text("workingDir", working_dir);
  keys.own_ports("port", port, auto_port, named_ports);
  keys.texts("ports", ports);
  keys.texts("volumes", volumes);
  keys.flag("prefetch", prefetch);
  keys.resources("resources", resources);
  keys.limits("limits", limits);
  keys.labels("labels", labels);
  keys.text("publicName", public_name);
  keys.constraints("constraints", constraints);
  keys.restart("restart", restart);
  keys.fatal_probe("startup", startup);
  keys.fatal_probe("liveness", liveness);
  keys.probe("readiness", readiness);
  keys.duration("stopGracePeriod", stop_grace);
  keys.signal("stopSignal", stop_signal);
  keys.choice("killMode", kill_mode, KillMode::Mixed);
  keys.flag("exclusive", exclusive);
  keys.optional_duration("lease", lease);
  keys.pause("maxPause", max_pause, never_pauses);
  keys.floating("floatingAddress", floating_address, more_addresses);
  keys.choice("withoutQuorum", without_quorum, WithoutQuorum::Takeover);
  keys.optional_command("onAcquire", on_acquire);
  keys.optional_command("onRelease", on_release);
  keys.flag("awaitRelease", await_release);
  keys.part("group", group, [](auto& part, auto& in) { group_keys(part, in); });
  keys.choice("onReturn", on_return, OnReturn::LongestRunning);
  keys.optional_number("priority", priority);
  keys.choice("strategy", strategy, Strategy::Binpack);
  keys.optional_constraints("affinity", affinity);
  keys.texts("antiAffinity", anti_affinity);
  keys.texts("hostVolumes", host_volumes);
  keys.choice("data", data, DataKind::Shared);
  keys.texts("after", after);
  keys.part("service", service, [](auto& part, auto& in) { service_keys(part, in); });
  keys.addresses("external", external);
  keys.texts("uses", uses);
  keys.part("update", update, [](auto& part, auto& in) { update_keys(part, in); });
  keys.part("scale", scale, [](auto& part, auto& in) { scale_keys(part, in); });
  keys.part("job", job, [](auto& part, auto& in) { job_keys(part, in); });
  keys.tolerations("tolerations", tolerations);
}

template <class Part, class Keys>
void resource_keys(Part& part, Keys& keys) {
  auto& [cpu_millis, memory_bytes] = part;
  keys.cpu("cpu", cpu_millis);
  keys.size("memory", memory_bytes);
}

template <class Part, class Keys>
void limit_keys(Part& part, Keys& keys) {
  auto& [cpu_millis, memory_bytes, pids] = part;
  keys.cpu("cpu", cpu_millis);
  keys.size("memory", memory_bytes);
  keys.optional_count("pids", pids);
}

template <class Part, class Keys>
void restart_keys(Part& part, Keys& keys) {
  auto& [when, initial, cap, attempts, interval, moves, immediate, elsewhere] = part;
  keys.policy("policy", when);
  keys.duration("initialDelay", initial);
  keys.duration("maxDelay", cap);
  keys.optional_count("attempts", attempts);
  keys.optional_duration("interval", interval);
  keys.optional_count("moves", moves);
  keys.immediate("immediate", immediate, initial);
  keys.flag("elsewhere", elsewhere);
}

// `reschedule` is another way to write restart.attempts, restart.interval and restart.moves. It is
// only read, never written.
template <class Keys>
void reschedule_keys(RestartSpec& part, Keys& keys) {
  keys.optional_count("after", part.attempts);
  keys.optional_duration("within", part.interval);
  keys.optional_count("max", part.moves);
}

// The extra keys of startup and liveness probes, whose failure kills the instance.
template <class Probe, class Keys>
void fatal_probe_keys(Probe& probe, Keys& keys) {
  keys.grace("terminationGracePeriodSeconds", probe.termination_grace);
}

}  // namespace muster::workloads
