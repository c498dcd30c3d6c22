// The table of all settings in muster.yaml, with one row for each setting.
//
// Pure. The table drives reading (agent/config/yaml_settings.h), reloads
// (agent/config/live_settings.h) and the config set `agents` (agent/config/yaml_layers.h).
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "agent/config/config.h"

namespace muster::agent::setting_table {

// The formats in which a value is written. Each points to the member that holds the value.
struct Text {
  std::string* member;
};
struct Name {  // converted to lower case
  std::string* member;
};
struct Domain {  // a Name whose final dot is removed
  std::string* member;
};
struct Host {
  std::string* member;
};
struct Pattern {  // a regular expression
  std::string* member;
};
struct Flag {
  bool* member;
};
struct Time {
  Duration* member;
};
struct Size {
  std::uint64_t* member;
};
struct Cpu {
  std::uint32_t* member;
};
struct Count {
  std::uint32_t* member;
  std::uint32_t min;
  std::uint32_t max;
};
struct Port {
  std::uint16_t* member;
};
struct HostPort {
  Address* member;
  std::uint16_t default_port;
};
struct Network {
  std::optional<IpPrefix>* member;
};
struct Networks {
  std::vector<IpPrefix>* member;
};
struct TextMap {
  std::map<std::string, std::string>* member;
};
struct CollectorNames {
  std::vector<std::string>* member;
};
struct FloatingIp {
  FloatingAddress* member;
};
struct Receivers {
  std::vector<AlertReceiver>* member;
};
struct Seeds {
  std::vector<Address>* member;
  const ListenConfig* listen;  // has the default port, so `listen` must be read first
};
struct Masters {
  std::vector<MasterConfig>* member;
  const ListenConfig* listen;  // as in Seeds
};
struct Profile {  // reading the profile resets `swim` to the profile's values
  std::string* member;
  health::SwimOptions* swim;
};
template <class T>
struct ProfileOverride {  // problems() checks the range
  T* member;
  T min;
  T max;
  T preset;  // the value in the profile that the configuration had when the row was made
};
using Format =
    std::variant<Text, Name, Domain, Host, Pattern, Flag, Time, Size, Cpu, Count, Port, HostPort,
                 Network, Networks, TextMap, CollectorNames, FloatingIp, Receivers, Seeds, Masters,
                 Profile, ProfileOverride<Duration>, ProfileOverride<int>>;

enum class Reload { Live, Restart };

// Whether the masters may distribute a setting in the config set `agents`. Only Shared settings may
// be distributed. The other values select the advice for a user who puts the setting there.
enum class Scope {
  Shared,  // must be Live and in one of kSharedSections, and is never a port or a path
  PerNode,
  SameOnAllNodes,
  DescribesNode,
  Alerting,
  Local,  // no advice
};

struct Row {
  std::string_view key;  // a string literal with the whole path: "log.level"
  Format format;
  Reload reload;
  Scope scope;

  [[nodiscard]] std::string_view section() const { return key.substr(0, key.find('.')); }
};
using Rows = std::vector<Row>;

// The sections that have shared settings, in the order in which they are shown.
inline constexpr std::array<std::string_view, 5> kSharedSections{"log", "logs", "history",
                                                                 "snapshots", "metrics"};

// The rows point into `config`. Their order is always the same: the order in which settings are
// read, and in which a reload reports them.
[[nodiscard]] Rows rows(Config& config);
// The rows with Scope::Shared, in the order of kSharedSections.
[[nodiscard]] Rows shared_rows(Config& config);

}  // namespace muster::agent::setting_table
