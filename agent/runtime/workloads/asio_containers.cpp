#include "agent/runtime/workloads/asio_containers.h"

#include <algorithm>
#include <charconv>
#include <csignal>

#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "base/percent.h"
#include "base/text.h"
#include "workloads/process/posix_limits.h"
#include "workloads/process/posix_machine.h"
#include "workloads/process/posix_proc.h"
#include "workloads/spec/container.h"

namespace muster::agent {
namespace {

using workloads::Container;

constexpr auto kExitPollInterval =
    std::chrono::milliseconds(100);  // used when no pidfd is available
// The delay between two queries for an exit status starts here and doubles up to the maximum.
constexpr Duration kExitQueryDelay = std::chrono::milliseconds(50);
constexpr Duration kExitQueryDelayMax = std::chrono::seconds(2);
constexpr int kExitQueriesMax = 20;  // half a minute, plus the time that podman takes
constexpr Duration kExitQueryTimeout = std::chrono::seconds(5);

std::string path_of(const std::string& container, const std::string& what = "") {
  return "/containers/" + container + what;
}

PodmanQuestion removal_of(const std::string& container) {
  // Also removes the volumes without a name. podman documents the parameter `v`, but reads
  // `volumes`.
  return {"DELETE", path_of(container, "?force=true&timeout=0&v=true&volumes=true")};
}

std::string token_of(const StartProcess& order) {
  const auto token = order.env.find("MUSTER_FENCING_TOKEN");
  return token == order.env.end() ? "" : token->second;
}

ImageBuild build_of(const WorkloadSpec& spec, const workloads::Image& image) {
  return {workloads::machine(), image.id, image.digest,
          !workloads::volumes_to_keep(spec, image.volumes).empty()};
}

// Bypasses podman, which may hang. False if this is not permitted, or `signal` is not a number.
bool signal_directly(const workloads::Process& process, const std::string& signal) {
  int number = 0;
  std::from_chars(signal.data(), signal.data() + signal.size(), number);
  return number > 0 && process.pid > 1 && workloads::is_running(process.pid, process.start_time) &&
         ::kill(static_cast<pid_t>(process.pid), number) == 0;
}

}  // namespace

AsioContainers::AsioContainers(asio::io_context& io, const WorkloadContext& context,
                               AsioProcesses& outputs, Happened happened, ServeNames serve_names)
    : io_(io),
      agent_(context.agent_id),
      cluster_(context.cluster),
      directory_(context.outputs.directory),
      http_address_(context.container_http_address),
      podman_(io, context.podman),
      images_(podman_, [this](const std::string& image) { report_pull(image); }),
      launcher_(context.launcher),
      network_(io, podman_, std::move(serve_names)),
      address_(context.address),
      claims_(context.data_dir + "/volume-claims",
              [](const std::string& text) { say(Level::Warning, text); }),
      outputs_(outputs),
      happened_(std::move(happened)) {}

void AsioContainers::ask(const Entry& entry, PodmanQuestion question, Step step) {
  podman_.ask(std::move(question),
              if_current(entry, [this, step](Entry& current, const PodmanAnswer& answer) {
                (this->*step)(current, answer);
              }));
}

void AsioContainers::later(const Entry& entry, Duration wait,
                           void (AsioContainers::*then)(Entry&)) {
  auto timer = std::make_shared<asio::steady_timer>(io_, wait);
  timer->async_wait([timer, resume = if_current(entry, [this, then](Entry& current) {
                              (this->*then)(current);
                            })](const asio::error_code& error) {
    if (!error) resume();
  });
}

AsioContainers::Entry& AsioContainers::add(InstanceId id, const WorkloadSpec& spec) {
  Entry entry;
  entry.id = id;
  entry.run = ++last_run_;
  entry.spec = spec;
  entry.name = name_of(id, spec.name);
  entry.traits.instance = id;
  entry.mark = {agent_, cluster_, spec.name, id, ""};
  return entries_.insert_or_assign(id, std::move(entry)).first->second;
}

std::string AsioContainers::group_of(InstanceId instance) const {
  const auto found = entries_.find(instance);
  return found == entries_.end() ? "" : found->second.memory_group;
}

workloads::ContainerProcesses AsioContainers::processes() const {
  workloads::ContainerProcesses all{{}, launcher_, "muster-" + agent_ + "-connections"};
  for (const auto& [id, entry] : entries_) {
    if (entry.process.pid != 0 && !entry.ended) all.processes.push_back(entry.process);
  }
  return all;
}

void AsioContainers::start(const Permitted<StartProcess>& permitted) {
  const StartProcess& order = permitted.order();
  Entry& entry = add(order.instance, order.spec);
  entry.attempt = order.attempt;
  entry.not_after = order.not_after;
  entry.env = order.env;
  entry.env.emplace("MUSTER_HTTP_ADDRESS", http_address_);
  entry.env.erase("MUSTER_CA");  // this file exists only on the node
  entry.mark.token = token_of(order);
  entry.index = order.index.value_or(0);
  images_.need_build(
      order.spec.image, order.spec.image_pull_secret, order.image_builds,
      if_current(entry, [this](Entry& current, const Result<workloads::Image>& image) {
        image ? on_image(current, *image) : not_started(current, image.error());
      }));
}

void AsioContainers::on_image(Entry& entry, const workloads::Image& image) {
  entry.host.image_id = image.id;
  entry.host.own_volumes = workloads::volumes_to_keep(entry.spec, image.volumes);
  entry.traits.image = build_of(entry.spec, image);
  if (!entry.host.own_volumes.empty()) {
    const Result<InstanceId> owner =
        claims_.claim({entry.spec.name, entry.index, entry.id},
                      [this](InstanceId other) { return entries_.contains(other); });
    if (!owner) return not_started(entry, owner.error());
    entry.host.volume_owner = *owner;
  }
  network_.prepare(!entry.spec.uses.empty(),
                   if_current(entry, [this](Entry& ready, const auto& host) {
                     ready.host.has_cgroup_v2 = host.has_cgroup_v2;
                     ready.host.name_servers = host.name_servers;
                     open_output(ready);
                   }));
}

void AsioContainers::open_output(Entry& entry) {
  outputs_.open_output(entry.id, entry.spec.name,
                       if_current(entry, [this](Entry& opened, const auto& output) {
                         opened.output = output;
                         create(opened);
                       }));
}

void AsioContainers::report_pull(const std::string& image) {
  std::vector<ProcessChanged> events;
  for (const auto& [id, entry] : entries_) {
    if (entry.started || entry.spec.image != image) continue;
    events.push_back({id, 0, 0, Progress::Starting, 0, "pulls " + image});
  }
  for (const ProcessChanged& one : events) happened_(one);
}

void AsioContainers::create(Entry& entry) {
  const std::string pipe = directory_ + "/" + std::to_string(entry.id) + ".pipe";
  ask(entry,
      {"POST", "/containers/create",
       workloads::create_container(entry.spec, entry.mark, entry.env, entry.output ? pipe : "",
                                   entry.host)},
      &AsioContainers::on_created);
}

void AsioContainers::on_created(Entry& entry, const PodmanAnswer& answer) {
  if (answer.status == 0) return not_started(entry, answer);
  if (!answer.good()) {
    // The name may be in use. Ask for it, because the error text differs between podman versions.
    podman_.ask(
        {"GET", path_of(entry.name, "/json")},
        if_current(entry, [this, answer](Entry& current, const PodmanAnswer& found) {
          const auto existing = found.good() ? workloads::read_container(found.body) : std::nullopt;
          if (existing) return on_name_conflict(current, *existing);
          // The instance's previous container may just have been removed, so retry once.
          std::exchange(current.cleared, true) ? not_started(current, answer) : create(current);
        }));
    return;
  }
  entry.container = workloads::read_id(answer.body);
  // After /init the process exists and waits for its start, so its exit cannot be missed.
  ask(entry, {"POST", path_of(entry.container, "/init")}, &AsioContainers::on_initialized);
}

// The name is in use if an agent died before it stored a start or removed an exited container.
void AsioContainers::on_name_conflict(Entry& entry, const Container& existing) {
  if (existing.mark.agent != agent_) {
    return not_started(entry,
                       Error{Code::Conflict, "a container that muster did not make is called " +
                                                 entry.name + ": rename or remove it"});
  }
  const auto begun = workloads::start_time_of(existing.pid);
  if (existing.status == "running" && existing.mark == entry.mark && begun) {
    entry.container = existing.id;
    entry.process = {existing.pid, *begun};
    await_end(entry);
    return report_started(entry);
  }
  if (std::exchange(entry.cleared, true)) {
    return not_started(entry, Error{Code::Internal, "podman does not remove " + entry.name});
  }
  podman_.ask(removal_of(existing.id),
              if_current(entry, [this](Entry& current, const PodmanAnswer& /*removed*/) {
                create(current);
              }));
}

void AsioContainers::on_initialized(Entry& entry, const PodmanAnswer& answer) {
  if (!answer.good()) return not_started(entry, answer);
  ask(entry, {"GET", path_of(entry.container, "/json")}, &AsioContainers::on_process);
}

void AsioContainers::on_process(Entry& entry, const PodmanAnswer& answer) {
  if (!answer.good()) return not_started(entry, answer);
  const auto container = workloads::read_container(answer.body);
  const auto begun =
      container && container->pid != 0 ? workloads::start_time_of(container->pid) : std::nullopt;
  if (!begun || entry.unwanted) {
    return not_started(entry,
                       Error{Code::Internal, entry.unwanted ? "it was asked to stop"
                                                            : "its process is not to be seen "
                                                              "from this node"});
  }
  entry.process = {container->pid, *begun};
  entry.stop_signal = container->stop_signal;
  entry.traits.stop_timeout = container->stop_timeout;
  const Instant renewed = before_start_ ? before_start_(entry.id, entry.process) : kNever;
  if (control_now() > (renewed == kNever ? entry.not_after : renewed)) {
    return not_started(entry, Error{Code::Timeout, "its lease has run out meanwhile"});
  }
  await_end(entry);
  ask(entry, {"POST", path_of(entry.container, "/start")}, &AsioContainers::on_started);
}

void AsioContainers::on_started(Entry& entry, const PodmanAnswer& answer) {
  // Without an answer, its program may have begun. That counts if it is to run once.
  const bool may_have_run = answer.status == 0 && entry.spec.restart.when == RestartWhen::Never;
  if (!answer.good() && !may_have_run) return not_started(entry, answer);
  if (may_have_run) {
    entry.kill_reason = answer.error;
    signal_directly(entry.process, std::to_string(SIGKILL));
  }
  report_started(entry);
}

void AsioContainers::report_started(Entry& entry) {
  entry.started = true;
  entry.output.reset();
  const bool ended = entry.ended;
  const ProcessStarted event{entry.id, entry.attempt, entry.process.pid, entry.process.start_time};
  if (ended) ask_exit_status(entry);  // the answer arrives after the event below
  const ProcessDescribed traits = entry.traits;
  happened_(event);
  happened_(traits);
}

void AsioContainers::not_started(Entry& entry, const PodmanAnswer& answer) {
  not_started(entry, answer.status == 0 ? Error{Code::Internal, answer.error}
                                        : workloads::start_error(answer.error));
}

void AsioContainers::not_started(Entry& entry, const Error& why) {
  // Kill the process: a start that podman did not answer may have worked, and no lease would be
  // renewed for that process.
  signal_directly(entry.process, std::to_string(SIGKILL));
  // Without an answer, it is unknown whether a container exists.
  entry.container.empty() ? void(has_leftovers_ = true) : remove(entry.container);
  const ProcessNotStarted event{entry.id, entry.attempt, why};
  entries_.erase(entry.id);
  happened_(event);
}

void AsioContainers::watch(const WatchProcess& order) {
  Entry& entry = add(order.instance, order.spec);
  entry.container = entry.name;
  entry.started = true;
  entry.process = {order.pid, order.start_time};
  entry.index = order.index.value_or(0);
  await_end(entry);
  network_.keep_serving_names(!order.spec.uses.empty());
  inspect_adopted(entry);
}

void AsioContainers::inspect_adopted(Entry& entry) {
  const auto describe = [this](Entry& current, const Result<workloads::Image>& image) {
    if (!image) return later(current, kExitQueryDelayMax, &AsioContainers::inspect_adopted);
    ImageBuild build = build_of(current.spec, *image);
    if (build.has_volumes) claims_.note_running({current.spec.name, current.index, current.id});
    current.traits.image = std::move(build);
    happened_(ProcessDescribed(current.traits));
  };
  podman_.ask({"GET", path_of(entry.container, "/json")},
              if_current(entry, [this, describe](Entry& current, const PodmanAnswer& answer) {
                const auto container = workloads::read_container(answer.body);
                if (!container)
                  return later(current, kExitQueryDelayMax, &AsioContainers::inspect_adopted);
                current.traits.stop_timeout = container->stop_timeout;
                images_.inspect(container->image_id, if_current(current, describe));
              }));
}

void AsioContainers::await_end(Entry& entry) {
  // Look up the control group only once: by a later call, the process may have exited and left it.
  if (entry.memory_group.empty())
    entry.memory_group = workloads::memory_group_of(entry.process.pid);
  const Result<int> pidfd = workloads::open_pidfd(entry.process.pid, entry.process.start_time);
  if (pidfd) {
    entry.end.emplace(io_, *pidfd);
    // Asio can complete a wait with a stale event of a descriptor that was just closed.
    const auto on_readable = [this](Entry& current) {
      const bool is_over = workloads::has_ended(current.process.pid, current.process.start_time);
      is_over ? on_end(current) : await_end(current);
    };
    entry.end->async_wait(asio::posix::stream_descriptor::wait_read,
                          [resume = if_current(entry, on_readable)](const asio::error_code& error) {
                            if (!error) resume();
                          });
    return;
  }
  // The process is gone, or no pidfd is available. In the second case, poll.
  const bool ended = workloads::has_ended(entry.process.pid, entry.process.start_time);
  later(entry, ended ? Duration::zero() : kExitPollInterval,
        ended ? &AsioContainers::on_end : &AsioContainers::await_end);
}

void AsioContainers::on_end(Entry& entry) {
  entry.ended = true;
  if (!entry.memory_group.empty()) {
    entry.out_of_memory = workloads::out_of_memory({entry.memory_group});
  }
  if (entry.started) ask_exit_status(entry);  // otherwise the start is reported first
}

void AsioContainers::ask_exit_status(Entry& entry) {
  ask(entry, {"GET", path_of(entry.container, "/json"), "", kExitQueryTimeout},
      &AsioContainers::on_exit_status);
}

void AsioContainers::on_exit_status(Entry& entry, const PodmanAnswer& answer) {
  const auto found = answer.good() ? workloads::read_container(answer.body) : std::nullopt;
  // The kernel may know the exit status too, once the parent has reaped the process.
  const auto exit =
      entry.end ? workloads::exit_of_stranger(entry.end->native_handle()) : std::nullopt;
  const bool has_exit_code = found && found->has_ended();
  // After a crash of the node, podman reports the container as never started.
  const bool forgotten = answer.status == 404 || (found && found->status == "created");
  if (!has_exit_code && !exit && !forgotten && entry.exit_queries < kExitQueriesMax) {
    // conmon is about to record the exit status, or podman is not answering.
    const Duration wait = std::min<Duration>(
        kExitQueryDelay * (1 << std::min(entry.exit_queries, 10)), kExitQueryDelayMax);
    ++entry.exit_queries;
    return later(entry, wait, &AsioContainers::ask_exit_status);
  }
  const workloads::ContainerEnd end = exit ? workloads::how_it_ended(exit->code, exit->signal)
                                      : has_exit_code ? workloads::how_it_ended(found->exit_code, 0)
                                                      : workloads::ContainerEnd{};
  std::string oom = entry.out_of_memory;
  if (oom.empty() && found && found->oom_killed) oom = "out of memory";
  ProcessExited event{entry.id, entry.process.pid, end.failed,
                      end.failed && !oom.empty() ? oom + ", " + end.how : end.how};
  if (!entry.kill_reason.empty()) event = {entry.id, entry.process.pid, true, entry.kill_reason};
  remove(entry.container);
  entries_.erase(entry.id);
  happened_(event);
}

void AsioContainers::signal(const SignalProcess& order) {
  const auto found = entries_.find(order.instance);
  if (found == entries_.end()) {
    // The container is gone, and its exit was not seen. Like every Event, this one is posted.
    asio::post(io_, [this, event = ProcessExited{order.instance, order.pid, true, {}}] {
      happened_(event);
    });
    return;
  }
  Entry& entry = found->second;
  if (!entry.started) {
    entry.unwanted = true;
    // Stop waiting for the registry.
    if (entry.container.empty()) later(entry, Duration::zero(), &AsioContainers::abort_start);
    return;
  }
  if (entry.ended) return;  // the exit status is being queried
  if (order.signal == Signal::Kill) {
    signal_directly(entry.process, std::to_string(SIGKILL));
    return kill(entry, "SIGKILL");  // Ask podman too, because only podman thaws a paused container.
  }
  if (const std::string& own = entry.spec.stop_signal; !own.empty()) {
    if (!signal_directly(entry.process, std::to_string(workloads::signal_number(own))))
      kill(entry, own);
    return;
  }
  if (signal_directly(entry.process, entry.stop_signal)) return;
  podman_.ask({"GET", path_of(entry.container, "/json")},
              if_current(entry, [this](Entry& current, const PodmanAnswer& answer) {
                const auto running = workloads::read_container(answer.body);
                const bool named = running && !running->stop_signal.empty();
                kill(current, named ? running->stop_signal : "SIGTERM");
              }));
}

void AsioContainers::kill(Entry& entry, const std::string& signal) {
  podman_.ask({"POST", path_of(entry.container, "/kill?signal=" + url_component(signal))},
              if_current(entry, [signal](Entry& current, const PodmanAnswer& answer) {
                if (answer.good()) return;
                // podman is down or has lost track of the container, which must stop anyway.
                (void)workloads::signal_group(current.process.pid, current.process.start_time,
                                              signal == "SIGKILL" ? SIGKILL : SIGTERM);
              }));
}

void AsioContainers::abort_start(Entry& entry) {
  if (entry.container.empty()) not_started(entry, Error{Code::Internal, "it was asked to stop"});
}

void AsioContainers::remove(const std::string& container) {
  podman_.ask(removal_of(container), [this](const PodmanAnswer& answer) {
    if (!answer.good() && answer.status != 404) has_leftovers_ = true;
  });
}

void AsioContainers::look_after(const std::set<InstanceId>& running, bool settled) {
  inspect_network();
  if (!settled || !std::exchange(has_leftovers_, false)) return;
  podman_.ask({"GET", "/containers/json?" + workloads::own_containers_query(agent_)},
              [this, running](const PodmanAnswer& answer) {
                const auto own = workloads::read_containers(answer.body);
                if (!answer.good() || !own) {
                  has_leftovers_ = true;
                  return;
                }
                for (const workloads::ListedContainer& one : *own) {
                  if (running.contains(one.instance) || entries_.contains(one.instance)) continue;
                  say(Level::Info, "removes a container that was left over",
                      {.instance = one.instance});
                  remove(one.id);
                }
              });
}

}  // namespace muster::agent
