// How does a struct say which message of base/wire/wire.proto it is?
//
// By one list of its fields, a MESSAGE (the *_fields.h have them). What encodes, decodes, bounds
// and, in tests, makes up random values is derived from it. A list does not compile when a member
// of its struct has no field, when numbers do not ascend, when a text or a list has no limit.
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

#include "base/time.h"
#include "base/variant.h"

namespace muster::protobuf {

// The longest texts that are accepted, in bytes.
inline constexpr std::size_t kHostBytesMax = 255;
inline constexpr std::size_t kMetaBytesMax = 255;         // texts that must fit into a datagram
inline constexpr std::size_t kLabelBytesMax = 1024;       // zones, versions, ids, keys of labels
inline constexpr std::size_t kTextBytesMax = 65536;       // explanations, paths, values of labels
inline constexpr std::size_t kArgumentBytesMax = 131072;  // Linux's own limit for one argument
// The most elements of lists that have no closer limit.
inline constexpr std::uint32_t kTextsMax = 100'000;      // of texts or pairs
inline constexpr std::uint32_t kInstancesMax = 100'000;  // of what has one for each instance
inline constexpr std::uint32_t kServersMax = 64;
// For lists of the state that apply() limits, or that earlier releases let grow without a limit.
inline constexpr std::uint32_t kAnyCount = std::numeric_limits<std::uint32_t>::max();
// The highest number of a field; a higher one does not compile.
inline constexpr std::size_t kNumbersMax = 127;

// --- rules: what is accepted of a value, or unusual about its bytes ---

struct Usual {};  // numbers, flags, enumerators, times; submessages that are always written
struct Text {
  std::size_t bytes_max;
};
struct Host {};        // printable, at most kHostBytesMax
struct Name {};        // valid_name()
struct NameOrNone {};  // or empty
struct Range {
  std::int64_t least;
  std::int64_t most;
};
struct Version {  // 1 to `most`; what a newer muster wrote is refused as that
  std::uint32_t most;
};
struct Fixed {};     // fixed64: digests and ids, which are long
struct Zigzag {};    // sint64
struct Inverted {};  // a flag that is true where nothing is said
struct Later {};     // an enumerator that counts from 0: the first is meant where nothing is said
struct Unsaid {      // what is meant where nothing is said
  std::uint32_t value;
};
struct Required {};  // a submessage without which the message is refused
template <class T>
struct RequiredUnless {  // likewise, unless this flag is set: then there is none
  bool T::*flag;
};
struct Optional {};  // a submessage that is left out while it equals its default

// --- members that are not the struct's own: of what is kept under a key ---

struct Itself {};  // the value as a whole
struct OfKey {};   // its key
inline constexpr Itself kItself;
inline constexpr OfKey kKey;

// --- parts of a list. (std::tuple does it too, and takes longer to compile) ---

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

// --- fields. `name` is that of wire.proto, for errors ---

template <class Member, class Rule>
struct Field {
  int number;
  std::string_view name;
  Member member;
  Rule rule;
};
template <class Member, class Rule = Usual>
constexpr Field<Member, Rule> field(int number,
                                    std::string_view name,
                                    Member member,
                                    Rule rule = {}) {
  return {number, name, member, rule};
}

// A repeated field of texts or submessages: at most so many.
template <class Member, class Rule>
struct List {
  int number;
  std::string_view name;
  Member member;
  std::uint32_t most;
  Rule rule;
};
template <class Member, class Rule = Usual>
constexpr List<Member, Rule> list(
    int number, std::string_view name, Member member, std::uint32_t most, Rule rule = {}) {
  return {number, name, member, most, rule};
}

// A repeated Pair: a map of texts, or a list in its own order.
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

// A map, sorted by key: its entries are messages `Entry` (void: those of its values), which have
// the key among their fields, or in this member of the value.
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

// The map of keys and values: likewise, but written behind all other fields; `bytes` counts those
// of its texts, and does not travel.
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

// A member that has no message of its own: its fields are the struct's. Of a pointer: null when the
// first of them is not there.
template <class Member, class... Each>
struct Group {
  Member member;
  Parts<Each...> parts;
};
template <class Member, class... Each>
constexpr Group<Member, Each...> group(Member member, Each... parts) {
  return {member, {{parts}...}};
}

// A member that does not travel; what reads it says where its value comes from (Quirk).
template <class Member>
struct NoField {
  Member member;
};
template <class Member>
constexpr NoField<Member> no_field(Member member) {
  return {member};
}

// A variant: one of these submessages, which is written at its place among the other fields. Comes
// last in the list. `numbers` are those of its alternatives.
template <class Member, std::size_t n>
struct OneOf {
  std::string_view name;
  Member member;
  std::array<int, n> numbers;
  // A submessage that is not known is taken for one that a newer muster has.
  bool grows;
};
template <class Member, std::size_t n>
constexpr OneOf<Member, n> one_of(std::string_view name,
                                  Member member,
                                  std::array<int, n> numbers,
                                  bool grows = false) {
  return {name, member, numbers, grows};
}

// The numbers of a variant's alternatives, which may be given in any order.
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
  std::string_view name;  // of the message, for errors
  Parts<Each...> parts;
};
template <class... Each>
constexpr Fields<Each...> fields(std::string_view name, Each... parts) {
  return {name, {{parts}...}};
}

