// Which values might travel? Any: every field of every list in base/wire filled at random, from one
// seed.
//
// Values are within the limits that decoders check, so that each of them must survive a round trip.
// Test code; not thread-safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "base/rng.h"
#include "base/wire/frame_fields.h"
#include "base/wire/gossip_fields.h"

namespace muster {

class RandomValues {
 public:
  explicit RandomValues(Rng& rng) : rng_(rng) {}

  gossip::Packet packet() { return any<gossip::Packet>(); }
  gossip::Sync sync() { return any<gossip::Sync>(); }
  gossip::Claim claim() { return any<gossip::Claim>(); }
  rpc::Assignment assignment() { return any<rpc::Assignment>(); }
  Revision revision() { return any<Revision>(); }
  Setback setback() { return any<Setback>(); }
  ClusterState state() {
    ClusterState state;
    protobuf::StoredRequests none;
    fill<ClusterState>(state, none);
    for (std::size_t left = below(40); left > 0; --left) {
      RequestRecord request{.id = text(40)};
      if (state.requests.contains(request.id)) continue;
      if (flag()) {
        request = {.id = request.id,
                   .index = 1 + number() / 2,
                   .text = text(40),
                   .token = number(),
                   .error = flag() ? std::optional(any<Error>()) : std::nullopt,
                   .asked = number(),
                   .done_ms = number()};
      }
      state.requests.remember(request, kRequestsMax);
    }
    RequestClock clock;
    fill_value(clock.ms, Plain{});
    fill_value(clock.last, Plain{});
    state.requests.set_clock(clock);
    return state;
  }

  // `alternative` is the index in the variant, below its kCommands, kFrames or kMessages.
  static constexpr std::size_t kCommands = CommandBody::kSize;
  Command command(std::size_t alternative) {
    auto command = any<Command>();
    command.body = alternative_of<CommandBody>(alternative);
    return command;
  }
  static constexpr std::size_t kFrames = rpc::Frame::kSize;
  rpc::Frame frame(std::size_t alternative) { return alternative_of<rpc::Frame>(alternative); }
  static constexpr std::size_t kMessages = raft::Message::kSize;
  raft::Message message(std::size_t alternative) {
    return alternative_of<raft::Message>(alternative);
  }

 private:
  using Plain = protobuf::Plain;

  std::size_t below(std::size_t n) { return static_cast<std::size_t>(rng_.below(n)); }
  bool flag() { return rng_.chance(50); }
  // Of every length on the wire, not only long ones.
  std::uint64_t number() { return rng_.next() >> rng_.below(64); }
  std::string name() {
    static constexpr std::string_view kInner = "abcdefghijklmnopqrstuvwxyz0123456789.-";
    const auto letter = [&] { return static_cast<char>('a' + below(26)); };
    std::string name(1, letter());
    for (std::size_t left = below(10) == 0 ? 61 : below(8); left > 0; --left) {
      name += kInner[below(kInner.size())];
    }
    return name + letter();
  }
  // Any bytes: not UTF-8, and with zeros. Short, but for one in ten.
  std::string text(std::size_t most) {
    std::string text(below(1 + std::min<std::size_t>(most, below(10) == 0 ? 300 : 30)), '\0');
    for (char& c : text) c = static_cast<char>(rng_.next());
    return text;
  }

  std::string fit(const protobuf::Text& rule) { return text(rule.bytes_max); }
  std::string fit(protobuf::Host /*rule*/) { return "10.0." + std::to_string(below(256)) + name(); }
  std::string fit(protobuf::Name /*rule*/) { return name(); }
  std::string fit(protobuf::NameOrNone /*rule*/) { return flag() ? name() : ""; }

  template <class V, class Rule>
  void fill_value(V& value, const Rule& rule) {
    if constexpr (requires { value.has_value(); }) {
      if (flag()) fill_value(value.emplace(), rule);
    } else if constexpr (requires { protobuf::Message<V>::kFields; }) {
      if (!std::is_same_v<Rule, protobuf::Optional> || rng_.chance(75)) value = any<V>();
    } else if constexpr (std::is_same_v<V, Blob>) {
      value = std::make_shared<const std::string>(fit(rule));
    } else if constexpr (std::is_same_v<V, std::string>) {
      value = fit(rule);
    } else if constexpr (std::is_same_v<V, bool>) {
      value = flag();
    } else if constexpr (std::is_enum_v<V>) {
      value = protobuf::kEnumerators<V>[below(protobuf::kEnumerators<V>.size())];
    } else if constexpr (std::is_same_v<V, WallTime>) {
      value = WallTime(std::chrono::milliseconds(rng_.below(253402300800000ULL)));
    } else if constexpr (std::is_same_v<V, Duration>) {
      value = rng_.below(Duration(std::chrono::years(100)));
    } else if constexpr (std::is_same_v<Rule, protobuf::Range>) {
      const auto values = static_cast<std::uint64_t>(rule.most - rule.least) + 1;
      value = static_cast<V>(rule.least + static_cast<std::int64_t>(number() % values));
    } else if constexpr (std::is_same_v<Rule, protobuf::Version>) {
      value = 1 + static_cast<V>(below(rule.most));
    } else if constexpr (std::is_same_v<Rule, protobuf::DefaultsTo>) {
      value = flag() ? rule.value : 1 + static_cast<V>(number()) / 2;
    } else {
      value = std::is_same_v<Rule, protobuf::Fixed> && flag() ? 0 : static_cast<V>(number());
    }
  }

