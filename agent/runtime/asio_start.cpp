#include "agent/runtime/asio_start.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <random>

#include "agent/config/re2_filters.h"
#include "agent/net/posix_clock.h"
#include "agent/runtime/history_families.h"
#include "agent/runtime/host/posix_address.h"
#include "agent/runtime/host/posix_held_signals.h"
#include "agent/runtime/host/posix_lock.h"
#include "agent/runtime/host/posix_masters.h"
#include "agent/runtime/host/posix_self_inspection.h"
#include "agent/runtime/host/sd_notify.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/node_options.h"
#include "agent/runtime/posix_master_certificate.h"
#include "agent/runtime/workloads/asio_checks.h"
#include "agent/runtime/workloads/asio_podman.h"
#include "agent/runtime/workloads/asio_processes.h"
#include "agent/runtime/workloads/posix_exec_prober.h"
#include "agent/runtime/workloads/posix_fencing.h"
#include "agent/runtime/workloads/posix_recovery.h"
#include "base/hosts.h"
#include "base/io/sdbus_systemd.h"
#include "base/wire/protobuf_codec.h"
#include "collector/node/host.h"
#include "configuration/openssl_vault.h"
#include "configuration/posix_files.h"
#include "discovery/posix_stored_services.h"
#include "failover/consensus/found_anew.h"
#include "failover/consensus/sqlite_log_store.h"
#include "health/membership/posix_keyring.h"
#include "identity/openssl_authority.h"
#include "workloads/process/posix_processes.h"
#include "workloads/process/posix_user.h"
#include "workloads/spec/node_limits.h"