// The list of fields of T: Message<T>::kFields.
template <class T>
struct Message;
// What a list cannot say of T: `leave(value, key)` gives what is written in its place, and
// `arrive(value, key, reader)` makes it whole when all its fields are read. Both may be missing.
template <class T>
struct Quirk;

// The enumerators of an Enum in the order of their numbers on the wire, from 1: kEnumerators<Enum>.
template <class Enum>
inline constexpr int kEnumerators = 0;

// --- where the value of a part is ---

struct NoKey {};  // of what is kept under none
template <class Member, class T, class Key>
constexpr auto& part_of(const Member& member, T& value, Key& key) {
  if constexpr (std::is_same_v<Member, Itself>) {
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

// The message that an entry of V, a map, is.
template <class Part, class V>
using EntryOf = std::conditional_t<std::is_void_v<typename Part::Entry>,
                                   typename V::mapped_type,
                                   typename Part::Entry>;

// --- what does not compile ---

struct Anything {
  template <class T>
  operator T() const noexcept;  // NOLINT: it is to fit everywhere; never defined
};
template <class T, class... Before>
consteval std::size_t members_of() {
  if constexpr (requires { T{Before{}..., Anything{}}; }) {
    return members_of<T, Before..., Anything>();
  } else {
    return std::is_aggregate_v<T> ? sizeof...(Before) : 0;  // a variant is none
  }
}

// The struct whose fields are in a group: what the member is, or points to.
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

// Whether `member` is that of one part only.
template <class Member, class All>
constexpr bool lone(const Member& member, const All& parts) {
  std::size_t found = 0;
  parts.each([&](const auto& part) {
    if constexpr (std::is_same_v<decltype(part.member), Member>) found += part.member == member;
  });
  return found == 1;
}
// Whether each member of T is that of exactly one part, also in groups.
template <class T, class All>
constexpr bool whole(const All& parts) {
  std::size_t own = 0;
  bool right = true;
  parts.each([&]<class Part>(const Part& part) {
    if constexpr (requires(T value) { value.*part.member; }) {
      ++own;
      right = right && lone(part.member, parts);
    }
    if constexpr (requires { part.parts; }) {
      right = right && whole<GroupOf<decltype(part.member)>>(part.parts);
    }
  });
  return right && own == members_of<T>();
}

// Calls visit(field) for every field of a list, also those in groups.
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

// Whether `value` has a name: the compiler writes others as a number.
template <auto value>
consteval bool named() {
  const std::string_view text = __PRETTY_FUNCTION__;
  return text.substr(text.rfind("value = ") + 8, 1) != "(";
}
template <class Enum, std::size_t... i>
consteval std::size_t enumerators_of(std::index_sequence<i...> /*values*/) {
  return (std::size_t{named<static_cast<Enum>(i)>()} + ...);
}

}  // namespace muster::protobuf

#define MESSAGE(Type, name, ...)                                                             \
  template <>                                                                                \
  struct Message<Type> {                                                                     \
    using T = Type;                                                                          \
    static constexpr auto kFields = fields(name, __VA_ARGS__);                               \
  };                                                                                         \
  static_assert(whole<Type>(Message<Type>::kFields.parts), "a member has no field, or two"); \
  static_assert(ascending(Message<Type>::kFields.parts), "a number is out of order, or twice")

#define ENUMERATORS(Enum, ...)                                                                     \
  template <>                                                                                      \
  inline constexpr auto kEnumerators<Enum> = [] {                                                  \
    using enum Enum;                                                                               \
    return std::array{__VA_ARGS__};                                                                \
  }();                                                                                             \
  static_assert(kEnumerators<Enum>.size() == enumerators_of<Enum>(std::make_index_sequence<32>()), \
                "an enumerator has no number")