  template <class Part, class T, class Key>
  void fill_part(const Part& part, T& value, Key& key) {
    auto& member = protobuf::part_of(part.member, value, key);
    using V = std::remove_cvref_t<decltype(member)>;
    if constexpr (std::is_same_v<V, gossip::ProtocolRange>) {
      const auto min = static_cast<std::uint32_t>(1 + below(3));
      if (flag()) member = {.min = min, .max = min + static_cast<std::uint32_t>(below(1000))};
    } else if constexpr (requires {
                           part.parts;
                           member.use_count();
                         }) {
      if (flag()) return;
      auto made = std::make_shared<protobuf::GroupOf<decltype(part.member)>>();
      fill_parts(part.parts, *made, key);
      member = std::move(made);
    } else if constexpr (requires { part.parts; }) {
      fill_parts(part.parts, member, key);
    } else if constexpr (requires { part.numbers; }) {
      member = alternative_of<V>(below(V::kSize));
    } else if constexpr (requires { part.key; }) {
      for (std::size_t left = below(6); left > 0; --left) {
        typename V::key_type name{};
        typename V::mapped_type entry{};
        fill<protobuf::EntryOf<Part, V>>(entry, name);
        if constexpr (!std::is_same_v<decltype(part.key), protobuf::OfKey>) name = entry.*part.key;
        if (member.contains(name)) continue;
        if constexpr (requires { part.bytes; }) {
          value.*part.bytes += name.size() + entry.value->size();
          member.put(name, entry);
        } else if constexpr (requires { member.put(name, entry); }) {
          member.put(name, entry);
        } else {
          member.emplace(name, entry);
        }
      }
    } else if constexpr (requires { part.rule.key_bytes_max; }) {
      for (std::size_t left = below(4); left > 0; --left) {
        const std::pair pair{text(part.rule.key_bytes_max), text(part.rule.value_bytes_max)};
        if constexpr (std::is_same_v<V, AlertTexts>) {
          member.set(pair.first, pair.second);
        } else {
          member.insert(member.end(), pair);
        }
      }
    } else if constexpr (requires { part.most; }) {
      for (std::size_t left = below(6); left > 0; --left) {
        typename V::value_type one{};
        fill_value(one, part.rule);
        member.push_back(one);
      }
    } else if constexpr (requires { part.rule.flag; }) {
      if (!(value.*part.rule.flag)) fill_value(member, Plain{});
    } else if constexpr (requires { part.number; }) {
      fill_value(member, part.rule);
    }
  }
  template <class T, class Key, class All>
  void fill_parts(const All& parts, T& value, Key& key) {
    parts.each([&](const auto& part) {
      constexpr bool kStored = std::is_same_v<Key, protobuf::StoredRequests>;
      if constexpr (!kStored || requires { value.*part.member; }) fill_part(part, value, key);
    });
  }
  template <class M, class T, class Key>
  void fill(T& value, Key& key) {
    fill_parts(protobuf::Message<M>::kFields.parts, value, key);
    if constexpr (requires(protobuf::Reader reader) {
                    protobuf::Hooks<M>::arrive(value, key, reader);
                  }) {
      protobuf::Reader reader(Code::Internal, "random value");
      protobuf::Hooks<M>::arrive(value, key, reader);
      CHECK(!reader.failed());
    }
  }
  template <class T>
  T any() {
    T value{};
    protobuf::NoKey none;
    fill<T>(value, none);
    return value;
  }
  template <class OneOf>
  OneOf alternative_of(std::size_t alternative) {
    OneOf value;
    const auto make = [&]<std::size_t... i>(std::index_sequence<i...> /*all*/) {
      ((i == alternative ? void(value = any<typename OneOf::template At<i>>()) : void()), ...);
    };
    make(std::make_index_sequence<OneOf::kSize>());
    return value;
  }

  Rng& rng_;
};

}  // namespace muster
