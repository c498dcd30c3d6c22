#include "agent/runtime/workloads/asio_containers.h"

#include <algorithm>
#include <charconv>
#include <csignal>

#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "base/hosts.h"
#include "workloads/process/posix_limits.h"
#include "workloads/spec/container.h"

namespace muster::agent {
namespace {

using workloads::Container;

constexpr auto kLookWithout = std::chrono::milliseconds(100);  // a descriptor of the process
// Between two questions how a process ended: the first, which doubles, and how often.
constexpr Duration kAskAgain = std::chrono::milliseconds(50);
constexpr Duration kAskAgainMax = std::chrono::seconds(2);
constexpr int kLooksMax = 20;  // half a minute, and the time that podman takes
constexpr Duration kLookTakesMax = std::chrono::seconds(5);
constexpr Duration kReconnectOnceIn = std::chrono::seconds(8);  // that is: in two looks in a row

std::string path_of(const std::string& container, const std::string& what = "") {
  return "/containers/" + container + what;
}

PodmanQuestion removal_of(const std::string& container) {
  // Of the volumes that its image asks for: podman documents `v`, and reads `volumes`.
  return {"DELETE", path_of(container, "?force=true&timeout=0&v=true&volumes=true")};
}

std::string token_of(const StartProcess& order) {
  const auto token = order.env.find("MUSTER_FENCING_TOKEN");
  return token == order.env.end() ? "" : token->second;
}

// Without podman, which may hang. False: this agent may not, or `signal` is not a number.
bool signal_directly(const workloads::Process& process, const std::string& signal) {
  int number = 0;
  std::from_chars(signal.data(), signal.data() + signal.size(), number);
  return number > 0 && process.pid > 1 && workloads::is_running(process.pid, process.start_time) &&
         ::kill(static_cast<pid_t>(process.pid), number) == 0;
}

}  // namespace

AsioContainers::AsioContainers(asio::io_context& io, const Surroundings& around,
                               AsioProcesses& outputs, Happened happened, ServeNames serve_names)
    : io_(io),
      agent_(around.agent_id),
      cluster_(around.cluster),
      directory_(around.outputs.directory),
      http_address_(around.container_http_address),
      podman_(io, around.podman),
      images_(podman_, [this](const std::string& image) { tell_of_pull(image); }),
      network_(io, podman_, std::move(serve_names)),
      address_(around.address),
      outputs_(outputs),
      happened_(std::move(happened)) {}

template <class Then>
auto AsioContainers::still(const Copy& copy, Then then) {
  return [this, id = copy.id, run = copy.run, then = std::move(then)](const auto&... given) {
    const auto found = copies_.find(id);
    if (found != copies_.end() && found->second.run == run) then(found->second, given...);
  };
}

void AsioContainers::ask(const Copy& copy, PodmanQuestion question, Step step) {
  podman_.ask(std::move(question),
              still(copy, [this, step](Copy& same, const PodmanAnswer& answer) {
                (this->*step)(same, answer);
              }));
}

void AsioContainers::later(const Copy& copy, Duration wait, void (AsioContainers::*then)(Copy&)) {
  auto timer = std::make_shared<asio::steady_timer>(io_, wait);
  timer->async_wait([timer, go_on = still(copy, [this, then](Copy& same) { (this->*then)(same); })](
                        const asio::error_code& error) {
    if (!error) go_on();
  });
}

AsioContainers::Copy& AsioContainers::add(InstanceId id, const WorkloadSpec& spec) {
  Copy copy;
  copy.id = id;
  copy.run = ++last_run_;
  copy.spec = spec;
  copy.name = name_of(id, spec.name);
  copy.mark = {agent_, cluster_, spec.name, id, ""};
  return copies_.insert_or_assign(id, std::move(copy)).first->second;
}

std::string AsioContainers::group_of(InstanceId instance) const {
  const auto found = copies_.find(instance);
  return found == copies_.end() ? "" : found->second.memory_group;
}

void AsioContainers::start(const Permitted<StartProcess>& permitted) {
  const StartProcess& order = permitted.order();
  Copy& copy = add(order.instance, order.spec);
  copy.attempt = order.attempt;
  copy.not_after = order.not_after;
  copy.env = order.env;
  copy.env.emplace("MUSTER_HTTP_ADDRESS", http_address_);
  copy.env.erase("MUSTER_CA");  // a file of the node
  copy.mark.token = token_of(order);
  images_.need(order.spec.image, order.spec.image_pull_secret,
               still(copy, [this](Copy& same, const Status& here) {
                 if (!here) return not_started(same, here.error());
                 network_.prepare(!same.spec.uses.empty(),
                                  still(same, [this](Copy& ready, const auto& host) {
                                    ready.host = host;
                                    open_output(ready);
                                  }));
               }));
}

void AsioContainers::open_output(Copy& copy) {
  outputs_.open_output(copy.id, copy.spec.name,
                       still(copy, [this](Copy& opened, const auto& output) {
                         opened.output = output;
                         create(opened);
                       }));
}

void AsioContainers::tell_of_pull(const std::string& image) {
  std::vector<ProcessChanged> news;
  for (const auto& [id, copy] : copies_) {
    if (copy.started || copy.spec.image != image) continue;
    news.push_back({id, 0, 0, Progress::Starting, 0, "pulls " + image});
  }
  for (const ProcessChanged& one : news) happened_(one);
}

void AsioContainers::create(Copy& copy) {
  const std::string pipe = directory_ + "/" + std::to_string(copy.id) + ".pipe";
  ask(copy,
      {"POST", "/containers/create",
       workloads::create_container(copy.spec, copy.mark, copy.env, copy.output ? pipe : "",
                                   copy.host)},
      &AsioContainers::on_created);
}

void AsioContainers::on_created(Copy& copy, const PodmanAnswer& answer) {
  if (answer.status == 0) return not_started(copy, answer);
  if (!answer.good()) {
    // There may be one with its name: versions of podman have other words for that.
    podman_.ask({"GET", path_of(copy.name, "/json")},
                still(copy, [this, answer](Copy& same, const PodmanAnswer& found) {
                  const auto rival =
                      found.good() ? workloads::read_container(found.body) : std::nullopt;
                  if (rival) return on_rival(same, *rival);
                  // That of its life before may just have been removed.
                  std::exchange(same.cleared, true) ? not_started(same, answer) : create(same);
                }));
    return;
  }
  copy.container = workloads::read_id(answer.body);
  // Its process is there when this has worked, and waits for its start: no end is missed.
  ask(copy, {"POST", path_of(copy.container, "/init")}, &AsioContainers::on_made);
}

// An agent died before it could save what it had started, or remove what had ended.
void AsioContainers::on_rival(Copy& copy, const Container& rival) {
  if (rival.mark.agent != agent_) {
    return not_started(
        copy, Error{Code::Conflict, "a container that muster did not make is called " + copy.name +
                                        ": rename or remove it"});
  }
  const auto begun = workloads::start_time_of(rival.pid);
  if (rival.status == "running" && rival.mark == copy.mark && begun) {
    copy.container = rival.id;
    copy.process = {rival.pid, *begun};
    await_end(copy);
    return up(copy);
  }
  if (std::exchange(copy.cleared, true)) {
    return not_started(copy, Error{Code::Internal, "podman does not remove " + copy.name});
  }
  podman_.ask(removal_of(rival.id),
              still(copy, [this](Copy& same, const PodmanAnswer& /*removed*/) { create(same); }));
}

void AsioContainers::on_made(Copy& copy, const PodmanAnswer& answer) {
  if (!answer.good()) return not_started(copy, answer);
  ask(copy, {"GET", path_of(copy.container, "/json")}, &AsioContainers::on_process);
}

void AsioContainers::on_process(Copy& copy, const PodmanAnswer& answer) {
  if (!answer.good()) return not_started(copy, answer);
  const auto made = workloads::read_container(answer.body);
  const auto begun = made && made->pid != 0 ? workloads::start_time_of(made->pid) : std::nullopt;
  if (!begun || copy.unwanted) {
    return not_started(copy, Error{Code::Internal, copy.unwanted ? "it was asked to stop"
                                                                 : "its process is not to be seen "
                                                                   "from this node"});
  }
  copy.process = {made->pid, *begun};
  copy.stop_signal = made->stop_signal;
  const Instant renewed = made_ ? made_(copy.id, copy.process) : kNever;
  if (control_now() > (renewed == kNever ? copy.not_after : renewed)) {
    return not_started(copy, Error{Code::Timeout, "its lease has run out meanwhile"});
  }
  await_end(copy);
  ask(copy, {"POST", path_of(copy.container, "/start")}, &AsioContainers::on_started);
}

void AsioContainers::on_started(Copy& copy, const PodmanAnswer& answer) {
  if (!answer.good()) return not_started(copy, answer);
  up(copy);
}

void AsioContainers::up(Copy& copy) {
  copy.started = true;
  copy.output.reset();
  const bool ended = copy.ended;
  const ProcessStarted event{copy.id, copy.attempt, copy.process.pid, copy.process.start_time};
  if (ended) ask_how(copy);  // its answer comes later
  happened_(event);
}

void AsioContainers::not_started(Copy& copy, const PodmanAnswer& answer) {
  not_started(copy, answer.status == 0 ? Error{Code::Internal, answer.error}
                                       : workloads::start_error(answer.error));
}

void AsioContainers::not_started(Copy& copy, const Error& why) {
  // A start that was not answered may have worked, and its lease is not kept for it.
  signal_directly(copy.process, std::to_string(SIGKILL));
  // Without an answer nobody knows whether there is one.
  copy.container.empty() ? void(left_over_ = true) : remove(copy.container);
  const ProcessNotStarted event{copy.id, copy.attempt, why};
  copies_.erase(copy.id);
  happened_(event);
}

void AsioContainers::watch(const WatchProcess& order) {
  Copy& copy = add(order.instance, order.spec);
  copy.container = copy.name;
  copy.started = true;
  copy.process = {order.pid, order.start_time};
  await_end(copy);
  network_.serve_names(!order.spec.uses.empty(), [](bool /*serves*/) {});
}

void AsioContainers::await_end(Copy& copy) {
  // Only once: at a later call the process may just have ended, and have no group any more.
  if (copy.memory_group.empty()) copy.memory_group = workloads::memory_group_of(copy.process.pid);
  const Result<int> pidfd = workloads::open_pidfd(copy.process.pid, copy.process.start_time);
  if (pidfd) {
    copy.end.emplace(io_, *pidfd);
    // Asio can end a wait with an event of a descriptor that was closed just before.
    const auto look = [this](Copy& same) {
      const bool is_over = workloads::has_ended(same.process.pid, same.process.start_time);
      is_over ? on_end(same) : await_end(same);
    };
    copy.end->async_wait(asio::posix::stream_descriptor::wait_read,
                         [go_on = still(copy, look)](const asio::error_code& error) {
                           if (!error) go_on();
                         });
    return;
  }
  // It is gone, or no descriptor can be had: then it is looked at again and again.
  const bool ended = workloads::has_ended(copy.process.pid, copy.process.start_time);
  later(copy, ended ? Duration::zero() : kLookWithout,
        ended ? &AsioContainers::on_end : &AsioContainers::await_end);
}

void AsioContainers::on_end(Copy& copy) {
  copy.ended = true;
  if (!copy.memory_group.empty()) {
    copy.out_of_memory = workloads::out_of_memory({copy.memory_group});
  }
  if (copy.started) ask_how(copy);  // else its start is answered first
}

void AsioContainers::ask_how(Copy& copy) {
  ask(copy, {"GET", path_of(copy.container, "/json"), "", kLookTakesMax}, &AsioContainers::on_how);
}

void AsioContainers::on_how(Copy& copy, const PodmanAnswer& answer) {
  const auto found = answer.good() ? workloads::read_container(answer.body) : std::nullopt;
  // After whoever had to has taken note of its end, the kernel may know, too.
  const auto exit =
      copy.end ? workloads::exit_of_stranger(copy.end->native_handle()) : std::nullopt;
  const bool said = found && found->has_ended();
  // After a crash of its node podman holds a container for one that was never started.
  const bool forgotten = answer.status == 404 || (found && found->status == "created");
  if (!said && !exit && !forgotten && copy.looks < kLooksMax) {
    // conmon is about to write it down, or nobody answers for podman now.
    const Duration wait =
        std::min<Duration>(kAskAgain * (1 << std::min(copy.looks, 10)), kAskAgainMax);
    ++copy.looks;
    return later(copy, wait, &AsioContainers::ask_how);
  }
  const workloads::ContainerEnd end = exit   ? workloads::how_it_ended(exit->code, exit->signal)
                                      : said ? workloads::how_it_ended(found->exit_code, 0)
                                             : workloads::ContainerEnd{};
  std::string greed = copy.out_of_memory;
  if (greed.empty() && found && found->oom_killed) greed = "out of memory";
  ProcessExited event{copy.id, copy.process.pid, end.failed,
                      end.failed && !greed.empty() ? greed + ", " + end.how : end.how};
  if (!copy.doom.empty()) event = {copy.id, copy.process.pid, true, copy.doom};
  remove(copy.container);
  copies_.erase(copy.id);
  happened_(event);
}

void AsioContainers::signal(const SignalProcess& order) {
  const auto found = copies_.find(order.instance);
  if (found == copies_.end()) {
    // It is gone and nobody saw it go. Not from within this call, as with every answer.
    asio::post(io_, [this, event = ProcessExited{order.instance, order.pid, true, {}}] {
      happened_(event);
    });
    return;
  }
  Copy& copy = found->second;
  if (!copy.started) {
    copy.unwanted = true;
    // Nobody waits for a registry any longer.
    if (copy.container.empty()) later(copy, Duration::zero(), &AsioContainers::break_off);
    return;
  }
  if (copy.ended) return;  // podman is being asked how
  if (order.signal == Signal::Kill) {
    signal_directly(copy.process, std::to_string(SIGKILL));
    return kill(copy, "SIGKILL");  // as well: only podman thaws one that is paused
  }
  if (const std::string& own = copy.spec.stop_signal; !own.empty()) {
    if (!signal_directly(copy.process, std::to_string(workloads::signal_number(own))))
      kill(copy, own);
    return;
  }
  if (signal_directly(copy.process, copy.stop_signal)) return;
  podman_.ask({"GET", path_of(copy.container, "/json")},
              still(copy, [this](Copy& same, const PodmanAnswer& answer) {
                const auto running = workloads::read_container(answer.body);
                const bool named = running && !running->stop_signal.empty();
                kill(same, named ? running->stop_signal : "SIGTERM");
              }));
}

void AsioContainers::kill(Copy& copy, const std::string& signal) {
  podman_.ask({"POST", path_of(copy.container, "/kill?signal=" + workloads::url_part(signal))},
              still(copy, [signal](Copy& same, const PodmanAnswer& answer) {
                if (answer.good()) return;
                // Nobody answers for podman, or it has lost track: it is to end all the same.
                (void)workloads::signal_group(same.process.pid, same.process.start_time,
                                              signal == "SIGKILL" ? SIGKILL : SIGTERM);
              }));
}

void AsioContainers::break_off(Copy& copy) {
  if (copy.container.empty()) not_started(copy, Error{Code::Internal, "it was asked to stop"});
}

void AsioContainers::remove(const std::string& container) {
  podman_.ask(removal_of(container), [this](const PodmanAnswer& answer) {
    if (!answer.good() && answer.status != 404) left_over_ = true;
  });
}

void AsioContainers::look_at_network() {
  // podman may not have answered when the containers were adopted.
  const auto uses = [](const auto& one) { return !one.second.spec.uses.empty(); };
  if (!copies_.empty())
    network_.serve_names(std::ranges::any_of(copies_, uses), [](bool /*serves*/) {});
  std::map<InstanceId, Address> ports;
  for (const auto& [id, copy] : copies_) {
    if (!copy.started || copy.ended) continue;
    for (const workloads::PublishedPort& port : workloads::published_ports(copy.spec)) {
      const Address at{workloads::served_at(copy.spec, port.node, address_), port.node};
      if (!port.udp && !is_ipv6(at.host)) ports.emplace(id, at);
    }
  }
  network_.look(ports, control_now(), [this, ports](const AsioContainerNetwork::Findings& found) {
    if (std::exchange(forwarding_, found.forwarding) != found.forwarding)
      happened_(PartChanged{"podman", found.forwarding});
    for (const auto& [id, address] : ports) {
      const auto copy = copies_.find(id);
      if (copy == copies_.end() || !copy->second.started || copy->second.ended) continue;
      if (found.unreachable.contains(id)) repair(copy->second);
      const std::string remark = is_loopback(address.host) ? "" : found.forwarding;
      const workloads::Process process = copy->second.process;
      if (std::exchange(copy->second.remark, remark) != remark)
        happened_(ProcessChanged{id, process.pid, process.start_time, Progress::Up, 0, remark});
    }
  });
}

// Where new rules do not help, a new container may, and until then this one is not ready.
void AsioContainers::repair(Copy& copy) {
  const auto end = [this](Copy& same) {
    same.doom = "its published ports could not be reached after a change of the firewall";
    signal({same.id, same.process.pid, 0, Signal::Terminate, {}});
    later(same, same.spec.stop_grace, &AsioContainers::kill_now);
  };
  if (copy.is_reconnecting) return;
  if (control_now() < copy.reconnected_at + kReconnectOnceIn) return end(copy);
  copy.is_reconnecting = true;
  const Subject about{copy.spec.name, copy.id};
  say(Level::Warning,
      copy_text(about) + ": the firewall rules of its ports are gone, and are made again", about);
  network_.reconnect(copy.container, still(copy, [end](Copy& same, const Status& done) {
                       same.is_reconnecting = false;
                       same.reconnected_at = control_now();
                       if (!done) end(same);
                     }));
}

void AsioContainers::look_after(const std::set<InstanceId>& running, bool settled) {
  look_at_network();
  if (!settled || !std::exchange(left_over_, false)) return;
  podman_.ask({"GET", "/containers/json?" + workloads::own_containers_query(agent_)},
              [this, running](const PodmanAnswer& answer) {
                const auto own = workloads::read_containers(answer.body);
                if (!answer.good() || !own) {
                  left_over_ = true;
                  return;
                }
                for (const workloads::ListedContainer& one : *own) {
                  if (running.contains(one.instance) || copies_.contains(one.instance)) continue;
                  say(Level::Info, "removes a container that was left over",
                      {.instance = one.instance});
                  remove(one.id);
                }
              });
}

}  // namespace muster::agent
