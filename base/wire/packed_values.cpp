// Packs the items of the cluster state's PackedLists (base/packed_list.h).
//
// Pure. Packing follows the field lists, which name every member of a struct, so a new member
// cannot be forgotten here.
#include <type_traits>

#include "base/model/cluster_state.h"
#include "base/packing.h"
#include "base/wire/state_fields.h"

namespace muster {
namespace {

template <class V, class Visit>
void for_each_member(V& value, const Visit& visit) {
  protobuf::Message<std::remove_const_t<V>>::kFields.parts.each([&](const auto& part) {
    if constexpr (requires { value.*part.member; }) visit(value.*part.member);
  });
}

template <class V>
void pack_value(const V& value, Packer& out) {
  if constexpr (std::is_same_v<V, std::string>) {
    out.text(value);
  } else if constexpr (std::is_same_v<V, WallTime>) {
    pack_value(value.time_since_epoch().count(), out);
  } else if constexpr (std::is_same_v<V, Duration>) {
    pack_value(value.count(), out);
  } else if constexpr (std::is_integral_v<V> || std::is_enum_v<V>) {
    out.number(static_cast<std::uint64_t>(value));
  } else if constexpr (requires { value.has_value(); }) {
    pack_value(value.has_value(), out);
    if (value) pack_value(*value, out);
  } else if constexpr (requires { value.second; }) {
    pack_value(value.first, out);
    pack_value(value.second, out);
  } else if constexpr (requires { value.begin(); }) {
    out.number(value.size());
    for (const auto& element : value) pack_value(element, out);
  } else {
    for_each_member(value, [&](const auto& member) { pack_value(member, out); });
  }
}

template <class V>
void unpack_value(Unpacker& in, V& value) {
  if constexpr (std::is_same_v<V, std::string>) {
    value = in.text();
  } else if constexpr (std::is_same_v<V, WallTime>) {
    value = WallTime(WallTime::duration(static_cast<WallTime::rep>(in.number())));
  } else if constexpr (std::is_same_v<V, Duration>) {
    value = Duration(static_cast<Duration::rep>(in.number()));
  } else if constexpr (std::is_integral_v<V> || std::is_enum_v<V>) {
    value = static_cast<V>(in.number());
  } else if constexpr (requires { value.has_value(); }) {
    value.reset();
    if (in.number() != 0) unpack_value(in, value.emplace());
  } else if constexpr (requires { value.second; }) {
    unpack_value(in, value.first);
    unpack_value(in, value.second);
  } else if constexpr (requires { typename V::mapped_type; }) {
    value.clear();
    for (std::uint64_t left = in.number(); left > 0; --left) {
      std::pair<typename V::key_type, typename V::mapped_type> entry;
      unpack_value(in, entry);
      value.emplace_hint(value.end(), std::move(entry));
    }
  } else if constexpr (requires { value.begin(); }) {
    value.resize(in.number());
    for (auto& element : value) unpack_value(in, element);
  } else {
    for_each_member(value, [&](auto& member) { unpack_value(in, member); });
  }
}

}  // namespace

void pack(const Revision& revision, Packer& out) { pack_value(revision, out); }
void unpack(Unpacker& in, Revision& revision) { unpack_value(in, revision); }

void pack(const Setback& setback, Packer& out) { pack_value(setback, out); }
void unpack(Unpacker& in, Setback& setback) { unpack_value(in, setback); }

}  // namespace muster
