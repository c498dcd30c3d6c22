// Random workload specs that `muster apply` accepts.
#include "tests/property/random_commands.h"
#include "workloads/spec/workload_check.h"

namespace muster::property {

bool RandomCommands::wants(std::size_t feature) {
  return ((features_ >> feature) & 1U) != 0 && rng_.chance(60);
}

void RandomCommands::add_kind(WorkloadSpec& spec) {
  if (wants(0)) spec.on_every_node = true;
  if (wants(1) && wants(2)) {
    spec.job = JobSpec{.schedule = rng_.chance(60) ? "* * * * *" : "",
                       .overlap = static_cast<Overlap>(below(3)),
                       .timeout = std::chrono::seconds(60 * below(2)),
                       .retries = below(3)};
    spec.restart.when = RestartWhen::Never;
    spec.exclusive = !spec.on_every_node && spec.job->overlap != Overlap::Allow && rng_.chance(30);
    return;
  }
  if (wants(3) && wants(4)) spec.restart.when = static_cast<RestartWhen>(1 + below(2));
  if (wants(5)) spec.restart.attempts = 1;
  if (spec.on_every_node) return;
  if (spec.restart.attempts != 0) spec.restart.moves = below(3);
  if (wants(6) && wants(7))
    spec.floating_address = {"10.1.0." + std::to_string(1 + below(3)) + "/24", "eth0"};
  if (wants(8) && wants(9)) {
    spec.exclusive = true;
  } else if (wants(10)) {
    spec.group.emplace().standbys = 1 + below(2);
    spec.replicas = spec.group->standbys + 1;
    if (rng_.chance(40)) spec.group->prefer = node();
    spec.group->failback = !spec.group->prefer.empty() && rng_.chance(50);
  } else if (wants(11) && wants(12)) {
    spec.scale = ScaleSpec{1, 4, {{{}, 50 * kMillion}}};
    spec.resources.cpu_millis = 100;
  } else {
    spec.replicas = below(5);
  }
}

void RandomCommands::add_placement_rules(WorkloadSpec& spec) {
  if (wants(13)) spec.constraints.push_back({"kind", true, "w"});
  if (wants(14) && wants(15)) spec.constraints.push_back({"node", rng_.chance(50), node()});
  if (wants(16)) spec.resources.cpu_millis = 500 * (1 + below(3));
  if (wants(17)) spec.priority = below(3);
  if (wants(18) && wants(19)) spec.anti_affinity = {workload()};
  if (wants(20) && wants(21)) spec.affinity = {{"workload", true, workload()}};
  if (wants(22) && wants(23)) spec.after = {workload()};
  if (wants(24) && wants(25)) spec.host_volumes = {"data"};
  if (rng_.chance(30)) spec.data = static_cast<DataKind>(below(3));
  if (wants(26)) spec.tolerations = {{"gpu"}};
  if (wants(27) && !spec.on_every_node) spec.strategy = Strategy::Binpack;
  if (wants(28) && !spec.on_every_node) spec.on_return = static_cast<OnReturn>(below(4));
}

void RandomCommands::add_update_rules(WorkloadSpec& spec) {
  if (spec.job || !wants(29)) return;
  UpdateSpec& update = spec.update.emplace();
  update.min_ready = std::chrono::seconds(below(3));
  update.deadline = std::chrono::seconds(rng_.chance(50) ? 60 : 600);
  if (rng_.chance(60)) update.on_failure = static_cast<OnFailure>(below(2));
  if (spec.exclusive) return;
  update.canary = below(3);
  if (update.canary != 0 && rng_.chance(25)) update.promote = Promotion::Manual;
  if (rng_.chance(30)) update.max_unavailable = Portion{1 + below(2), false};
  if (rng_.chance(20)) update.make_room = false;
  if (rng_.chance(10)) update.gates = {{{MeasureKind::Metric, "errors", "/metrics", 9100}, {}, 1}};
}

void RandomCommands::add_service_and_files(WorkloadSpec& spec) {
  if (wants(30)) {
    spec.auto_port = rng_.chance(50);
    spec.port = spec.auto_port ? 0 : static_cast<std::uint16_t>(80 + below(2));
    if (rng_.chance(60)) {
      ServiceSpec& service = spec.service.emplace();
      if (rng_.chance(60)) service.name = "svc" + std::to_string(below(4));
      service.address = rng_.chance(80);
      if (rng_.chance(30)) service.routes = {{"h" + std::to_string(below(2)) + ".example", "/"}};
      if (!service.routes.empty() && wants(40)) service.routes[0].options.certificate = secret();
    }
  }
  if (wants(31)) spec.files["a"] = {FileSource::Config, config_set() + "/f0"};
  if (wants(32) && wants(33)) spec.files["b"] = {FileSource::Template, config_set() + "/f1"};
  if (wants(34) && wants(35)) spec.files["c"] = {FileSource::Secret, secret()};
  if (wants(36) && wants(37)) spec.secret_env["PASSWORD"] = secret();
  if (wants(41) && wants(42)) spec.template_env["URL"] = "db://{{secret " + secret() + "}}";
  if (!spec.files.empty() && rng_.chance(40)) spec.on_file_change = {Reaction::Signal, "SIGHUP"};
  if (wants(38) && wants(39)) {
    spec.driver = "podman";
    spec.image = "registry.example/app:" + std::to_string(below(2));
    spec.prefetch = true;
  }
}

WorkloadSpec RandomCommands::spec_named(const std::string& name) {
  WorkloadSpec plain;
  plain.name = name;
  plain.command = {"/bin/v" + std::to_string(below(4))};
  for (int attempt = 0; attempt < 20; ++attempt) {  // some features exclude each other
    WorkloadSpec spec = plain;
    add_kind(spec);
    add_placement_rules(spec);
    add_update_rules(spec);
    add_service_and_files(spec);
    if (workloads::problems(spec).empty()) return spec;
  }
  return plain;
}

}  // namespace muster::property
