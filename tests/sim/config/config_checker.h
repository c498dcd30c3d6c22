// Checks that a version of the agents' configuration reaches no more nodes than its rollout step
// allows, and that an instance restarts only for new files.
//
// World reports what happens to this checker. In the simulator, a version of the config set
// `agents` is one file that names its behaviour: "good", "refused", "refused on NODE" or "crashes".
// A suffix makes each version unique.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tests/sim/world/host.h"
#include "tests/sim/world/violations.h"

namespace muster::sim {

[[nodiscard]] std::string behaviour_of(const AgentsConfig& config);  // "good" if it has no file
[[nodiscard]] bool is_refused(const AgentsConfig& config, const NodeName& node);
[[nodiscard]] std::string files_text(const std::map<std::string, std::string>& files);
// Replaces the real template engine. The output is the template's text, followed by the values of
// its keys.
[[nodiscard]] Result<std::string> plain_render(std::string_view text,
                                               const configuration::Sources& sources);

class ConfigChecker {
 public:
  ConfigChecker(const std::vector<NodeName>& names, Violations& violations)
      : names_(names), violations_(violations) {}

  void given(HostId id, const AgentsConfig& config, bool promoted, Instant now);
  void ended(HostId id, Instant now);  // the host's agent has exited
  void restarts(InstanceId instance, const std::string& files) { restarted_[instance] = files; }
  void started(HostId id, InstanceId instance, const std::string& files, Instant now);
  void signalled(HostId id, std::uint64_t life, const Process& process, const std::string& files,
                 Instant now);

 private:
  struct Attempt {
    std::vector<HostId> given;  // the hosts that got the version, in order
    std::map<HostId, Instant> since;
    std::map<HostId, Duration> longest;
  };
  void add(HostId id, const char* rule, const std::string& text, Instant now);

  const std::vector<NodeName>& names_;
  Violations& violations_;
  std::map<std::uint64_t, Attempt> attempts_;
  std::map<InstanceId, std::string> restarted_;  // the files with which each was restarted
  // By pid: the Host::life of the agent that last signalled the process.
  std::map<std::int64_t, std::uint64_t> signalled_;
};

// Describes how a host differs from the newest versions in `state`, or returns an empty string.
// Pre: the cluster has no faults.
[[nodiscard]] std::string config_disagreement(const Host& host, const ClusterState& state);

}  // namespace muster::sim