namespace muster::agent {
namespace {

namespace fs = std::filesystem;

Status make_directory(const std::string& path, fs::perms mode) {
  std::error_code error;
  const bool made = fs::create_directories(path, error);
  if (!error && made) fs::permissions(path, mode, error);
  if (!error && !fs::is_directory(path, error) && !error) {
    return fail(Code::Internal, "data directory " + path + " is not a directory: set data_dir");
  }
  if (error) {
    return fail(Code::PermissionDenied, "cannot make data directory " + path + ": " +
                                            error.message() + "; set data_dir or its owner");
  }
  return {};
}

// Nothing is asked of a machine of which the configuration says all.
Result<Resources> measure_machine(const Config& config) {
  if (config.resources.cpu_millis != 0 && config.resources.memory_bytes != 0) return Resources{};
  const collector::PosixHostFs files(host_roots(config.metrics));
  const auto with_remedy = [](Error error) {
    error.text +=
        ": metrics.procfs must name what /proc is here, or resources.cpu and "
        "resources.memory say how large this machine is";
    return tl::unexpected(std::move(error));
  };
  const auto stat = files.read("/proc/stat");
  if (!stat) return with_remedy(stat.error());
  const auto meminfo = files.read("/proc/meminfo");
  if (!meminfo) return with_remedy(meminfo.error());
  return collector::parse_capacity(*stat, *meminfo);
}

Result<Circumstances> circumstances(const Config& config) {
  auto machine = measure_machine(config);
  if (!machine) return tl::unexpected(machine.error());
  std::random_device entropy;
  Circumstances here;
  here.machine = *machine;
  here.seed = (std::uint64_t{entropy()} << 32) | entropy();
  char boot[17];
  std::snprintf(boot, sizeof boot, "%08x%08x", entropy(), entropy());
  here.boot = boot;
  // Nobody else may start units.
  const Result<workloads::User> self = workloads::find_user("");
  if (self && self->uid == 0 && runs_systemd()) here.drivers.emplace_back("systemd");
  const bool containers = config.allow_root_workloads && podman_listens(config.podman.socket);
  if (containers) here.drivers.emplace_back("podman");
  return here;
}

Status load_identity(const Config& config, Prepared& prepared) {
  prepared.options.master.sha256 = identity::sha256;
  if (!config.secured()) return {};
  auto own = OwnIdentity::open(config);
  if (!own) return tl::unexpected<Error>(own.error());
  prepared.own = std::move(*own);
  prepared.options.certificate = prepared.own->certificate();
  if (!config.is_master()) return {};
  auto issuing = prepared.own->issuing();
  if (!issuing) return tl::unexpected<Error>(issuing.error());
  prepared.options.master.issuing = std::move(*issuing);
  return {};
}

WorkloadContext load_context(const Config& config, const std::string& cluster_id) {
  if (const Status published = publish_ca_certificates(config); !published) {
    say(Level::Warning, published.error().text);
  }
  WorkloadContext context = workload_context(config);
  context.cluster_id = cluster_id;
  return context;
}

// What the node tells of its limits; the journal gets what else its workloads lack.
std::vector<std::string> ask_launcher(WorkloadContext& context, const Config& config) {
  // Connected now, because its socket accepts nobody once a shutdown has begun, and hooks run then.
  if (context.root_launcher != context.launcher) {
    if (const auto reached = context.root_launcher->shortcomings(); !reached)
      say(Level::Warning, reached.error().text);
  }
  const Result<workloads::Shortcomings> lacks = context.launcher->shortcomings();
  context.files_closed = !lacks || !lacks->isolation_error;
  if (!lacks) {  // each start asks again, and tells what it cannot keep
    say(Level::Warning, lacks.error().text);
    return workloads::limits_text({});
  }
  if (lacks->isolation_error && config.allow_workloads) {
    say(Level::Warning,
        "this agent may not hide its files from workloads (" + lacks->isolation_error->text +
            "): " +
            (config.allow_root_workloads ? "those of its own user can read them"
                                         : "with allow_root_workloads: false none is started"));
  }
  return workloads::limits_text(lacks->unenforced);
}

// What a master goes on with. A history that cannot be read says so when it is to be written.
std::optional<Leaderless> leaderless_of(collector::SqliteHistory& history) {
  const auto newest = history.newest(kLeaderlessSeries);
  return leaderless_before(newest ? *newest : std::nullopt, wall_now());
}

// Longer than most networks need, and no longer than people wait for a service or a boot.
constexpr auto kAddressPatience = std::chrono::seconds(90);
// For all else that a start takes: the unit's TimeoutStartSec=.
constexpr auto kStartPatience = std::chrono::seconds(60);

// Those that this machine has, for people. Load balancers have thousands, and systemd takes no
// message of more than 4096 bytes.
std::string own_text(std::vector<std::string> own, bool with_ipv6) {
  constexpr std::size_t kNamed = 10;
  if (!with_ipv6) std::erase_if(own, is_ipv6);
  std::string text;
  for (std::size_t at = 0; at < std::min(own.size(), kNamed); ++at) {
    text += (at == 0 ? "" : ", ") + own[at];
  }
  return own.size() <= kNamed ? text
                              : text + " and " + std::to_string(own.size() - kNamed) + " more";
}

Status await_one(const std::string& key, const std::string& ip) {
  if (ip.empty() || has_address(ip)) return {};
  const std::vector<std::string> own = own_addresses();
  const bool tentative = is_ipv6(ip) && std::find(own.begin(), own.end(), ip) != own.end();
  if (!tentative && !systemd_listens()) return {};  // whoever started it is told at once
  const std::string missing = tentative ? "the address " + ip + " (" + key +
                                              ") is tentative, as long as its link is down " +
                                              "or another host may have it"
                                        : "this machine has no address " + ip + " (" + key +
                                              "), only " + own_text(own, is_ipv6(ip));
  const std::string waits = missing + ": waiting for it";
  say(Level::Warning, waits);
  notify_systemd("STATUS=" + waits + "\n" + extend_timeout_line(kAddressPatience + kStartPatience));
  if (await_address(ip, kAddressPatience)) return {};
  if (pending_stop_signal() != 0)
    return fail(Code::Unavailable, missing + ": asked to stop before it came");
  return fail(Code::Unavailable,
              missing + ", after 90 seconds: set " + key + ", or look at the network");
}

Result<Prepared> lock_data(const Config& config) {
  constexpr fs::perms kOwner = fs::perms::owner_all | fs::perms::group_read | fs::perms::group_exec;
  if (Status made = make_directory(config.data_dir, kOwner); !made) {
    return tl::unexpected(made.error());
  }
  if (Status made = make_directory(config.data_dir + "/logs", kOwner); !made) {
    return tl::unexpected(made.error());
  }
  Prepared prepared;
  auto lock = lock_file(config.data_dir + "/lock");
  if (!lock) return tl::unexpected(lock.error());
  prepared.lock = std::move(*lock);
  return prepared;
}

// Takes away those of copies that nobody knows any more.
void find_files(Prepared& prepared) {
  const std::string& directory = prepared.options.files_dir = prepared.context.files_dir;
  configuration::PosixFiles files(directory, prepared.context.files_closed);
  if (!files.open()) return;  // said by the first copy that needs it
  std::set<InstanceId> unknown = files.instances();
  for (RecoveredInstance& one : prepared.recovered.instances) {
    rpc::Assignment& copy = one.stored.assignment;
    unknown.erase(copy.instance);
    if (const std::uint64_t seen = files.seen(copy.instance); seen != 0) copy.files_seen = seen;
  }
  for (const InstanceId instance : unknown) {
    if (const Status gone = files.remove(instance); !gone) say(Level::Warning, gone.error().text);
  }
  prepared.recovered.config_items = files.kept();
}

Status load_vault(const Config& config, Prepared& prepared) {
  auto vault = open_vault(config);
  if (!vault) return tl::unexpected(vault.error());
  if (!vault->trouble.empty())
    say(Level::Error, "this master has no key for secrets: " + vault->trouble);
  prepared.options.info.secret_keys = vault->keys;
  prepared.options.master.coordinator.vault = std::move(*vault);
  return {};
}

// A master applies its log only after an election, for which it needs a valid certificate.
void renew_from_log(const Config& config, const raft::Stored& log, Prepared& prepared) {
  if (!prepared.own || !is_out_of_date(prepared.own->certificate(), wall_now())) return;
  const auto renewed = failover::replay(log, protobuf_codec()).and_then([&](const auto& state) {
    return renew_as_master(config, state, *prepared.own, wall_now());
  });
  if (!renewed)
    say(Level::Error, "this master cannot renew its own certificate: " + renewed.error().text);
  prepared.options.certificate = prepared.own->certificate();
}

// Those that still run. Pre: lock_data().
Status find_workloads(const Config& config, Prepared& prepared) {
  auto instances = workloads::SqliteInstances::open(config.data_dir + "/instances.db",
                                                    workloads::kernel_boot_id());
  if (!instances) return tl::unexpected(instances.error());
  prepared.instances = std::make_unique<workloads::SqliteInstances>(std::move(*instances));
  auto stored = prepared.instances->load();
  if (!stored) return tl::unexpected(stored.error());
  auto cluster = prepared.instances->cluster();
  if (!cluster) return tl::unexpected(cluster.error());
  prepared.recovered.cluster_id = std::move(*cluster);
  prepared.context = load_context(config, prepared.recovered.cluster_id);
  prepared.options.info.volumes = prepared.context.volumes;
  prepared.options.info.limits = ask_launcher(prepared.context, config);
  const auto fencing = prepared.context.fencing = open_fencing(prepared.context);
  prepared.options.info.fencers = fencing->names(!fencing->unit.empty());
  prepared.recovered.instances = recover(std::move(*stored), prepared.context);
  kill_leftover_probes(prepared.context);
  return {};
}

// The first master's configuration names only itself. Without its log it would form a second
// cluster, so it joins the other masters that its data directory remembers.
void prefer_remembered_masters(Prepared& prepared) {
  NodeOptions& options = prepared.options;
  const bool is_alone = options.masters.size() == 1 && options.masters.contains(options.info.name);
  if (!is_alone || !prepared.recovered.consensus.has_no_log()) return;
  std::map<NodeName, Address> others;
  for (const rpc::MasterAddress& master : prepared.recovered.masters) {
    if (master.name != options.info.name) others[master.name] = master.rpc;
  }
  if (!others.empty()) options.masters = std::move(others);
}

}  // namespace

Status await_addresses(const Config& config) {
  const Status own = await_one("listen.address", config.listen.address);
  return own ? await_one("metrics.listen", config.metrics.listen.host) : own;
}

collector::HostRoots host_roots(const MetricsConfig& metrics) {
  return {metrics.procfs, metrics.sysfs, metrics.rootfs};
}

collector::PosixRelay::Limits relay_limits(const MetricsConfig& metrics) {
  collector::PosixRelay::Limits limits;
  limits.each = metrics.deadline;
  limits.overtaken_after = std::min(limits.overtaken_after, limits.each);
  return limits;
}

Result<Prepared> prepare_workloads(const Config& config) {
  auto prepared = lock_data(config);
  if (!prepared) return prepared;
  if (Status found = find_workloads(config, *prepared); !found) {
    return tl::unexpected<Error>(found.error());
  }
  return prepared;
}

Result<Prepared> prepare(const Config& config) {
  auto made = lock_data(config);
  if (!made) return made;
  Prepared& prepared = *made;
  auto here = circumstances(config);
  if (!here) return tl::unexpected(here.error());
  prepared.options = node_options(config, *here);
  prepared.options.check_probes_at_once = check_probes_at_once();
  if (Status own = load_identity(config, prepared); !own) {
    return tl::unexpected<Error>(own.error());
  }

  auto choices = collector_options(config.metrics);
  if (!choices) return tl::unexpected(choices.error());
  prepared.collectors = std::move(*choices);

  if (Status found = find_workloads(config, prepared); !found) {
    return tl::unexpected<Error>(found.error());
  }
  find_files(prepared);
  auto masters = load_masters(config.data_dir + "/masters");
  if (!masters) say(Level::Warning, masters.error().text);
  if (masters) prepared.recovered.masters = std::move(*masters);
  auto services = discovery::load_services(config.data_dir);
  if (!services) say(Level::Warning, services.error().text);
  if (services) prepared.recovered.services = std::move(*services);
  auto checks = health::load_checks(check_files(prepared.context));
  if (!checks) say(Level::Warning, checks.error().text);
  if (checks) prepared.recovered.checks = std::move(*checks);

  if (config.history.interval > Duration::zero()) {
    prepared.history.emplace(config.data_dir + "/history.db", config.history);
  }
  if (!config.is_master()) return made;
  const std::string path = config.data_dir + "/consensus.db";
  if (failover::was_retired(path)) {
    say(Level::Warning,
        "this node was a master and was taken away: it is an agent now; to make it a "
        "master again, remove " +
            path + ".retired* and restart it");
    prepared.options.info.master = false;
    return made;
  }
  if (Status keys = load_vault(config, prepared); !keys) return tl::unexpected(keys.error());
  auto log = failover::SqliteLog::open(path, config.cluster);
  if (!log) return tl::unexpected(log.error());
  prepared.log = std::move(*log);
  auto consensus = prepared.log->load();
  if (!consensus) return tl::unexpected(consensus.error());
  renew_from_log(config, *consensus, prepared);
  prepared.recovered.consensus = std::move(*consensus);
  prefer_remembered_masters(prepared);
  if (prepared.history) prepared.recovered.leaderless = leaderless_of(*prepared.history);
  prepared.recovered.last_ran = last_alive_time(config.data_dir);
  return made;
}

int exit_code(const Error& error) {
  switch (error.code) {
    case Code::Unavailable:
    case Code::Exhausted:
    case Code::Timeout:
    case Code::Internal: return 1;
    default: return 78;
  }
}

Result<std::shared_ptr<health::OpensslSealer>> open_sealer(const Config& config) {
  if (config.gossip.keyring.empty()) return std::shared_ptr<health::OpensslSealer>();
  const auto ring = health::load_keyring(config.gossip.keyring);
  if (!ring) return tl::unexpected(ring.error());
  auto sealer = health::OpensslSealer::make(ring->keys());
  if (!sealer) return tl::unexpected(sealer.error());
  return std::shared_ptr<health::OpensslSealer>(std::move(*sealer));
}

Result<configuration::Vault> open_vault(const Config& config) {
  std::string path = config.secrets.keyring;
  if (path.empty()) return configuration::Vault{};
  if (!path.starts_with('/')) {
    const char* const credentials = ::secure_getenv("CREDENTIALS_DIRECTORY");
    if (credentials == nullptr) {
      return configuration::Vault{.trouble = "secrets.keyring names the credential " + path +
                                             ", and systemd has given none"};
    }
    path = credentials + ("/" + path);
  }
  const auto ring = health::load_keyring(path);
  if (!ring) {
    const std::string why = "secrets.keyring: " + ring.error().text;
    if (ring.error().code == Code::NotFound) return configuration::Vault{.trouble = why};
    return fail(ring.error().code, why);
  }
  std::vector<configuration::VaultKey> keys;
  for (const health::RingKey& key : ring->keys())
    keys.emplace_back(health::key_id_text(health::key_id(key)), key);
  return configuration::make_vault(keys);
}

Status reload_sealer(const Config& config, health::OpensslSealer& sealer) {
  const auto refuse = [](const Error& error) {
    return fail(error.code, "keyring not reloaded, the keys stay as they were: " + error.text);
  };
  const auto ring = health::load_keyring(config.gossip.keyring);
  if (!ring) return refuse(ring.error());
  if (const Status taken = sealer.rekey(ring->keys()); !taken) return refuse(taken.error());
  return {};
}

std::string sealer_text(const Config& config, const health::OpensslSealer& sealer) {
  const auto ids = sealer.key_ids();
  const std::size_t others = ids.size() - 1;
  std::string text = "keyring " + config.gossip.keyring + ", key ";
  text += health::key_id_text(ids.front()) + " encrypts";
  if (others > 0)
    text += ", " + std::to_string(others) + (others == 1 ? " more decrypts" : " more decrypt");
  return text;
}

}  // namespace muster::agent
