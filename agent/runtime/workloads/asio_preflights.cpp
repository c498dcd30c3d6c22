#include "agent/runtime/workloads/asio_preflights.h"

#include <utility>

#include <asio/post.hpp>
#include <asio/steady_timer.hpp>

#include "agent/runtime/workloads/asio_link_watch.h"
#include "configuration/composed_files.h"
#include "configuration/mustache_render.h"
#include "health/probes/posix_blocking_probes.h"
#include "workloads/process/posix_start_validation.h"
#include "workloads/spec/unit_name.h"

namespace muster::agent {
namespace {

constexpr std::chrono::seconds kPreflightTimeout{10};

Status render_files(const RunPreflight& order, const configuration::Variables& variables) {
  for (const configuration::ComposedFile& file :
       configuration::compose(order.check.spec.files, order.check.pins, order.cache, order.node,
                              configuration::render_template, variables)) {
    if (!file.bytes)
      return fail(file.bytes.error().code, file.name + ": " + file.bytes.error().text);
  }
  return {};
}

void look_at_unit(const std::string& unit, rpc::PreflightResult& result) {
  const Result<bool> runs =
      health::unit_runs(unit, health::ProbeDeadline(kPreflightTimeout / 2, -1));
  result.unit_runs = runs.value_or(false);
  if (runs) return;
  result.failure = runs.error().text;
  result.waits = true;
}

std::string why_not_startable(const WorkloadSpec& spec, const std::string& data_dir) {
  if (std::string trouble = workloads::directory_trouble(data_dir, false); !trouble.empty())
    return trouble;
  for (const FloatingAddress& address : floating_addresses(spec)) {
    const auto state = state_of_link(address.interface);
    if (state == LinkChanged::State::Missing) return "it has no interface " + address.interface;
    if (state == LinkChanged::State::Down) return "the link of " + address.interface + " is down";
  }
  // For a unit, test only an absolute path and no user: systemd has its own PATH, and may create
  // the user.
  const bool is_process = spec.driver == "process";
  if (spec.driver == "podman" || spec.command.empty() ||
      (!is_process && !spec.command.front().starts_with('/')))
    return "";
  workloads::ProcessStart start;
  start.command = spec.command;
  start.env = spec.env;
  start.user = is_process ? spec.user : "";
  start.working_dir = is_process ? spec.working_dir : "";
  const Status possible = workloads::check_start(start);
  return possible ? "" : possible.error().text;
}

}  // namespace

AsioPreflights::AsioPreflights(asio::io_context& io, const WorkloadContext& context,
                               AsioArtifacts& artifacts, AsioImages& images,
                               const AsioVolumes& volumes, Happened happened)
    : io_(io),
      artifacts_(artifacts),
      images_(images),
      gate_(context.gate),
      data_dir_(context.data_dir),
      files_dir_(context.files_dir),
      volumes_(volumes),
      happened_(std::move(happened)),
      validator_(io, context) {}

AsioPreflights::~AsioPreflights() { lane_.close(Duration{0}); }

void AsioPreflights::run(const RunPreflight& effect) {
  const WorkloadSpec& spec = effect.check.spec;
  if (const Status allowed = gate_->allows(start_action_of(spec)); !allowed) {
    const PreflightEnded refused{{spec.name, effect.check.revision, allowed.error().text}};
    return asio::post(io_, [this, refused] { happened_(refused); });
  }
  if (spec.artifacts.empty()) return run_with_artifacts(effect);
  artifacts_.need(spec.artifacts, configuration::secrets_in(effect.cache, effect.check.pins),
                  [this, order = effect](const Status& got) mutable {
                    rpc::Preflight& preflight = order.check;
                    if (!got)
                      return happened_(PreflightEnded{
                          {preflight.spec.name, preflight.revision, got.error().text}});
                    std::map<std::string, std::string> env;
                    artifacts_.add_directory(preflight.spec, env);
                    run_with_artifacts(order);
                  });
}

void AsioPreflights::run_with_artifacts(const RunPreflight& order) {
  const rpc::Preflight& preflight = order.check;
  const auto variables =
      configuration::example_variables(preflight.spec, order.node, files_dir_ + "/0");
  test_node(order, variables, [this, order, variables](rpc::PreflightResult result) {
    if (!result.failure.empty() || order.check.spec.validate_files.empty())
      return happened_(PreflightEnded{std::move(result)});
    const DownloadSecrets secrets = configuration::secrets_in(order.cache, order.check.pins);
    WriteFiles files{0, configuration::with_variables(order.check.spec, variables),
                     order.check.pins, order.cache, variables};
    files.env = files.spec.env;
    files.env.insert(variables.begin(), variables.end());
    files.env.emplace(configuration::kCredentialsVariable,
                      variables.at(configuration::kFilesVariable));
    for (auto& [variable, value] :
         configuration::secret_variables(files.spec, order.cache, files.pins)) {
      if (value) files.env[variable] = std::move(*value);
    }
    validate_files(std::move(files), order.node, secrets, [this, result](const Status& verdict) {
      happened_(PreflightEnded{{result.workload, result.revision,
                                verdict ? "" : verdict.error().text, false, result.unit_runs}});
    });
  });
}

void AsioPreflights::test_node(const RunPreflight& order, const configuration::Variables& variables,
                               Done done) {
  const rpc::PreflightResult hangs{order.check.spec.name, order.check.revision,
                                   "the file system of its program or its working directory hangs"};
  if (overdue_.contains({hangs.workload, hangs.revision}))
    return asio::post(io_, [done, hangs] { done(hangs); });
  const auto waiting = std::make_shared<Done>(std::move(done));
  const auto timer = std::make_shared<asio::steady_timer>(io_, kPreflightTimeout);
  timer->async_wait([this, timer, waiting, hangs](const asio::error_code& error) {
    if (error || !*waiting) return;
    overdue_.emplace(hangs.workload, hangs.revision);
    std::exchange(*waiting, nullptr)(hangs);
  });
  lane_.run([this, order, variables, waiting, data_dir = data_dir_]() -> PosixLane::Finish {
    const WorkloadSpec& spec = order.check.spec;
    rpc::PreflightResult result{spec.name, order.check.revision, why_not_startable(spec, data_dir)};
    if (!spec.unit.empty() && !workloads::is_template(spec.unit)) look_at_unit(spec.unit, result);
    if (const Status made = result.failure.empty() ? render_files(order, variables) : Status();
        !made) {
      result.failure = made.error().text;
      result.waits = made.error().code == Code::Unavailable;
    }
    return [this, order, waiting, result] {
      asio::post(io_, [this, order, waiting, result] { on_tested(waiting, order, result); });
    };
  });
}

void AsioPreflights::on_tested(const std::shared_ptr<Done>& done, const RunPreflight& order,
                               const rpc::PreflightResult& result) {
  overdue_.erase({result.workload, result.revision});
  const Done answer = std::exchange(*done, nullptr);
  if (!answer) return;
  const WorkloadSpec& spec = order.check.spec;
  if (!result.failure.empty() || spec.driver != "podman") return answer(result);
  images_.need(spec.image, spec.image_pull_secret,
               configuration::secrets_in(order.cache, order.check.pins), order.check.image_builds,
               [this, answer, result](const Result<workloads::Image>& got) {
                 asio::post(io_, [answer, result, got] {
                   answer({result.workload, result.revision, got ? "" : got.error().text});
                 });
               });
}

void AsioPreflights::validate_files(WriteFiles order,
                                    const std::map<std::string, std::string>& node,
                                    const DownloadSecrets& secrets, AsioFileValidator::Done done) {
  if (const Status allowed = gate_->allows(start_action_of(order.spec)); !allowed) {
    const Status refused = fail(Code::Internal, "validateFiles: " + allowed.error().text);
    return asio::post(io_, [refused, done = std::move(done)] { done(refused); });
  }
  add_volumes(volumes_.offered(), order.spec, order.env);
  artifacts_.add_directory(order.spec, order.env);
  const WorkloadSpec spec = order.spec;
  const auto validate = [this, order = std::move(order), node,
                         done = std::move(done)](const Status& got) {
    if (got) return validator_.validate(order, node, done);
    done(fail(Code::Internal, "validateFiles: " + got.error().text));
  };
  const auto pull = [this, spec, secrets, validate](const Status& got) {
    if (!got || spec.driver != "podman") return validate(got);
    images_.need(spec.image, spec.image_pull_secret, secrets, {}, [validate](const auto& found) {
      validate(found.map([](const auto& /*image*/) {}));
    });
  };
  spec.artifacts.empty() ? pull({}) : artifacts_.need(spec.artifacts, secrets, pull);
}

}  // namespace muster::agent
