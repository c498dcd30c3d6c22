#include "agent/runtime/workloads/asio_preflights.h"

#include <utility>

#include <asio/post.hpp>

#include "configuration/mustache_render.h"
#include "workloads/addresses/posix_addresses.h"
#include "workloads/process/posix_start_validation.h"

namespace muster::agent {
namespace {

constexpr std::chrono::milliseconds kLinksEvery{250};
constexpr std::chrono::seconds kPreflightTimeout{10};

// Returns nothing if the state cannot be determined now.
std::optional<LinkChanged::State> state_of_link(const std::string& name) {
  const Result<workloads::Interface> found = workloads::find_interface(name);
  if (found) return found->up ? LinkChanged::State::Up : LinkChanged::State::Down;
  if (found.error().code == Code::NotFound) return LinkChanged::State::Missing;
  return std::nullopt;
}

Status render_files(const RunPreflight& order, const configuration::Variables& variables) {
  for (const configuration::ComposedFile& file :
       configuration::compose(order.check.spec.files, order.check.pins, order.cache, order.node,
                              configuration::render_template, variables)) {
    if (!file.bytes)
      return fail(file.bytes.error().code, file.name + ": " + file.bytes.error().text);
  }
  return {};
}

std::string why_not_startable(const WorkloadSpec& spec, const std::string& data_dir) {
  if (std::string trouble = workloads::directory_trouble(data_dir, false); !trouble.empty())
    return trouble;
  for (const FloatingAddress& address : floating_addresses(spec)) {
    const auto state = state_of_link(address.interface);
    if (state == LinkChanged::State::Missing) return "it has no interface " + address.interface;
    if (state == LinkChanged::State::Down) return "the link of " + address.interface + " is down";
  }
  // systemd has its own PATH, and may create the user.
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

AsioFitness::AsioFitness(asio::io_context& io, AsioImages& images, std::string data_dir,
                         Happened happened)
    : io_(io), images_(images), data_dir_(std::move(data_dir)), happened_(std::move(happened)) {}

AsioFitness::~AsioFitness() {
  preflights_.close(Duration{0});
  links_thread_.stop();
  links_thread_.join();
}

void AsioFitness::watch(const WatchLinks& order) {
  asio::post(links_thread_, [this, order] {
    const auto before = std::exchange(links_, {});
    for (const std::string& name : order.interfaces)
      links_[name] = before.contains(name) ? before.at(name) : LinkChanged::State::Up;
    poll_links();
  });
}

void AsioFitness::poll_links() {
  for (auto& [name, known] : links_) {
    const LinkChanged::State state = state_of_link(name).value_or(known);
    if (std::exchange(known, state) != state)
      asio::post(io_, [this, event = LinkChanged{name, state}] { happened_(event); });
  }
  if (links_.empty()) return;
  links_timer_.expires_after(kLinksEvery);
  links_timer_.async_wait([this](const asio::error_code& cancelled) {
    if (!cancelled) poll_links();
  });
}

void AsioFitness::preflight(const RunPreflight& order, const configuration::Variables& variables,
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
  preflights_.run([this, order, variables, waiting, data_dir = data_dir_]() -> PosixLane::Finish {
    const WorkloadSpec& spec = order.check.spec;
    rpc::PreflightResult result{spec.name, order.check.revision, why_not_startable(spec, data_dir)};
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

void AsioFitness::on_tested(const std::shared_ptr<Done>& done, const RunPreflight& order,
                            const rpc::PreflightResult& result) {
  overdue_.erase({result.workload, result.revision});
  const Done answer = std::exchange(*done, nullptr);
  if (!answer) return;
  const WorkloadSpec& spec = order.check.spec;
  if (!result.failure.empty() || spec.driver != "podman") return answer(result);
  images_.need(spec.image, spec.image_pull_secret,
               configuration::secrets_in(order.cache, order.check.pins),
               [this, answer, result](const Status& got) {
                 asio::post(io_, [answer, result, got] {
                   answer({result.workload, result.revision, got ? "" : got.error().text});
                 });
               });
}

}  // namespace muster::agent
