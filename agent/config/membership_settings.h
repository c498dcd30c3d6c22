// Lists the settings of failure detection, with their allowed ranges.
//
// Pure. Each setting has one row, which agent/config/yaml_config.cpp uses to read it and
// agent/config/config.cpp uses to validate it. health/membership/swim_types.h describes the
// settings.
#pragma once

#include <array>
#include <variant>

#include "base/time.h"
#include "health/membership/swim_types.h"

namespace muster::agent {

template <class Value>
struct SwimSetting {
  Value health::SwimOptions::*member;
  Value min;
  Value max;
};
struct MembershipSetting {
  const char* key;
  std::variant<SwimSetting<Duration>, SwimSetting<int>> value;
};

namespace membership_settings {
using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;
using Time = SwimSetting<Duration>;
using Number = SwimSetting<int>;
using Swim = health::SwimOptions;

inline constexpr std::array<MembershipSetting, 13> kAll{{
    {"probe_interval", Time{&Swim::probe_interval, milliseconds(20), minutes(1)}},
    {"probe_timeout", Time{&Swim::probe_timeout, milliseconds(10), minutes(1)}},
    {"indirect_checks", Number{&Swim::indirect_checks, 0, 16}},
    {"suspicion_mult", Number{&Swim::suspicion_mult, 2, 20}},
    {"suspicion_max_mult", Number{&Swim::suspicion_max_mult, 1, 20}},
    {"gossip_interval", Time{&Swim::gossip_interval, milliseconds(10), seconds(10)}},
    {"gossip_fanout", Number{&Swim::gossip_fanout, 1, 16}},
    {"retransmit_mult", Number{&Swim::retransmit_mult, 1, 20}},
    {"push_pull_interval", Time{&Swim::push_pull_interval, seconds(1), hours(1)}},
    {"reconnect_interval", Time{&Swim::reconnect_interval, seconds(1), hours(1)}},
    {"join_retry", Time{&Swim::join_retry, milliseconds(10), minutes(1)}},
    {"join_retry_max", Time{&Swim::join_retry_max, milliseconds(10), minutes(10)}},
    {"tombstone", Time{&Swim::tombstone, minutes(1), hours(24 * 30)}},
}};
}  // namespace membership_settings

}  // namespace muster::agent
