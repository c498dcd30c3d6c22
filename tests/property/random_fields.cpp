// Fills in a command of any kind from its field list, so that a new kind is covered automatically.
#include <iterator>
#include <memory>
#include <string_view>

#include "base/wire/command_fields.h"
#include "tests/property/random_commands.h"

namespace muster::property {
namespace {

class FieldFiller {
 public:
  FieldFiller(const ClusterState& state, WallTime now, Rng& rng)
      : state_(state), now_(now), rng_(rng) {}

  template <class T>
  T message() {
    T value{};
    protobuf::Message<T>::kFields.parts.each([&](const auto& part) {
      if constexpr (requires { value.*part.member; }) fill(value.*part.member, part.name);
    });
    return value;
  }

 private:
  std::string text(std::string_view field) {
    const std::string digit = std::to_string(rng_.below(3));
    if (field == "workload") return "w" + digit;
    if (field == "id") return "i" + digit;
    if (field == "host") return "10.0.0." + digit;
    if (field == "name") return "wnnsci"[rng_.below(6)] + digit;
    return "n" + digit;  // also a valid name for any other field
  }

  std::uint64_t number(std::string_view field) {
    const auto& placements = state_.placements;
    if ((field == "instance" || field == "replaces") && !placements.empty())
      return std::next(placements.begin(), static_cast<long>(rng_.below(placements.size())))->first;
    return rng_.below(4);
  }

  template <class V>
  void fill(V& value, std::string_view field) {
    if constexpr (std::is_same_v<V, WorkloadSpec>) {
      return;  // RandomCommands creates valid specs
    } else if constexpr (std::is_same_v<V, std::string>) {
      value = text(field);
    } else if constexpr (std::is_same_v<V, Blob>) {
      value = std::make_shared<const std::string>(text(field));
    } else if constexpr (std::is_same_v<V, AlertTexts>) {
      value.set("alertname", text(field));
    } else if constexpr (std::is_same_v<V, bool>) {
      value = rng_.chance(50);
    } else if constexpr (std::is_enum_v<V>) {
      value = protobuf::kEnumerators<V>[rng_.below(protobuf::kEnumerators<V>.size())];
    } else if constexpr (std::is_same_v<V, WallTime>) {
      value = now_ + std::chrono::seconds(rng_.below(240)) - std::chrono::seconds(120);
    } else if constexpr (std::is_same_v<V, Duration>) {
      value = std::chrono::seconds(rng_.below(120));
    } else if constexpr (std::is_integral_v<V>) {
      value = static_cast<V>(number(field));
    } else if constexpr (requires { value.has_value(); }) {
      if (rng_.chance(50)) fill(value.emplace(), field);
    } else if constexpr (requires { typename V::mapped_type; }) {
      if (rng_.chance(50)) fill(value[text(field)], field);
    } else if constexpr (requires { value.emplace_back(); }) {
      for (std::uint64_t left = rng_.below(3); left > 0; --left) fill(value.emplace_back(), field);
    } else if constexpr (requires { value.second; }) {
      fill(value.first, field);
      fill(value.second, field);
    } else {
      value = message<V>();
    }
  }

  const ClusterState& state_;
  WallTime now_;
  Rng& rng_;
};

}  // namespace

CommandBody command_of_kind(std::size_t kind, const ClusterState& state, WallTime now, Rng& rng) {
  FieldFiller filler(state, now, rng);
  CommandBody body;
  [&]<std::size_t... i>(std::index_sequence<i...> /*kinds*/) {
    ((i == kind ? void(body = CommandBody(filler.message<CommandBody::At<i>>())) : void()), ...);
  }
  (std::make_index_sequence<kCommandTable.size()>());
  return body;
}

}  // namespace muster::property
