#include "agent/runtime/host/posix_self_inspection.h"

#include <filesystem>
#include <tuple>
#include <utility>

#include <fcntl.h>
#include <sys/stat.h>

#include "agent/net/posix_clock.h"
#include "alerting/problems/components.h"
#include "api/redaction.h"
#include "base/io/posix_file.h"
#include "base/quantity.h"
#include "configuration/vault.h"
#include "failover/consensus/posix_snapshots.h"
#include "identity/openssl_certificate.h"

namespace muster::agent {
namespace {

constexpr std::chrono::days kCaWarning{90};
constexpr std::chrono::days kSnapshotAgeMax{1};

constexpr const char* kAliveFile = "/alive";  // an empty file; only its modification time matters

// If this fails, an outage is measured from an earlier time. A failing disk is reported elsewhere.
void touch_alive_file(const std::string& data_dir) {
  const Descriptor file(
      ::open((data_dir + kAliveFile).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  std::ignore = ::futimens(file.get(), nullptr);
}

bool runs_as_system_service() {
  std::string groups;
  return read_file("/proc/self/cgroup", std::size_t{16} << 10, groups) &&
         groups.find("/system.slice/muster.service") != std::string::npos;
}

// Whether some unit wants or requires muster.service. Links in /run do not survive a reboot.
bool is_unit_enabled() {
  namespace fs = std::filesystem;
  for (const char* units : {"/etc/systemd/system", "/usr/lib/systemd/system"}) {
    std::error_code error;
    for (fs::directory_iterator it(units, error), end; !error && it != end; it.increment(error)) {
      std::error_code missing;
      if (fs::is_symlink(it->path() / "muster.service", missing)) return true;
    }
  }
  return false;
}

}  // namespace

WallTime last_alive_time(const std::string& data_dir) {
  const std::optional<FileStamp> stamp = stamp_of(data_dir + kAliveFile);
  if (!stamp) return {};
  const std::chrono::nanoseconds at(stamp->written_ns);
  return WallTime(std::chrono::floor<WallTime::duration>(at));
}

WallTime ca_expiry(const ClusterState& state) {
  for (const auto& [id, authority] : state.authorities) {
    if (!authority.active) continue;
    if (const auto facts = identity::read_certificate(authority.certificate)) return facts->ends;
  }
  return {};
}

PosixSelfInspection::PosixSelfInspection(const Config& config, std::string file,
                                         std::function<Result<Config>()> read)
    : config_(config),
      file_(std::move(file)),
      read_(std::move(read)),
      loaded_(stamp_of(file_)),
      is_system_service_(runs_as_system_service()) {}

std::vector<ComponentChanged> PosixSelfInspection::run(const View& view,
                                                       Duration snapshot_interval) {
  touch_alive_file(config_.data_dir);
  std::vector<ComponentChanged> found;
  if (read_) found.push_back({"configuration", file_trouble()});
  if (is_system_service_)
    found.push_back({"unit", is_unit_enabled() ? "" : "muster.service is not enabled"});
  check_certificate(view, found);
  const ClusterState* state = view.master ? view.master->state.get() : nullptr;
  const WallTime ca_ends = state != nullptr ? ca_expiry(*state) : WallTime{};
  const bool ca_is_old = ca_ends != WallTime{} && ca_ends < wall_now() + kCaWarning;
  found.push_back({"identity.ca", ca_is_old ? "it expires at " + utc_text(ca_ends) : ""});
  const std::string lack =
      state != nullptr ? configuration::keyring_problem(*state, view.self.secret_keys) : "";
  found.push_back({"secrets.keyring", lack.empty() ? "" : "it " + lack});
  found.push_back(
      {alerting::kSnapshotsOff, state != nullptr ? snapshots_trouble(snapshot_interval) : ""});
  return found;
}

std::string PosixSelfInspection::file_trouble() {
  const std::optional<FileStamp> stamp = stamp_of(file_);
  std::error_code missing;
  // A pipe, which is_other() detects, cannot be read a second time.
  if (stamp == loaded_ || std::filesystem::is_other(file_, missing)) return {};
  const Result<Config> config = read_();
  if (config) {
    loaded_ = stamp;
    return {};
  }
  const std::string& text = config.error().text;
  // Every viewer can read this text, and a value that the message quotes may be a secret.
  const std::size_t end = text.find_first_of("\"'\n");
  return without_secrets(text.substr(0, end)) + (end == std::string::npos ? "" : "...");
}

// A node renews its certificate when a third of its lifetime is left. The renewal is reported as
// late when less than a sixth is left.
void PosixSelfInspection::check_certificate(const View& view,
                                            std::vector<ComponentChanged>& found) const {
  if (!view.certificate_ends) return;
  const WallTime ends = *view.certificate_ends;
  const Duration left = ends - wall_now();
  const bool has_expired = left <= Duration::zero();
  const bool is_late = !has_expired && left < config_.identity.certificate_life / 6;
  found.push_back({"identity", has_expired ? "it expired at " + utc_text(ends) : ""});
  found.push_back({"identity.renewal", is_late ? "it expires at " + utc_text(ends) : ""});
}

std::string PosixSelfInspection::snapshots_trouble(Duration interval) const {
  if (interval != Duration::zero()) return {};
  const std::string& directory = config_.snapshots.dir;
  const auto newest = failover::newest_snapshot(
      directory.empty() ? config_.data_dir + "/snapshots" : directory, config_.cluster);
  return newest && wall_now() < *newest + kSnapshotAgeMax ? "" : "snapshots.interval is 0";
}

}  // namespace muster::agent
