#include "agent/runtime/workloads/asio_workloads.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <system_error>
#include <tuple>
#include <utility>
#include <vector>

#include <asio/post.hpp>

#include "agent/net/posix_clock.h"
#include "base/problem.h"
#include "configuration/composed_files.h"
#include "workloads/artifacts/openssl_download.h"
#include "workloads/fencing/posix_guard_table.h"
#include "workloads/spec/escaping_work.h"

namespace muster::agent {
namespace {

constexpr std::size_t kHooksMax = 1024;  // at once; one per instance that is being stopped

}  // namespace

AsioWorkloads::AsioWorkloads(asio::io_context& io, const WorkloadContext& context,
                             Happened happened, ServeNames serve_names)
    : io_(io),
      happened_([this, happened = std::move(happened)](const Event& event) {
        escapes_.follow(event);
        happened(event);
      }),
      escapes_(io, happened_),
      gate_(context.gate),
      prober_(io, CurlTransfers::kTransfersMax, opener_for(context)),
      exec_prober_(context),
      hooks_(context, kHooksMax),
      artifacts_(io, context, happened_),
      processes_(io, context, happened_),
      units_(io, context, processes_, happened_),
      containers_(io, context, processes_, happened_, std::move(serve_names)),
      fencers_(io, context, happened_),
      addresses_(io, happened_),
      links_(io, happened_),
      volumes_(io, context.volumes, context.missing_volumes, happened_),
      preflights_(io, context, artifacts_, containers_.images(), volumes_, happened_),
      container_hooks_(io, containers_.podman(), kHooksMax) {
  containers_.images().on_outcome([this](const std::string& image, bool is_here) {
    asio::post(io_, [this, event = Downloaded{download_key(image), is_here}] { happened_(event); });
  });
  containers_.before_each_start([this](InstanceId instance, const workloads::Process& process) {
    fencers_.guard_process(instance, process);
    return fencers_.lease_ends(instance);
  });
}

InstanceDriver* AsioWorkloads::driver_of(const WorkloadSpec& spec) const {
  const auto found = drivers_.find(spec.driver);
  return found == drivers_.end() ? nullptr : found->second;
}

void AsioWorkloads::prefetch_artifacts() {
  if (gate_->allows({NodeAction::Kind::Run, "nobody"}))
    artifacts_.prefetch(downloads_.prefetches, downloads_.secrets, control_now());
}

void AsioWorkloads::act(SetDownloads& effect) {
  downloads_ = std::move(effect);
  containers_.images().set_secrets(downloads_.secrets);
  prefetch_artifacts();
}

void AsioWorkloads::act(WatchUnits& effect) {
  for (rpc::ExclusiveUnit& one : effect.units) {
    if (!gate_->allows({NodeAction::Kind::Run, "", one.unit})) one.unmanaged = true;
  }
  units_.watch_others(effect);
}

void AsioWorkloads::refuse(InstanceId instance, std::uint64_t attempt, Error why) {
  asio::post(io_, [this, event = ProcessNotStarted{instance, attempt, std::move(why)}] {
    happened_(event);
  });
}

void AsioWorkloads::act(StartProcess& effect) {
  if (const Status allowed = gate_->allows(start_action_of(effect.spec)); !allowed)
    return refuse(effect.instance, effect.attempt, allowed.error());
  if (effect.spec.artifacts.empty()) return start_with_artifacts(std::move(effect));
  fetch_and_start(std::move(effect));
}

void AsioWorkloads::fetch_and_start(StartProcess effect) {
  const Artifacts artifacts = effect.spec.artifacts;
  const InstanceId id = effect.instance;
  const auto waits = [this, id, attempt = effect.attempt] {
    return fetching_.contains(id) && fetching_.at(id) == attempt;
  };
  fetching_[id] = effect.attempt;
  artifacts_.hold(id, artifacts);
  artifacts_.need(
      artifacts, downloads_.secrets,
      [this, waits, order = std::move(effect)](const Status& got) {
        if (!waits()) return;
        fetching_.erase(order.instance);
        got ? start_with_artifacts(order) : refuse(order.instance, order.attempt, got.error());
      },
      [this, waits, id, url = workloads::shown_url(artifacts.front())] {
        if (waits()) happened_(ProcessChanged{id, 0, 0, Progress::Starting, 0, "downloads " + url});
      });
}

void AsioWorkloads::start_after_keeper(StartProcess effect) {
  if (effect.not_after == kNever) return start(effect);
  fencers_.after_keeper_start([this, order = std::move(effect)]() mutable { start(order); });
}

void AsioWorkloads::finish_downloads(const StartProcess& effect) {
  const auto answer = [this, id = effect.instance, attempt = effect.attempt](const auto& got) {
    if (!fetching_.contains(id) || fetching_.at(id) != attempt) return;
    fetching_.erase(id);
    if (!got) return refuse(id, attempt, got.error());
    asio::post(io_, [this, id, attempt] { happened_(ProcessNotStarted{id, attempt, {}, true}); });
  };
  fetching_[effect.instance] = effect.attempt;
  if (effect.spec.image.empty()) return answer(Status());
  containers_.images().need_build(effect.spec.image, effect.spec.image_pull_secret,
                                  effect.image_builds, answer);
}

void AsioWorkloads::start_with_artifacts(StartProcess effect) {
  if (effect.only_downloads) return finish_downloads(effect);
  if (!workloads::needs_fencing(effect.spec)) return start_after_keeper(std::move(effect));
  StartProcess located = effect;
  artifacts_.add_directory(located.spec, located.env);
  escapes_.admit(located, [this, effect](const Status& admitted) {
    admitted ? start_after_keeper(effect)
             : refuse(effect.instance, effect.attempt, admitted.error());
  });
}

void AsioWorkloads::start(StartProcess& effect) {
  const std::string* missing = add_volumes(volumes_.offered(), effect.spec, effect.env);
  artifacts_.add_directory(effect.spec, effect.env);
  // Drivers keep the variables in spec.env confidential, so add the names of the secret ones.
  for (const auto& [variable, value] : effect.env) {
    if (is_secret_variable(effect.spec, variable)) effect.spec.env.emplace(variable, "");
  }
  for (const char* variable : {configuration::kFilesVariable, kArtifactsVariable}) {
    const auto path = effect.env.find(variable);
    // With z, podman labels the directory for containers where SELinux is enforced.
    if (path != effect.env.end() && effect.spec.driver == "podman")
      effect.spec.volumes.push_back(path->second + ":" + path->second + ":ro,z");
  }
  InstanceDriver* driver = driver_of(effect.spec);
  if (driver != nullptr && missing == nullptr) {
    const auto permitted = gate_->instance(effect);
    return permitted ? driver->start(*permitted)
                     : refuse(effect.instance, effect.attempt, permitted.error());
  }
  Error error{Code::InvalidArgument,
              missing != nullptr ? "this node does not have the volume " + *missing + " any more"
                                 : "this agent has no driver " + in_quotes(effect.spec.driver)};
  refuse(effect.instance, effect.attempt, std::move(error));
}

void AsioWorkloads::act(SignalProcess& effect) {
  if (const auto waiting = fetching_.extract(effect.instance))
    return refuse(effect.instance, waiting.mapped(), {Code::Internal, "it was asked to stop"});
  if (effect.signal == Signal::Kill) fencers_.before_kill(effect.instance);
  if (InstanceDriver* driver = driver_of(effect.spec)) {
    driver->signal(effect);
    if (effect.signal == Signal::Kill && effect.pid != 0) processes_.confirm_kill(effect);
    if (driver != &units_ || effect.signal != Signal::Kill) return;
    if (fencers_.lease_ends(effect.instance) <= control_now()) units_.kill(effect);
    return;
  }
  asio::post(io_, [this, event = ProcessExited{effect.instance, effect.pid, true, {}}] {
    happened_(event);
  });
}

void AsioWorkloads::act(WatchProcess& effect) {
  if (!effect.spec.artifacts.empty()) artifacts_.adopt(effect.instance, effect.spec.artifacts);
  if (InstanceDriver* driver = driver_of(effect.spec)) driver->watch(effect);
}

AsioWorkloads::EndProgram AsioWorkloads::run_for_instance(
    const Result<Permitted<RunProbe>>& permitted, PosixExecProber& host,
    AsioContainerCommands& inside, const PosixExecProber::Done& done,
    const PosixExecProber::BeforeStart& before) {
  if (!permitted) {
    done(health::CheckResult::NotMade, permitted.error().text);
    return [] {};
  }
  const RunProbe& order = permitted->order();
  if (order.spec.driver != "podman") {
    return [&host, id = host.run_probe(*permitted, done, before)] { host.cancel(id); };
  }
  const std::string container = containers_.name_of(order.instance, order.spec.name);
  const std::string group = containers_.group_of(order.instance);
  return [&inside, id = inside.run(container, group, *permitted, done)] { inside.cancel(id); };
}

// A probe is not run again while its last run hangs, because the runs would only pile up. One run a
// minute is still allowed, in case it passes.
bool AsioWorkloads::still_hangs(const RunProbe& order) {
  constexpr Duration kOverdueAfter = std::chrono::seconds(2);
  constexpr Duration kRunsAgainAfter = std::chrono::minutes(1);
  const Instant now = control_now();
  Instant& due =
      running_probes_.try_emplace({order.instance, order.role}, RunningProbe{now + order.timeout})
          .first->second.due;
  if (now >= due + kRunsAgainAfter) due = now + order.timeout;
  return now >= due + kOverdueAfter;
}

void AsioWorkloads::run_exec_probe(RunProbe effect) {
  const ProbeEnded asked{effect.instance, effect.role, effect.id, {}, {}};
  if (still_hangs(effect)) {
    return asio::post(io_, [this, asked, program = effect.probe.command.front()] {
      ProbeEnded event = asked;
      event.result = health::CheckResult::Failed;
      event.text = program + ": an earlier run hangs, and cannot be killed";
      event.is_too_slow = true;
      happened_(event);
    });
  }
  add_volumes(volumes_.offered(), effect.spec, effect.env);
  artifacts_.add_directory(effect.spec, effect.env);
  if (!effect.spec.artifacts.empty())
    configuration::set_artifacts_directory(effect.env.at(kArtifactsVariable), effect.probe.command);
  // A prober keeps the callback until the program has exited, also when it was killed.
  std::shared_ptr<void> runs;
  const std::pair key{asked.instance, asked.role};
  std::shared_ptr<asio::steady_timer> gone;
  if (is_check(effect.spec, effect.role)) {
    gone = std::make_shared<asio::steady_timer>(io_);
    runs = std::shared_ptr<void>(nullptr, [this, gone, key](void* /*nothing*/) {
      asio::post(io_, [this, gone, key] {
        gone->cancel();
        const auto check = running_probes_.find(key);
        if (check != running_probes_.end() && check->second.gone == gone)
          running_probes_.erase(check);
      });
    });
  }
  const auto report = [this, asked, runs](health::CheckResult result, const std::string& text) {
    ProbeEnded event = asked;
    event.result = result;
    event.text = (result == health::CheckResult::NotMade ? "not asked: " : "") + text;
    asio::post(io_, [this, event = std::move(event)] {
      running_probes_.erase({event.instance, event.role});
      happened_(event);
    });
  };
  EndProgram end =
      run_for_instance(gate_->program(std::move(effect)), exec_prober_, container_probes_, report);
  if (!gone) return;
  running_probes_.at(key).end = std::move(end);
  running_probes_.at(key).gone = std::move(gone);
}

void AsioWorkloads::act(RunProbe& effect) {
  if (effect.probe.kind == ProbeKind::Exec) return run_exec_probe(std::move(effect));
  const ProbeEnded asked{effect.instance, effect.role, effect.id, {}, {}};
  health::ProbeOrder order{effect.probe};
  order.probe.timeout = effect.timeout;
  for (const auto& [variable, secret] : effect.spec.secret_env) {
    if (const auto value = effect.env.find(variable); value != effect.env.end())
      order.secrets[secret] = value->second;
  }
  const auto answer = [this, asked,
                       probe = std::move(effect.probe)](const health::ProbeResult& result) {
    ProbeEnded event = asked;
    std::tie(event.result, event.text) = health::for_workload(probe, result);
    event.certificate_ends = result.certificate_ends();
    event.body = result.body;
    event.is_too_slow = result.is_too_slow;
    happened_(event);
  };
  const auto permitted = gate_->probe(std::move(order), effect.spec);
  if (permitted) return prober_.run(*permitted, answer);
  asio::post(io_, [answer, why = permitted.error().text] { answer(health::not_run(why)); });
}

void AsioWorkloads::act(RunHook& effect) {
  if (effect.hook != Hook::Promote && effect.hook != Hook::Acquire)
    return end_check_and_run_hook(std::move(effect));
  fencers_.after_keeper_start([this, hook = std::move(effect)] { end_check_and_run_hook(hook); });
}

void AsioWorkloads::end_check_and_run_hook(RunHook effect) {
  // A killed check that has not exited by then hangs in the kernel, and runs no further code.
  constexpr Duration kCheckEndsWithin = std::chrono::milliseconds(200);
  const auto found = running_probes_.find({effect.instance, health::ProbeRole::Readiness});
  if (found == running_probes_.end() || !found->second.gone) return run_hook(std::move(effect));
  RunningProbe& check = found->second;
  if (const EndProgram end = std::exchange(check.end, nullptr)) {
    end();
    check.gone->expires_after(kCheckEndsWithin);
  }
  const std::pair key{effect.instance, effect.id};
  running_hooks_[key] = [] {};  // EndHook removes this
  check.gone->async_wait([this, key, hook = std::move(effect)](const asio::error_code& /*why*/) {
    if (running_hooks_.contains(key)) run_hook(hook);
  });
}

void AsioWorkloads::run_hook(RunHook effect) {
  artifacts_.add_directory(effect.spec, effect.env);
  RunProbe order;
  order.instance = effect.instance;
  order.timeout = effect.timeout;
  order.probe.kind = ProbeKind::Exec;
  order.probe.timeout = effect.timeout;
  order.probe.command = command_of(effect.spec, effect.hook);
  order.spec = std::move(effect.spec);
  order.env = std::move(effect.env);
  add_volumes(volumes_.offered(), order.spec, order.env);
  order.unconfined = true;
  order.offline = effect.hook == Hook::LateRelease || effect.hook == Hook::LateDemote;
  const bool for_address = effect.hook == Hook::Acquire || effect.hook == Hook::Release;
  order.on_node = effect.hook != Hook::PostStart && effect.hook != Hook::PreStop;
  if (order.spec.driver == "podman" && !runs_in_container(order.spec, effect.hook)) {
    order.spec.driver = "process";
    order.spec.user.clear();
    order.spec.working_dir.clear();
  }
  const std::pair key{effect.instance, effect.id};
  const bool promotes = effect.hook == Hook::Promote && order.spec.driver != "podman";
  if (promotes) order.env[workloads::kPromotingVariable] = std::to_string(order.instance);
  // A hook in a container is killed with the container, and has no control group of its own.
  const auto group = std::make_shared<std::string>();
  const auto guard = [&](const std::string& name) {
    if (order.offline) return;  // this hook may outlast the lease
    *group = name;
    if (for_address) return fencers_.guard_address_hook(order.instance, name);
    fencers_.guard_hook(order.instance, name, promotes);
  };
  const auto report = [this, key, group](health::CheckResult result, std::string text) {
    const bool passed = result == health::CheckResult::Passed;
    asio::post(
        io_, [this, key, group, event = HookEnded{key.first, key.second, passed, std::move(text)}] {
          if (!group->empty()) fencers_.unguard_hook(key.first, *group);
          running_hooks_.erase(key);
          happened_(event);
        });
  };
  running_hooks_[key] =
      run_for_instance(gate_->hook(order, effect.hook), hooks_, container_hooks_, report, guard);
}

void AsioWorkloads::act(EndHook& effect) {
  // The hook's start may still wait for the lease keeper, so queue this behind it.
  fencers_.after_keeper_start([this, key = std::pair{effect.instance, effect.id}] {
    const auto found = running_hooks_.find(key);
    if (found == running_hooks_.end()) return;
    found->second();
    running_hooks_.erase(found);
  });
}

Result<AsioWorkloads::ExecProgram> AsioWorkloads::prepare_exec(
    InstanceId instance, WorkloadSpec spec, std::map<std::string, std::string> env,
    std::vector<std::string> command, bool terminal, Duration timeout) {
  RunProbe order;
  order.instance = instance;
  order.timeout = timeout;
  const auto permitted = [&](std::function<void()> clean_up) {
    return gate_->program(std::move(order)).map([&](Permitted<RunProbe> program) {
      return ExecProgram{std::move(program), std::move(clean_up)};
    });
  };
  if (spec.driver != "podman") {
    add_volumes(volumes_.offered(), spec, env);
    artifacts_.add_directory(spec, env);
    order.probe.command = std::move(command);
    order.spec = std::move(spec);
    order.env = std::move(env);
    return permitted({});
  }
  // Use podman's own client, which can pass a terminal through the podman service.
  const std::string container = containers_.name_of(instance, spec.name);
  const std::string mark = AsioContainerCommands::new_mark(container);
  order.probe.command = {"podman",         "--url=unix://" + containers_.podman().socket(),
                         "exec",           "--interactive",
                         "--detach-keys=", "--env=" + std::string(kExecMarkVariable) + "=" + mark};
  std::vector<std::string>& arguments = order.probe.command;
  if (terminal) arguments.insert(arguments.end(), {"--tty", "--env=TERM=" + env["TERM"]});
  arguments.push_back(container);
  arguments.insert(arguments.end(), command.begin(), command.end());
  return permitted([this, group = containers_.group_of(instance), mark] {
    container_hooks_.sweep(group, mark);
  });
}

void AsioWorkloads::look_after(const View& view) {
  std::vector<InstanceId> running;
  for (const auto& [id, instance] : view.instances) {
    const Phase phase = instance.status.phase;
    if (phase != Phase::Done && phase != Phase::Stopped) running.push_back(id);
  }
  processes_.look_after(running);
  volumes_.look_for_missing();
  prefetch_artifacts();
  if (view.settled) artifacts_.trim(control_now());
  if (containers_.podman().socket().empty()) return;
  detect_podman(view.self);
  if (without_podman_ == 0) containers_.look_after({running.begin(), running.end()}, view.settled);
  if (gate_->allows({NodeAction::Kind::Run}))
    containers_.images().prefetch(view.images, downloads_.prefetches, control_now());
}

// podman counts as installed while its socket exists. A brief restart of its service is ignored.
void AsioWorkloads::detect_podman(const NodeInfo& self) {
  constexpr int kGoneAfter = 2;
  const bool known =
      std::find(self.drivers.begin(), self.drivers.end(), "podman") != self.drivers.end();
  std::error_code error;
  // podman counts only if root workloads are allowed: root in a container is root on the node.
  const bool there = self.takes_root_workloads &&
                     std::filesystem::exists(containers_.podman().socket(), error) &&
                     (known || podman_listens(containers_.podman().socket()));
  without_podman_ = there ? 0 : without_podman_ + 1;
  const bool changed = known ? without_podman_ >= kGoneAfter : there;
  if (changed) happened_(DriverChanged{"podman", there});
}

}  // namespace muster::agent
