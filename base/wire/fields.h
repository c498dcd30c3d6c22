// Declares how a struct maps to a message of base/wire/wire.proto.
//
// Each struct has one field list, written with MESSAGE in one of the *_fields.h files. Encoding,
// decoding, size limits and the random values of tests are all derived from that list. A list does
// not compile if a member of its struct has no field, if the field numbers do not ascend, or if a
// string or a repeated field has no limit.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/enum_table.h"
#include "base/time.h"
#include "base/variant.h"

namespace muster::protobuf {

// The longest strings that are accepted, in bytes.
inline constexpr std::size_t kHostBytesMax = 255;
inline constexpr std::size_t kMetaBytesMax = 255;         // gossip metadata, sent in datagrams
inline constexpr std::size_t kLabelBytesMax = 1024;       // zones, versions, IDs, label keys
inline constexpr std::size_t kTextBytesMax = 65536;       // explanations, paths, label values
inline constexpr std::size_t kArgumentBytesMax = 131072;  // Linux's own limit for one argument
// The maximum number of elements, for lists that have no tighter limit.
inline constexpr std::uint32_t kTextsMax = 100'000;      // lists of strings or pairs
inline constexpr std::uint32_t kInstancesMax = 100'000;  // lists with one element per instance
inline constexpr std::uint32_t kServersMax = 64;
// For lists in the cluster state that apply() limits, or that earlier releases let grow without a
// limit.
inline constexpr std::uint32_t kAnyCount = std::numeric_limits<std::uint32_t>::max();
// The highest field number; a higher number does not compile.
inline constexpr std::size_t kNumbersMax = 127;

// --- rules: which values a field accepts, and any special encoding ---

struct Plain {};  // numbers, flags, enumerators, times, and submessages that are always written
struct Text {
  std::size_t bytes_max;
};
struct Host {};        // printable, and at most kHostBytesMax bytes
struct Name {};        // must pass valid_name()
struct NameOrNone {};  // a valid name, or empty
struct Range {
  std::int64_t least;
  std::int64_t most;
};
struct Version {  // 1 to `most`; a higher version is refused as written by a newer muster
  std::uint32_t most;
};
struct Fixed {};     // encoded as fixed64: for digests and IDs, whose values are large
struct Zigzag {};    // encoded as sint64
struct Inverted {};  // a flag that is written negated, so it is true if the field is absent
struct ZeroBased {
};  // an enum that is numbered from 0, so an absent field means its first enumerator
struct DefaultsTo {  // a number that has this value if the field is absent
  std::uint32_t value;
};
// An optional number that earlier versions stored with their default filled in. That value stands
// for "unset", and `stand_in` for that value.
struct FormerDefault {
  std::uint64_t value;
  std::uint64_t stand_in;
};
struct Required {};  // a submessage that must be present, or the message is refused
template <class T>
struct RequiredUnless {  // like Required, but the submessage is omitted if this flag is set
  bool T::*flag;
};
struct Optional {};  // a submessage that is omitted if it equals its default

// --- pseudo-members, for a value that is stored under a key ---

struct WholeValue {};  // the whole value
struct OfKey {};       // the key of the value
inline constexpr WholeValue kWholeValue;
inline constexpr OfKey kKey;

// --- the parts of a field list (std::tuple would work too, but compiles more slowly) ---

template <std::size_t i, class Part>
struct PartAt {
  Part part;
};
template <std::size_t i, class Part>
constexpr const Part& part_at(const PartAt<i, Part>& one) {
  return one.part;
}
template <class Indices, class... Each>
struct PartsAt;
template <std::size_t... i, class... Each>
struct PartsAt<std::index_sequence<i...>, Each...> : PartAt<i, Each>... {
  static constexpr std::size_t kSize = sizeof...(Each);
  template <class Visit>
  constexpr void each(const Visit& visit) const {
    (visit(PartAt<i, Each>::part), ...);
  }
};
template <class... Each>
using Parts = PartsAt<std::index_sequence_for<Each...>, Each...>;
template <class All>
constexpr const auto& last_of(const All& parts) {
  return part_at<All::kSize - 1>(parts);
}

// --- fields; `name` is the name in wire.proto, and is used in error messages ---

template <class Member, class Rule>
struct Field {
  int number;
  std::string_view name;
  Member member;
  Rule rule;
};
template <class Member, class Rule = Plain>
constexpr Field<Member, Rule> field(int number,
                                    std::string_view name,
                                    Member member,
                                    Rule rule = {}) {
  return {number, name, member, rule};
}

// A repeated field of strings or submessages, with at most `most` elements.
template <class Member, class Rule>
struct List {
  int number;
  std::string_view name;
  Member member;
  std::uint32_t most;
  Rule rule;
};
template <class Member, class Rule = Plain>
constexpr List<Member, Rule> list(
    int number, std::string_view name, Member member, std::uint32_t most, Rule rule = {}) {
  return {number, name, member, most, rule};
}

// A repeated Pair: a map of strings, or a list of pairs that keeps its order.
struct PairOfTexts {
  std::size_t key_bytes_max;
  std::size_t value_bytes_max;
};
template <class Member>
constexpr List<Member, PairOfTexts> pairs(int number,
                                          std::string_view name,
                                          Member member,
                                          std::size_t value_bytes_max = kArgumentBytesMax) {
  return {number, name, member, kTextsMax, {kLabelBytesMax, value_bytes_max}};
}

// A map, sorted by key. Each entry is encoded as the message `Entry`, or as the message of the
// value type if `Entry` is void. The key is a field of that message, or the member `key` of the
// value.
template <class EntryMessage, class Member, class KeyMember>
struct Entries {
  using Entry = EntryMessage;
  int number;
  std::string_view name;
  Member member;
  std::uint32_t most;
  KeyMember key;
};
template <class Entry = void, class Member, class KeyMember = OfKey>
constexpr Entries<Entry, Member, KeyMember> entries(
    int number, std::string_view name, Member member, std::uint32_t most, KeyMember key = {}) {
  return {number, name, member, most, key};
}

// The map of the key-value store. It is like Entries, but is written after all other fields. The
// member `bytes` holds the total size of the keys and values, and is not encoded.
template <class Member, class BytesMember>
struct KeysAndValues {
  using Entry = void;
  int number;
  std::string_view name;
  Member member;
  std::uint32_t most;
  BytesMember bytes;
  OfKey key{};
};
template <class Member, class BytesMember>
constexpr KeysAndValues<Member, BytesMember> keys_and_values(
    int number, std::string_view name, Member member, std::uint32_t most, BytesMember bytes) {
  return {number, name, member, most, bytes};
}

// A member that has no message of its own: its fields are inlined in the struct's message. A
// pointer member is null if the first of those fields is absent.
template <class Member, class... Each>
struct Group {
  Member member;
  Parts<Each...> parts;
};
template <class Member, class... Each>
constexpr Group<Member, Each...> group(Member member, Each... parts) {
  return {member, {{parts}...}};
}

// A member that is not encoded. Decoding code, such as `Hooks`, must set its value.
template <class Member>
struct NoField {
  Member member;
};
template <class Member>
constexpr NoField<Member> no_field(Member member) {
  return {member};
}

// A variant: exactly one of several submessages, written in number order among the other fields. It
// must come last in the field list. `numbers` has the field number of each alternative.
template <class Member, std::size_t n>
struct OneOf {
  std::string_view name;
  Member member;
  std::array<int, n> numbers;
  // If true, an unknown submessage is assumed to come from a newer muster.
  bool grows;
};
template <class Member, std::size_t n>
constexpr OneOf<Member, n> one_of(std::string_view name,
                                  Member member,
                                  std::array<int, n> numbers,
                                  bool grows = false) {
  return {name, member, numbers, grows};
}

// Assigns field numbers to a variant's alternatives, which may be listed in any order.
template <class Alternative>
struct Numbered {
  int number;
};
template <class Alternative>
constexpr Numbered<Alternative> as(int number) {
  return {number};
}
template <class... Alternatives, class... Given>
consteval std::array<int, sizeof...(Alternatives)> numbers_of(
    const Variant<Alternatives...>* /*which*/, Given... given) {
  static_assert(sizeof...(Alternatives) == sizeof...(Given), "an alternative has no number");
  struct All : Given... {};
  const All all{given...};
  return {static_cast<const Numbered<Alternatives>&>(all).number...};
}

template <class... Each>
struct Fields {
  std::string_view name;  // the name of the message, for errors
  Parts<Each...> parts;
};
template <class... Each>
constexpr Fields<Each...> fields(std::string_view name, Each... parts) {
  return {name, {{parts}...}};
}

// The field list of T is Message<T>::kFields.
template <class T>
struct Message;
// Optional hooks for conversions that a field list cannot express. `leave(value, key)` runs before
// encoding, and returns the value to write instead. `arrive(value, key, reader)` runs after all
// fields are decoded, and completes the value.
template <class T>
struct Hooks;

// kEnumerators<Enum> lists the enumerators in the order of their wire numbers, which start at 1.
template <class Enum>
inline constexpr int kEnumerators = 0;

// --- access to the value of a part ---

struct NoKey {};  // the key type of a value that is not stored under a key
template <class Member, class T, class Key>
constexpr auto& part_of(const Member& member, T& value, Key& key) {
  if constexpr (std::is_same_v<Member, WholeValue>) {
    return value;
  } else if constexpr (std::is_same_v<Member, OfKey>) {
    return key;
  } else if constexpr (requires { value.*member; }) {
    return value.*member;
  } else {
    return key.*member;
  }
}
template <class Member, class T, class Key>
using PartOf = std::remove_cvref_t<decltype(part_of(
    std::declval<const Member&>(), std::declval<T&>(), std::declval<Key&>()))>;

// The message type for an entry of the map V.
template <class Part, class V>
using EntryOf = std::conditional_t<std::is_void_v<typename Part::Entry>,
                                   typename V::mapped_type,
                                   typename Part::Entry>;

// --- compile-time validation of field lists ---

struct Anything {
  template <class T>
  operator T() const noexcept;  // NOLINT: must convert to any type; never defined
};
template <class T, class... Before>
consteval std::size_t member_count() {
  if constexpr (requires { T{Before{}..., Anything{}}; }) {
    return member_count<T, Before..., Anything>();
  } else {
    return std::is_aggregate_v<T> ? sizeof...(Before) : 0;  // a variant is not an aggregate
  }
}

// The struct whose fields a group inlines: the member's type, or the type that it points to.
template <class Member>
struct GroupMember;
template <class T, class V>
struct GroupMember<V T::*> {
  using Type = V;
};
template <class T, class V>
struct GroupMember<std::shared_ptr<const V> T::*> {
  using Type = V;
};
template <class Member>
using GroupOf = typename GroupMember<std::remove_const_t<Member>>::Type;

// Whether exactly one part refers to `member`.
template <class Member, class All>
constexpr bool is_listed_once(const Member& member, const All& parts) {
  std::size_t found = 0;
  parts.each([&](const auto& part) {
    if constexpr (std::is_same_v<decltype(part.member), Member>) found += part.member == member;
  });
  return found == 1;
}
// Whether exactly one part refers to each member of T. Groups are validated too.
template <class T, class All>
constexpr bool is_complete(const All& parts) {
  std::size_t own = 0;
  bool right = true;
  parts.each([&]<class Part>(const Part& part) {
    if constexpr (requires(T value) { value.*part.member; }) {
      ++own;
      right = right && is_listed_once(part.member, parts);
    }
    if constexpr (requires { part.parts; }) {
      right = right && is_complete<GroupOf<decltype(part.member)>>(part.parts);
    }
  });
  return right && own == member_count<T>();
}

// Calls visit(field) for every field of a list, including the fields in groups.
template <class All, class Visit>
constexpr void each_field(const All& parts, const Visit& visit) {
  parts.each([&](const auto& part) {
    if constexpr (requires { part.parts; }) {
      each_field(part.parts, visit);
    } else if constexpr (
        !requires { part.numbers; } && requires { part.number; }) {
      visit(part);
    }
  });
}
template <class All>
constexpr bool ascending(const All& parts) {
  bool right = true;
  int before = 0;
  std::array<bool, kNumbersMax + 1> seen{};
  const auto take = [&](int number) {
    right = right && !seen.at(static_cast<std::size_t>(number));
    seen.at(static_cast<std::size_t>(number)) = true;
  };
  each_field(parts, [&](const auto& one) {
    take(one.number);
    if constexpr (requires { one.bytes; }) return;
    right = right && one.number > before;
    before = one.number;
  });
  if constexpr (requires { last_of(parts).numbers; }) {
    for (const int number : last_of(parts).numbers) take(number);
  }
  return right;
}

template <class All>
constexpr std::size_t highest_number(const All& parts) {
  int highest = 0;
  each_field(parts, [&](const auto& one) { highest = std::max(highest, one.number); });
  if constexpr (requires { last_of(parts).numbers; }) {
    for (const int number : last_of(parts).numbers) highest = std::max(highest, number);
  }
  return static_cast<std::size_t>(highest);
}

}  // namespace muster::protobuf

#define MESSAGE(Type, name, ...)                                                                   \
  template <>                                                                                      \
  struct Message<Type> {                                                                           \
    using T = Type;                                                                                \
    static constexpr auto kFields = fields(name, __VA_ARGS__);                                     \
  };                                                                                               \
  static_assert(is_complete<Type>(Message<Type>::kFields.parts), "a member has no field, or two"); \
  static_assert(ascending(Message<Type>::kFields.parts), "a number is out of order, or twice")

#define ENUMERATORS(Enum, ...)                    \
  template <>                                     \
  inline constexpr auto kEnumerators<Enum> = [] { \
    using enum Enum;                              \
    return std::array{__VA_ARGS__};               \
  }();                                            \
  static_assert(kEnumerators<Enum>.size() == kEnumeratorCount<Enum>, "an enumerator has no number")
