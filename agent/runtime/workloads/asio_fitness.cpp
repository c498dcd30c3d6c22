#include "agent/runtime/workloads/asio_fitness.h"

#include <utility>

#include <asio/post.hpp>

#include "configuration/mustache_render.h"
#include "workloads/addresses/posix_addresses.h"
#include "workloads/process/posix_start_check.h"

namespace muster::agent {
namespace {

constexpr std::chrono::milliseconds kLinksEvery{250};
constexpr std::chrono::seconds kPreflightTimeout{10};

// Nothing: it cannot be told now.
std::optional<LinkChanged::State> state_of_link(const std::string& name) {
  const Result<workloads::Interface> found = workloads::find_interface(name);
  if (found) return found->up ? LinkChanged::State::Up : LinkChanged::State::Down;
  if (found.error().code == Code::NotFound) return LinkChanged::State::Missing;
  return std::nullopt;
}

Status render_files(const RunPreflight& order, const configuration::Variables& variables) {
  for (const configuration::Composed& file :
       configuration::compose(order.check.spec.files, order.check.pins, order.stock, order.node,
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
  // systemd has its own PATH, and may make the user.
  const bool is_process = spec.driver == "process";
  if (spec.driver == "podman" || spec.command.empty() ||
      (!is_process && !spec.command.front().starts_with('/')))
    return "";
  workloads::ProcessStart start;
  start.command = spec.command;
  start.env = spec.env;
  start.user = is_process ? spec.user : "";
  start.working_dir = is_process ? spec.working_dir : "";
  const Status possible = workloads::run_preflight(start);
  return possible ? "" : possible.error().text;
}

}  // namespace

AsioFitness::AsioFitness(asio::io_context& io, AsioImages& images, std::string data_dir,
                         Happened happened)
    : io_(io), images_(images), data_dir_(std::move(data_dir)), happened_(std::move(happened)) {}

AsioFitness::~AsioFitness() {
  checks_.close(Duration{0});
  links_thread_.stop();
  links_thread_.join();
}

void AsioFitness::watch(const WatchLinks& order) {
  asio::post(links_thread_, [this, order] {
    const auto before = std::exchange(links_, {});
    for (const std::string& name : order.interfaces)
      links_[name] = before.contains(name) ? before.at(name) : LinkChanged::State::Up;
    look_at_links();
  });
}

void AsioFitness::look_at_links() {
  for (auto& [name, known] : links_) {
    const LinkChanged::State state = state_of_link(name).value_or(known);
    if (std::exchange(known, state) != state)
      asio::post(io_, [this, event = LinkChanged{name, state}] { happened_(event); });
  }
  if (links_.empty()) return;
  links_timer_.expires_after(kLinksEvery);
  links_timer_.async_wait([this](const asio::error_code& cancelled) {
    if (!cancelled) look_at_links();
  });
}

void AsioFitness::check(const RunPreflight& order, const configuration::Variables& variables,
                        Checked done) {
  const rpc::PreflightResult hangs{order.check.spec.name, order.check.revision,
                                "the file system of its program or its working directory hangs"};
  if (overdue_.contains({hangs.workload, hangs.revision}))
    return asio::post(io_, [done, hangs] { done(hangs); });
  const auto waiting = std::make_shared<Checked>(std::move(done));
  const auto timer = std::make_shared<asio::steady_timer>(io_, kPreflightTimeout);
  timer->async_wait([this, timer, waiting, hangs](const asio::error_code& error) {
    if (error || !*waiting) return;
    overdue_.emplace(hangs.workload, hangs.revision);
    std::exchange(*waiting, nullptr)(hangs);
  });
  checks_.run([this, order, variables, waiting, data_dir = data_dir_]() -> PosixLane::Finish {
    const WorkloadSpec& spec = order.check.spec;
    rpc::PreflightResult result{spec.name, order.check.revision, why_not_startable(spec, data_dir)};
    if (const Status made = result.failure.empty() ? render_files(order, variables) : Status();
        !made) {
      result.failure = made.error().text;
      result.waits = made.error().code == Code::Unavailable;
    }
    return [this, order, waiting, result] {
      asio::post(io_, [this, order, waiting, result] { on_checked(waiting, order, result); });
    };
  });
}

void AsioFitness::on_checked(const std::shared_ptr<Checked>& done, const RunPreflight& order,
                             const rpc::PreflightResult& result) {
  overdue_.erase({result.workload, result.revision});
  const Checked answer = std::exchange(*done, nullptr);
  if (!answer) return;
  const WorkloadSpec& spec = order.check.spec;
  if (!result.failure.empty() || spec.driver != "podman") return answer(result);
  images_.need(spec.image, spec.image_pull_secret,
               configuration::secrets_in(order.stock, order.check.pins),
               [this, answer, result](const Status& got) {
                 asio::post(io_, [answer, result, got] {
                   answer({result.workload, result.revision, got ? "" : got.error().text});
                 });
               });
}

}  // namespace muster::agent
