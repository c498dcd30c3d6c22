#include "discovery/traffic/posix_router.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <sstream>
#include <system_error>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <malloc.h>
#include <sys/socket.h>

#include "base/io/posix_file.h"
#include "base/problem.h"
#include "discovery/posix_bound.h"
#include "discovery/traffic/drains.h"
#include "discovery/traffic/haproxy_config.h"
#include "workloads/process/posix_user.h"

namespace muster::discovery {
namespace {

constexpr auto kRouterUpkeepInterval = std::chrono::seconds(1);
// count_requests() is called every 250 ms, so every second call reads the counters.
constexpr Duration kCountPauseMin = std::chrono::milliseconds(450);
constexpr Duration kCountPauseMax = std::chrono::seconds(5);
constexpr Duration kCountPausePerRow = std::chrono::milliseconds(1);
constexpr auto kLoadAgain = std::chrono::seconds(2);
constexpr auto kReloadPauseMax = std::chrono::seconds(60);
constexpr std::uint32_t kNoGroup = 65534;
constexpr std::size_t kFrontendsBytesMax = std::size_t{4} << 20;  // including the TCP listeners
constexpr std::size_t kDeletionsMax = 64;  // per pass, because other changes wait meanwhile

// Chooses the user of Debian's haproxy package, if the agent is able to switch users.
RouterHost host_for(const std::string& agent_id) {
  if (::geteuid() != 0) return {agent_id, ""};
  const auto own = workloads::find_user("haproxy");
  return own ? RouterHost{agent_id, own->name, own->gid} : RouterHost{agent_id, "nobody", kNoGroup};
}

int bind_error(const Address& at) {
  return bound_socket(parse_ip(at.host).value(), at.port, SOCK_STREAM).good() ? 0 : errno;
}

bool all_succeeded(const Result<std::string>& answers) {
  std::istringstream lines(answers.value_or("?"));
  for (std::string line; std::getline(lines, line);) {
    if (!line.empty() && line != "New server registered.") return false;
  }
  return true;
}

// Returns the hosts that each secret's certificate must cover. IP addresses are left out: a client
// that connects to one sends no server name (SNI), and gets the default certificate.
OpensslCertificates::Hosts certified_hosts_in(const ServiceList& list) {
  OpensslCertificates::Hosts hosts;
  for (const auto& [name, service] : list.services) {
    for (const HttpRoute& route : service.terms.routes) {
      if (!route.options.certificate.empty() && !route.host.empty() && !parse_ip(route.host))
        hosts[route.options.certificate].insert(route.host);
    }
  }
  return hosts;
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

// An adopted HAProxy is reloaded, because the runtime commands that it has received are unknown.
Status PosixRouter::follow(const ServiceList& listed) {
  const ServiceList list = outliers_.applied_to(listed);
  const bool runs = haproxy_.runs();
  if (loaded_ && !runs) load_at_ = {};
  loaded_ = loaded_ && runs;
  if (loaded_ && !follow_services(list)) outdated_ = true;
  if (Clock::now() >= upkeep_at_) {
    if (certificates_) certificates_->set_hosts(certified_hosts_in(list));
    run_upkeep();
  }
  if ((!loaded_ || outdated_) && Clock::now() >= load_at_) {
    last_load_ = load(list);
    malloc_trim(0);  // frees the configuration text, which may list 10,000 servers
    // Back off further for reloads, because a failed reload may have paused the previous worker.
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
  const auto servers = haproxy_.send_commands({HaproxyCounters::kBackendsCommand})
                           .and_then([&](const std::string& backends) {
                             return haproxy_.send_commands(
                                 counters_.commands_after(backends, [&](std::string_view backend) {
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
  // With many servers the counters are read less often, to limit the load on this node and on the
  // coordinator.
  const Duration for_rows = kCountPausePerRow * (report ? std::ssize(report->counts) : 0);
  count_at_ = now + std::clamp<Duration>(std::max<Duration>(20 * (Clock::now() - began), for_rows),
                                         kCountPauseMin, kCountPauseMax);
  return report;
}

std::set<std::uint64_t> PosixRouter::open_drains(const std::vector<Drain>& drains,
                                                 const ServiceList& list) {
  std::set<std::uint64_t> open;
  if (!haproxy_.runs()) return open;
  const auto ask_servers = [&](const std::string& backends) {
    std::vector<std::string> commands;
    for (const std::string& name : backends_in_use(backends))
      commands.push_back("show stat " + name + " 4 -1");
    return haproxy_.send_to_all_workers(commands);
  };
  const auto in_use = haproxy_.send_to_all_workers({HaproxyCounters::kBackendsCommand})
                          .and_then(ask_servers)
                          .map(servers_in_use);
  for (const Drain& drain : drains) {
    if (!loaded_ || !in_use || is_still_listed(list, drain) || is_in_use(list, drain, *in_use))
      open.insert(drain.id);
  }
  return open;
}

void PosixRouter::set_certificates(const std::shared_ptr<const RouteCertificates>& certificates) {
  if (certificates_ && certificates_->set_secrets(certificates)) upkeep_at_ = {};
}

void PosixRouter::run_upkeep() {
  upkeep_at_ = Clock::now() + kRouterUpkeepInterval;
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

// Tests each port first. To get a port that is in use, HAProxy would make its own worker give up
// all other ports for a while.
PosixRouter::Bindable PosixRouter::bindable() {
  std::string running;
  if (!haproxy_.runs() ||
      !read_file(directory_ + "/" + kRouterConfigFile, kFrontendsBytesMax, running))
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

// The files need not be durable, because they are always written again before HAProxy reads them.
Status PosixRouter::load(const ServiceList& list) {
  Routing next;
  Routing::Files files = next.load(list, are_readable_certificates);
  // HAProxy's exporter labels its metrics with the backend's name, which must be the service's.
  if (options_.metrics.port == 0) files.backends += next.add_spares();
  listeners_ = std::move(files.listeners);
  service_trouble_ = files.trouble;
  Bindable usable = bindable();
  if (!usable.options.on()) return fail(Code::Unavailable, unbound_);
  const bool with_default = has_default_certificate();
  if (!with_default) usable.options.default_certificate.clear();
  std::map<std::string, std::string> texts = std::move(files.cas);
  texts[kRouterConfigFile] =
      frontends_text(usable.options, host_for(agent_id_)) + usable.listeners + files.backends;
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
  outliers_.on_reload();
  serves_default_ = with_default;
  retired_at_.clear();
  loaded_ = true;
  outdated_ = false;
  return {};
}

bool PosixRouter::follow_services(const ServiceList& list) {
  const Routing::RuntimeChanges changes = routing_.follow(list);
  std::erase_if(retired_at_,
                [&](const auto& one) { return !routing_.retired().contains(one.first); });
  const bool applied =
      changes.commands.empty() || all_succeeded(haproxy_.send_commands(changes.commands));
  if (!applied) routing_.stop_using_spares();
  return applied && !changes.reload;
}

bool PosixRouter::follow_certificates() {
  if (!certificates_) return true;
  bool taken = true;
  const std::string list = std::string(" ssl crt-list ") + kCertificateList + " ";
  for (const auto& [file, pem, fresh] : certificates_->refresh()) {
    if (!loaded_ || !taken) continue;
    const auto output_has = [&](const std::string& command, const char* expected) {
      return haproxy_.send_commands({command}).value_or("").find(expected) != std::string::npos;
    };
    if (pem.empty()) {
      taken = output_has(("del" + list).append(file), "deleted") &&
              output_has("del ssl cert " + file, "deleted");
      continue;
    }
    taken = (!fresh || output_has("new ssl cert " + file, "New empty")) &&
            output_has(("set ssl cert " + file).append(" <<\n").append(pem), "Transaction") &&
            output_has("commit ssl cert " + file, "Success!") &&
            (!fresh || output_has(("add" + list).append(file), "Success!"));
  }
  return taken;
}

// Waits for all retries before it deletes a server, because HAProxy 2.6 frees a server even while a
// request between two attempts still points to it. An attempt and the pause after it take at most
// one connect_timeout each.
void PosixRouter::delete_retired() {
  const Clock::time_point now = Clock::now();
  std::size_t left = kDeletionsMax;
  for (const std::string& server : std::set(routing_.retired())) {
    const Duration one_try =
        routing_.uses_tls(server) ? kTlsConnectTimeout : options_.connect_timeout;
    const Duration all_tries = 2 * (kRouterRetries + 1) * one_try;
    if (now - retired_at_.try_emplace(server, now).first->second < all_tries) continue;
    const std::string answer = haproxy_.send_commands({"del server " + server}).value_or("");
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

}  // namespace muster::discovery
