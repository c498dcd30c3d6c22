#include "discovery/traffic/posix_router.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <sstream>
#include <system_error>
#include <thread>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <malloc.h>
#include <sys/socket.h>

#include "base/io/posix_file.h"
#include "base/model/workload.h"
#include "base/problem.h"
#include "discovery/posix_bound.h"
#include "discovery/traffic/drains.h"
#include "discovery/traffic/haproxy_config.h"
#include "workloads/process/posix_user.h"

namespace muster::discovery {
namespace {

constexpr auto kRouterChoresEvery = std::chrono::seconds(1);
// It is called every 250 ms, so this makes every second call.
constexpr Duration kCountPauseMin = std::chrono::milliseconds(450);
constexpr Duration kCountPauseMax = std::chrono::seconds(5);
constexpr Duration kCountPausePerRow = std::chrono::milliseconds(1);
constexpr auto kLoadAgain = std::chrono::seconds(2);
constexpr auto kReloadPauseMax = std::chrono::seconds(60);
constexpr std::uint32_t kNoGroup = 65534;
constexpr std::size_t kFrontsBytesMax = std::size_t{4} << 20;  // with the TCP listeners
constexpr std::size_t kDeletionsMax = 64;                      // at once: changes wait meanwhile

// The user of Debian's package, where the agent can become another at all.
RouterHost host_for(const std::string& agent_id) {
  if (::geteuid() != 0) return {agent_id, ""};
  const auto own = workloads::find_user("haproxy");
  return own ? RouterHost{agent_id, own->name, own->gid} : RouterHost{agent_id, "nobody", kNoGroup};
}

int bind_error(const Address& at) {
  return bound_socket(parse_ip(at.host).value(), at.port, SOCK_STREAM).good() ? 0 : errno;
}

bool obeyed(const Result<std::string>& answers) {
  std::istringstream lines(answers.value_or("?"));
  for (std::string line; std::getline(lines, line);) {
    if (!line.empty() && line != "New server registered.") return false;
  }
  return true;
}

Duration stop_grace_of(const ServiceTerms& terms) {
  return terms.stop_grace == Duration{0} ? kDefaultStopGrace : terms.stop_grace;
}

}  // namespace

PosixRouter::PosixRouter(RouterOptions options, const std::string& directory,
                         const std::string& agent_id, std::shared_ptr<workloads::Launcher> launcher)
    : options_(std::move(options)),
      directory_(directory),
      agent_id_(agent_id),
      haproxy_(directory, agent_id, std::move(launcher)) {
  if (options_.https.port != 0) certificates_.emplace(options_.certificates, directory);
}

// One that was adopted is reloaded: nobody knows what it was told last.
Status PosixRouter::follow(const ServiceList& listed) {
  const ServiceList list = outliers_.applied_to(listed);
  const bool runs = haproxy_.runs();
  if (loaded_ && !runs) load_at_ = {};
  loaded_ = loaded_ && runs;
  if (loaded_ && !follow_services(list)) outdated_ = true;
  if (Clock::now() >= chores_at_) do_chores();
  if ((!loaded_ || outdated_) && Clock::now() >= load_at_) {
    last_load_ = load(list);
    malloc_trim(0);  // the text of 10,000 servers
    // A reload that fails may have made the worker before pause.
    const Clock::duration longest = runs ? kReloadPauseMax : kLoadAgain;
    load_pause_ = last_load_ ? Clock::duration{}
                             : std::clamp<Clock::duration>(2 * load_pause_, kLoadAgain, longest);
    load_at_ = Clock::now() + load_pause_;
  }
  if (!unbound_.empty()) return fail(Code::Unavailable, unbound_);
  if (last_load_ && !service_trouble_.empty()) return fail(Code::InvalidArgument, service_trouble_);
  return last_load_ ? rotated_ : last_load_;
}

std::optional<TrafficReport> PosixRouter::count_requests(const ServiceList& list, Instant now) {
  if (!loaded_ || now < count_at_) return std::nullopt;
  const Clock::time_point began = Clock::now();
  const auto servers =
      haproxy_.tell({HaproxyCounters::kBackendsCommand}).and_then([&](const std::string& backends) {
        return haproxy_.tell(counters_.commands_after(backends, [&](std::string_view backend) {
          return routing_.service_of(backend) != nullptr;
        }));
      });
  std::optional<TrafficReport> report;
  if (servers) {
    CountsByService counts;
    for (const auto& [backend, of_servers] : counters_.take(*servers)) {
      const auto endpoints = routing_.endpoints_of(backend, list);
      for (const auto& [server, some] : of_servers) {
        const auto endpoint = endpoints.find(server);
        if (endpoint == endpoints.end()) continue;
        ServerCounts& sum = counts[*routing_.service_of(backend)][endpoint->second];
        sum.counts += some.counts;
        sum.open += some.open;
      }
    }
    report = outliers_.on_counts(list, std::move(counts), now);
  }
  // With many servers it is done less often, for this node's sake and for the coordinator's.
  const Duration for_rows = kCountPausePerRow * (report ? std::ssize(report->counts) : 0);
  count_at_ = now + std::clamp<Duration>(std::max<Duration>(20 * (Clock::now() - began), for_rows),
                                         kCountPauseMin, kCountPauseMax);
  return report;
}

std::set<std::uint64_t> PosixRouter::open_drains(const std::vector<Drain>& drains,
                                                 const ServiceList& list) {
  std::set<std::uint64_t> open;
  if (!haproxy_.runs()) return open;
  std::multimap<std::string, std::uint64_t> by_server;
  std::set<std::string> commands;
  for (const Drain& drain : drains) {
    if (!loaded_ || is_still_listed(list, drain)) {
      open.insert(drain.id);
      continue;
    }
    for (std::string& server : awaited_servers(list, drain, routing_.pools_of(drain.service))) {
      commands.insert("show stat " + server.substr(0, server.find('/')) + " 4 -1");
      by_server.emplace(std::move(server), drain.id);
    }
  }
  if (commands.empty()) return open;
  const auto in_use = haproxy_.tell_all({commands.begin(), commands.end()}).map(servers_in_use);
  for (const auto& [server, id] : by_server) {
    if (!in_use || in_use->contains(server)) open.insert(id);
  }
  return open;
}

void PosixRouter::set_certificates(std::shared_ptr<const RouteCertificates> certificates) {
  if (certificates_ && certificates_->set_secrets(std::move(certificates))) chores_at_ = {};
}

void PosixRouter::do_chores() {
  chores_at_ = Clock::now() + kRouterChoresEvery;
  if (!follow_certificates() || has_default_certificate() != serves_default_) outdated_ = true;
  if (loaded_) delete_retired();
  if (loaded_) haproxy_.kill_if_hung();
  rotated_ = haproxy_.rotate_access_log();
  if (const std::string before = unbound_; !before.empty()) {
    std::ignore = bindable();
    outdated_ = outdated_ || unbound_ != before;
  }
}

bool PosixRouter::has_default_certificate() const {
  return certificates_ && certificates_->has(options_.default_certificate);
}

// To get a port that is taken, HAProxy would have its own worker give up all others for a while.
PosixRouter::Bindable PosixRouter::bindable() {
  std::string running;
  if (!haproxy_.runs() ||
      !read_file(directory_ + "/" + kRouterConfigFile, kFrontsBytesMax, running))
    running.clear();
  unbound_.clear();
  const auto refuse = [&](const Address& at, int error) {
    unbound_ += (unbound_.empty() ? "" : "; ") + ("cannot listen on " + at.text()) + ": " +
                std::generic_category().message(error);
  };
  const auto error_of = [&](const Address& at) {
    return binds_port(running, at.port) ? 0 : bind_error(at);
  };
  Bindable usable{options_, ""};
  for (Address* at : {&usable.options.http, &usable.options.https, &usable.options.metrics}) {
    const int error = at->port == 0 ? 0 : error_of(*at);
    if (error == EADDRINUSE || error == EADDRNOTAVAIL) refuse(std::exchange(*at, {}), error);
  }
  for (const auto& [port, backend] : listeners_) {
    const Address at = listener_address(options_, port);
    const bool is_own =
        port == options_.http.port || port == options_.https.port || port == options_.metrics.port;
    const int error = is_own ? EADDRINUSE : error_of(at);
    if (error == 0) usable.listeners += listener_text(options_, at, backend);
    if (error != 0) refuse(at, error);
  }
  return usable;
}

// Nothing needs to be durable: all is written anew before it is read.
Status PosixRouter::load(const ServiceList& list) {
  Routing next;
  Routing::Files files = next.load(list, are_readable_certificates);
  listeners_ = std::move(files.listeners);
  service_trouble_ = files.trouble;
  Bindable usable = bindable();
  if (!usable.options.on()) return fail(Code::Unavailable, unbound_);
  const bool with_default = has_default_certificate();
  if (!with_default) usable.options.default_certificate.clear();
  std::map<std::string, std::string> texts = std::move(files.cas);
  texts[kRouterConfigFile] =
      fronts_text(usable.options, host_for(agent_id_)) + usable.listeners + files.backends;
  texts[kRoutesFile] = std::move(files.routes);
  texts[kCertificateList] =
      certificates_ ? certificates_->list_text(options_.default_certificate) : "";
  for (const auto& [name, text] : texts) {
    const std::string path = directory_ + "/" + name;
    const Descriptor file(
        ::open((path + ".new").c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
    if (file.good() && write_all(file.get(), text) &&
        ::rename((path + ".new").c_str(), path.c_str()) == 0)
      continue;
    return fail(Code::Internal,
                "cannot write " + path + ": " + std::generic_category().message(errno));
  }
  const bool runs = haproxy_.runs();
  if (Status done = runs ? haproxy_.reload() : haproxy_.start(); !done) return done;
  reloads_ += runs ? 1 : 0;
  routing_ = std::move(next);
  counters_ = {};
  serves_default_ = with_default;
  retired_at_.clear();
  loaded_ = true;
  outdated_ = false;
  return {};
}

bool PosixRouter::follow_services(const ServiceList& list) {
  const Routing::Orders orders = routing_.follow(list);
  std::erase_if(retired_at_,
                [&](const auto& one) { return !routing_.retired().contains(one.first); });
  return (orders.commands.empty() || obeyed(haproxy_.tell(orders.commands))) && !orders.reload;
}

bool PosixRouter::follow_certificates() {
  if (!certificates_) return true;
  bool taken = true;
  const std::string list = std::string(" ssl crt-list ") + kCertificateList + " ";
  for (const auto& [file, pem, fresh] : certificates_->look()) {
    if (!loaded_ || !taken) continue;
    const auto says = [&](const std::string& command, const char* word) {
      return haproxy_.tell({command}).value_or("").find(word) != std::string::npos;
    };
    if (pem.empty()) {
      taken =
          says(("del" + list).append(file), "deleted") && says("del ssl cert " + file, "deleted");
      continue;
    }
    taken = (!fresh || says("new ssl cert " + file, "New empty")) &&
            says(("set ssl cert " + file).append(" <<\n").append(pem), "Transaction") &&
            says("commit ssl cert " + file, "Success!") &&
            (!fresh || says(("add" + list).append(file), "Success!"));
  }
  return taken;
}

// HAProxy 2.6 frees a server although a request between two tries still points to it. A try and the
// pause after it take one connect_timeout each at most.
void PosixRouter::delete_retired() {
  const Clock::time_point now = Clock::now();
  std::size_t left = kDeletionsMax;
  for (const std::string& server : std::set(routing_.retired())) {
    const Duration one_try =
        routing_.uses_tls(server) ? kTlsConnectTimeout : options_.connect_timeout;
    const Duration all_tries = 2 * (kRouterRetries + 1) * one_try;
    if (now - retired_at_.try_emplace(server, now).first->second < all_tries) continue;
    const std::string answer = haproxy_.tell({"del server " + server}).value_or("");
    if (answer.find("Server deleted.") != std::string::npos) {
      routing_.deleted(server);
      counters_.on_deleted(server);
    }
    if (--left == 0) return;
  }
}

std::uint64_t PosixRouter::take_reloads() { return std::exchange(reloads_, 0); }

std::string PosixRouter::certificate_trouble() const {
  std::string trouble = certificates_ ? certificates_->trouble() : "";
  if (!trouble.empty() || options_.default_certificate.empty() || has_default_certificate())
    return trouble;
  return "router.default_certificate " + in_quotes(options_.default_certificate) + " is not in " +
         options_.certificates;
}

Duration longest_stop_grace(const ServiceList& list) {
  Duration longest = kDefaultStopGrace;
  for (const auto& [name, service] : list.services)
    longest = std::max(longest, stop_grace_of(service.terms));
  return longest;
}

// An idle connection would keep HAProxy for minutes, so its end is not waited for.
void stop_after_requests(PosixHaproxy& haproxy, const ServiceList& list) {
  constexpr auto kLookEvery = std::chrono::milliseconds(100);
  constexpr auto kQuietFor = std::chrono::seconds(1);  // busy clients have got their last answer
  const auto began = std::chrono::steady_clock::now();
  std::map<std::string, Duration> graces;  // by row of `show stat`
  for (const auto& [name, service] : list.services) {
    for (const Pool& pool : layout_of(name, service.terms).pools)
      graces[pool.name + "/BACKEND"] = stop_grace_of(service.terms);
  }
  if (!haproxy.runs() || !haproxy.tell_all(commands_before_stop())) return haproxy.stop();
  haproxy.stop_softly();
  for (auto busy_at = began; haproxy.runs(); std::this_thread::sleep_for(kLookEvery)) {
    const auto now = std::chrono::steady_clock::now();
    const auto in_use = haproxy.tell_all({HaproxyCounters::kBackendsCommand}).map(servers_in_use);
    const bool is_busy = std::ranges::any_of(graces, [&](const auto& backend) {
      return now < began + backend.second && (!in_use || in_use->contains(backend.first));
    });
    if (is_busy) busy_at = now;
    if (now >= busy_at + kQuietFor) break;
  }
  haproxy.stop();
}

}  // namespace muster::discovery
