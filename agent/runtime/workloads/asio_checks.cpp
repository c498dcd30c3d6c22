#include "agent/runtime/workloads/asio_checks.h"

#include <algorithm>
#include <utility>

#include <asio/executor_work_guard.hpp>
#include <asio/post.hpp>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "base/serving/check_message.h"
#include "health/probes/nagios.h"
#include "health/probes/quoted_answer.h"

namespace muster::agent {
namespace {

using health::ProbeResult;

// CheckRunner starts at most half of these. The rest is room for plugins that survive being killed.
constexpr std::size_t kPluginsMax = 2 * health::CheckRunner::kProgramsAtOnce;
constexpr Duration kActionTimeout = std::chrono::minutes(1);
// a hanging disk must not block an action
constexpr Duration kSaveTimeout = std::chrono::seconds(2);

ProbeResult plugin_result(const Result<workloads::CommandEnd>& end, const ProbeSpec& probe) {
  if (!end) return health::not_run(end.error().text);
  if (!end->in_time || end->exit.signal != 0) return health::failed(text_of(*end, probe));
  return health::read_plugin_result(end->exit.code, end->head);
}

// Applies Consul's rule to a network probe: only HTTP status 429 is a warning. A certificate that
// expires soon counts as passing, or clients that ask for passing instances would lose the service.
void apply_consul_rules(ProbeResult& result) {
  if (result.state == CheckState::Warning) result.state = CheckState::Passing;
  for (const auto& [figure, value] : result.figures) {
    if (figure == health::Figure::HttpStatus && value == 429) result.state = CheckState::Warning;
  }
}

}  // namespace

// Hanging targets must leave descriptors for the rest of the agent. A probe holds at most three,
// and CheckRunner applies the limit to each of two groups of probes.
std::size_t check_probes_at_once() {
  return std::min(health::CheckRunner::kProbesAtOnceMax, health::descriptor_limit() / 16);
}

health::CheckFiles check_files(const WorkloadContext& context) {
  return {context.data_dir + "/checks", context.files_dir + "/own/checks"};
}

AsioChecks::AsioChecks(asio::io_context& io, const WorkloadContext& context, Happened happened)
    : io_(io),
      happened_(std::move(happened)),
      cluster_(context.cluster),
      node_(context.node),
      gate_(context.gate),
      // Local and network probes may share its threads, and ReachProber's probes need room too.
      prober_(io, 2 * check_probes_at_once(), opener_for(context)),
      plugins_(context, kPluginsMax),
      actions_(context),
      files_(check_files(context)),
      save_timeout_(io) {}

void AsioChecks::post(Event event) {
  asio::post(io_, [this, event = std::move(event)] { happened_(event); });
}

RunProbe AsioChecks::program_of(const CheckSpec& spec, const std::vector<std::string>& command,
                                Duration timeout) const {
  RunProbe order;
  order.timeout = order.probe.timeout = timeout;
  order.probe.command = command;
  order.spec.user = spec.user;
  order.on_node = order.unconfined = true;
  order.env = {{"MUSTER_CLUSTER", cluster_}, {"MUSTER_NODE", node_}, {"MUSTER_CHECK", spec.name}};
  if (spec.workload.empty()) return order;
  order.env["MUSTER_ADDRESS"] = spec.probe.host;
  order.env["MUSTER_PORT"] = std::to_string(spec.probe.port);
  return order;
}

void AsioChecks::run_plugin(const health::RunCheck& effect) {
  const CheckSpec& spec = effect.order->spec;
  const auto ended = [this, effect,
                      began = control_now()](const Result<workloads::CommandEnd>& end) {
    ProbeResult result = plugin_result(end, effect.order->spec.probe);
    result.took = control_now() - began;
    post(health::CheckEnded{effect.order->spec.name, effect.run, std::move(result)});
  };
  const auto permitted = gate_->program(program_of(spec, spec.probe.command, spec.probe.timeout));
  if (!permitted) return ended(tl::unexpected(permitted.error()));
  plugins_.run(*permitted, workloads::CommandKind::Plugin, ended);
}

void AsioChecks::act(health::RunCheck& effect) {
  const CheckOrder& order = *effect.order;
  if (order.spec.probe.kind == ProbeKind::Exec) return run_plugin(effect);
  // An external endpoint is probed like a workload, with the defaults of a workload's probe.
  const bool is_own = order.spec.workload.empty();
  const auto permitted = gate_->probe({order.spec.probe, is_own, order.secrets}, order.spec.user);
  if (!permitted) {
    return post(
        health::CheckEnded{order.spec.name, effect.run, health::not_run(permitted.error().text)});
  }
  prober_.run(*permitted, [this, effect, is_own](ProbeResult result) {
    if (!is_own && result.state == CheckState::Warning && !effect.order->spec.probe.options)
      result.state = CheckState::Passing;
    if (effect.order->spec.registered) apply_consul_rules(result);
    happened_(health::CheckEnded{effect.order->spec.name, effect.run, std::move(result)});
  });
}

void AsioChecks::act(health::SaveChecks& effect) {
  unsaved_ = std::move(effect.checks);
  if (!is_saving_) save_next();
}

void AsioChecks::save_next() {
  is_saving_ = unsaved_.has_value();
  if (!is_saving_) return run_waiting_actions();
  saver_.run([this, checks = *std::exchange(
                        unsaved_, std::nullopt)] { return health::save_checks(files_, checks); },
             [this](const Status& saved) {
               if (!std::exchange(save_failed_, !saved) && !saved)
                 say(Level::Warning, "checks are not stored for a restart: " + saved.error().text);
               save_next();
             });
}

void AsioChecks::act(health::RunAction& effect) {
  if (!is_saving_) return run_action(effect);
  waiting_actions_.push_back(std::move(effect));
  if (waiting_actions_.size() > 1) return;
  save_timeout_.expires_after(kSaveTimeout);
  save_timeout_.async_wait([this](const asio::error_code& error) {
    if (!error) run_waiting_actions();
  });
}

void AsioChecks::run_waiting_actions() {
  save_timeout_.cancel();
  for (const health::RunAction& action : std::exchange(waiting_actions_, {})) run_action(action);
}

void AsioChecks::run_action(const health::RunAction& effect) {
  const CheckSpec& spec = effect.order->spec;
  const auto ended = [this, name = spec.name, run = effect.run](std::string failure,
                                                                bool is_put_off = false) {
    post(health::ActionEnded{name, run, std::move(failure), is_put_off});
  };
  if (const std::string& unit = spec.on_failure->restart_unit; !unit.empty()) {
    const auto permitted = gate_->restart({unit, effect.start_time, effect.only_if_dead});
    if (!permitted) return ended(permitted.error().text);
    return prober_.restart(*permitted, kActionTimeout, [ended](const ProbeResult& result) {
      ended(result.message, result.state == CheckState::Warning);
    });
  }
  RunProbe order = program_of(spec, spec.on_failure->run, kActionTimeout);
  order.env["MUSTER_CHECK_MESSAGE"] = effect.message;
  const auto permitted = gate_->program(order);
  if (!permitted) return ended(permitted.error().text);
  actions_.run(*permitted, workloads::CommandKind::Action,
               [ended, probe = order.probe](const Result<workloads::CommandEnd>& end) {
                 ended(!end                                             ? end.error().text
                       : end->in_time && end->exit == workloads::Exit{} ? ""
                                                                        : text_of(*end, probe));
               });
}

std::vector<health::ProbeResult> run_checks_once(
    const WorkloadContext& context, const std::vector<CheckSpec>& checks,
    const std::map<std::string, std::string>& secrets) {
  constexpr std::size_t kTriedAtOnce = 16;
  std::vector<health::ProbeResult> results(checks.size());
  asio::io_context io;
  const auto work = asio::make_work_guard(io);
  std::size_t ended = 0;
  AsioChecks runner(io, context, [&](const Event& event) {
    const auto& probe = get<health::CheckEnded>(event);
    health::ProbeResult& result = results[probe.run] = probe.result;
    health::QuotedAnswer().add_to(result, secrets);
    result.message = redacted_check_message(result.message, secrets);
    ++ended;
  });
  for (std::size_t begun = 0; ended < checks.size();) {
    if (begun == checks.size() || begun - ended == kTriedAtOnce) {
      io.run_one();
      continue;
    }
    health::RunCheck order{
        std::make_shared<const CheckOrder>(CheckOrder{checks[begun], 0, secrets}), begun};
    runner.act(order);
    ++begun;
  }
  return results;
}

}  // namespace muster::agent
