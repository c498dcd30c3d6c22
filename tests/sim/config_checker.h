// Does a version of the agents' configuration stay within its step? Does a copy restart only for
// something new?
//
// Told by World of what happens. In the simulator a version of `agents` is one file that says what
// it does: "good", "refused", "refused on NODE" or "crashes", and then something to tell it apart.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "host.h"
#include "violations.h"

namespace muster::sim {

[[nodiscard]] std::string nature_of(const AgentsConfig& config);  // "good" for none
[[nodiscard]] bool is_refused(const AgentsConfig& config, const NodeName& node);
[[nodiscard]] std::string files_text(const std::map<std::string, std::string>& files);
// In place of the library: a template is itself, and then the values of its keys.
[[nodiscard]] Result<std::string> plain_render(std::string_view text,
                                               const configuration::Sources& sources);

class ConfigChecker {
 public:
  ConfigChecker(const std::vector<NodeName>& names, Violations& violations)
      : names_(names), violations_(violations) {}

  void given(HostId id, const AgentsConfig& config, bool promoted, Instant now);
  void ended(HostId id, Instant now);  // its agent
  void restarts(InstanceId instance, const std::string& files) { restarted_[instance] = files; }
  void started(HostId id, InstanceId instance, const std::string& files, Instant now);
  void signalled(HostId id, std::uint64_t life, const Process& process, const std::string& files,
                 Instant now);

 private:
  struct Attempt {
    std::vector<HostId> given;  // in their order
    std::map<HostId, Instant> since;
    std::map<HostId, Duration> longest;
  };
  void add(HostId id, const char* rule, const std::string& text, Instant now);

  const std::vector<NodeName>& names_;
  Violations& violations_;
  std::map<std::uint64_t, Attempt> attempts_;
  std::map<InstanceId, std::string> restarted_;      // with these files
  std::map<std::int64_t, std::uint64_t> signalled_;  // by pid: the life of who did it last
};

// Of a host in a calm cluster with this state: what is not as the newest versions say.
[[nodiscard]] std::string config_disagreement(const Host& host, const ClusterState& state);

}  // namespace muster::sim
