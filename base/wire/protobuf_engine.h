// Encodes structs as protobuf and decodes them, driven by their field lists (base/wire/fields.h).
//
// A driver (libprotobuf); include it only in a codec's .cpp file. Lists are expanded at compile
// time, so fields are written in list order, without sorting or an allocation for each. Decoding
// scans all bytes (admitted()), finds each field's last occurrence, then validates in list order.
#pragma once

#include <chrono>
#include <optional>
#include <utility>

#include <google/protobuf/wire_format_lite.h>

#include "base/model/alert_texts.h"
#include "base/wire/fields.h"
#include "base/wire/protobuf_shapes.h"
#include "base/wire/protobuf_stream.h"

namespace muster::protobuf {

inline constexpr std::int64_t kDurationNsMax =
    std::chrono::nanoseconds(std::chrono::years(100)).count();  // a Duration can hold twice this
inline constexpr std::int64_t kWallMsMax = 253402300799999;     // 9999-12-31T23:59:59.999Z

using google::protobuf::internal::WireFormatLite;

// --- encoding ---

template <class M, class T, class Key>
void write(const T& value, const Key& key, FieldWriter& out);

// The wire value of a number, flag, enumerator or time. A value of 0 is omitted.
template <class V, class Rule>
std::uint64_t number_from(const V& value, const Rule& rule) {
  if constexpr (std::is_same_v<Rule, Inverted>) {
    return value ? 0 : 1;
  } else if constexpr (std::is_same_v<Rule, DefaultsTo>) {
    return value == rule.value ? 0 : value;
  } else if constexpr (std::is_enum_v<V>) {
    const auto& all = kEnumerators<V>;
    const auto found = std::find(all.begin(), all.end(), value);
    CHECK(found != all.end());
    return static_cast<std::uint64_t>(found - all.begin()) +
           (std::is_same_v<Rule, ZeroBased> ? 0 : 1);
  } else if constexpr (std::is_same_v<V, WallTime>) {
    const std::int64_t ms = value.time_since_epoch().count();
    if constexpr (!std::is_same_v<Rule, Zigzag>) return static_cast<std::uint64_t>(ms);
    return WireFormatLite::ZigZagEncode64(ms);
  } else if constexpr (std::is_same_v<V, Duration>) {
    return static_cast<std::uint64_t>(value.count());
  } else {
    return static_cast<std::uint64_t>(value);
  }
}

// `always`: also writes an empty or zero value, as the elements of a list require.
template <class V, class Rule>
void put(int number, const V& value, const Rule& rule, bool always, FieldWriter& out) {
  if constexpr (std::is_same_v<Rule, FormerDefault>) {
    const std::uint64_t set = value ? number_from(*value, Plain{}) : rule.value;
    put(number, value && set == rule.value ? rule.stand_in : set, Plain{}, false, out);
  } else if constexpr (requires { value.has_value(); }) {
    if (value) put(number, *value, rule, true, out);
  } else if constexpr (Submessage<V>) {
    if constexpr (std::is_same_v<Rule, Optional>) {
      if (value == V{}) return;
    }
    out.message(number, [&] { write<V>(value, NoKey{}, out); });
  } else if constexpr (std::is_same_v<V, Bytes>) {
    CHECK(value);
    put(number, *value, rule, always, out);
  } else if constexpr (TextLike<V>) {
    if (always || !value.empty()) out.text(number, value);
  } else if (const std::uint64_t n = number_from(value, rule); n != 0 || always) {
    if constexpr (std::is_same_v<Rule, Fixed>) {
      out.fixed64(number, n);
    } else {
      out.varint(number, n);
    }
  }
}

// Writes the parts whose field numbers lie strictly between `above` and `below`.
template <class T, class Key, class All>
void write_parts(
    const All& parts, const T& value, const Key& key, int above, int below, FieldWriter& out) {
  parts.each([&]<class Part>(const Part& part) {
    const auto& member = part_of(part.member, value, key);
    using V = std::remove_cvref_t<decltype(member)>;
    if constexpr (requires { part.number; }) {
      if (part.number <= above || part.number >= below) return;
    }
    if constexpr (requires { part.parts; }) {
      if constexpr (requires { member.use_count(); }) {
        if (member) write_parts(part.parts, *member, key, above, below, out);
      } else if constexpr (requires { Hooks<V>::leave(member, key); }) {
        write_parts(part.parts, Hooks<V>::leave(member, key), key, above, below, out);
      } else {
        write_parts(part.parts, member, key, above, below, out);
      }
    } else if constexpr (requires { part.key; }) {
      for (const auto& entry : member) {
        out.message(part.number, [&] { write<EntryOf<Part, V>>(entry.second, entry.first, out); });
      }
    } else if constexpr (requires { part.rule.key_bytes_max; }) {
      for (const auto& pair : member) {
        out.message(part.number, [&] {
          put(1, pair.first, Plain{}, false, out);
          put(2, pair.second, Plain{}, false, out);
        });
      }
    } else if constexpr (requires { part.most; }) {
      for (const auto& one : member) {
        put(part.number, one, part.rule, true, out);
      }
    } else if constexpr (requires { part.rule.flag; }) {
      if (!(value.*part.rule.flag)) put(part.number, member, Required{}, true, out);
    } else if constexpr (requires { part.number; }) {
      put(part.number, member, part.rule, false, out);
    }
  });
}

template <class M, class T, class Key>
void write(const T& value, const Key& key, FieldWriter& out) {
  constexpr int kEnd = kNumbersMax + 1;
  const auto& parts = Message<M>::kFields.parts;
  if constexpr (requires { last_of(parts).numbers; }) {  // a OneOf is written in number order
    const auto& last = last_of(parts);
    const auto& body = part_of(last.member, value, key);
    const int number = last.numbers[body.index()];
    write_parts(parts, value, key, 0, number, out);
    visit([&](const auto& one) { put(number, one, Required{}, true, out); }, body);
    write_parts(parts, value, key, number, kEnd, out);
  } else if constexpr (requires { Hooks<M>::leave(value, key); }) {
    write_parts(parts, Hooks<M>::leave(value, key), key, 0, kEnd, out);
  } else {
    write_parts(parts, value, key, 0, kEnd, out);
  }
}

// `expected`: the approximate size in bytes, to reserve memory for a large message.
template <class M, class T, class Key = NoKey>
std::string bytes_of(const T& value, const Key& key = {}, std::size_t expected = 0) {
  std::string bytes;
  bytes.reserve(expected);
  FieldWriter out(bytes);
  write<M>(value, key, out);
  return bytes;
}

// --- decoding ---

template <class M, class T, class Key>
void read(std::string_view bytes, T& value, Key& key, Reader& reader);

inline bool accepted(std::string_view text, const Text& rule, Place place, Reader& reader) {
  return reader.accepts_long_texts() || reader.fits(place, text, rule.bytes_max);
}
inline bool accepted(std::string_view text, Host /*rule*/, Place place, Reader& reader) {
  return reader.host(place, text, kHostBytesMax);
}
inline bool accepted(std::string_view text, Name /*rule*/, Place place, Reader& reader) {
  return reader.name(place, text);
}
inline bool accepted(std::string_view text, NameOrNone /*rule*/, Place place, Reader& reader) {
  return text.empty() || reader.name(place, text);
}

template <class V, class Rule>
V number_to(std::uint64_t number, const Rule& rule, Place place, Reader& reader) {
  const auto within = [&](std::int64_t n, std::int64_t least, std::int64_t most) {
    return reader.within(place, n, least, most) ? n : least;
  };
  if constexpr (std::is_same_v<V, bool>) {
    return (number != 0) != std::is_same_v<Rule, Inverted>;
  } else if constexpr (std::is_enum_v<V>) {
    const auto& all = kEnumerators<V>;
    const auto n = static_cast<std::int32_t>(number);
    const std::int64_t nth = std::int64_t{n} - (std::is_same_v<Rule, ZeroBased> ? 0 : 1);
    if (nth >= 0 && static_cast<std::size_t>(nth) < all.size()) {
      return all[static_cast<std::size_t>(nth)];
    }
    if (reader.present(place, n != 0)) {
      reader.refuse(place, "has the unknown number " + std::to_string(n));
    }
    return all[0];
  } else if constexpr (std::is_same_v<V, WallTime>) {
    const std::int64_t ms = std::is_same_v<Rule, Zigzag> ? WireFormatLite::ZigZagDecode64(number)
                                                         : static_cast<std::int64_t>(number);
    return WallTime(std::chrono::milliseconds(within(ms, 0, kWallMsMax)));
  } else if constexpr (std::is_same_v<V, Duration>) {
    return Duration(within(static_cast<std::int64_t>(number), 0, kDurationNsMax));
  } else if constexpr (std::is_same_v<Rule, Range>) {
    return static_cast<V>(within(static_cast<V>(number), rule.least, rule.most));
  } else if constexpr (std::is_same_v<Rule, DefaultsTo>) {
    return static_cast<V>(number) == 0 ? rule.value : static_cast<V>(number);
  } else if constexpr (std::is_same_v<V, std::uint16_t>) {
    return static_cast<V>(within(static_cast<std::uint32_t>(number), 0, 65535));
  } else {
    static_assert(std::is_unsigned_v<V>, "a signed number needs a Range");
    return static_cast<V>(number);
  }
}

template <class V, class Rule>
void take(const Slot& slot, int number, V& value, const Rule& rule, Place place, Reader& reader) {
  if constexpr (std::is_same_v<Rule, FormerDefault>) {
    if (slot.value == rule.value) return;
    const std::uint64_t set = slot.value == rule.stand_in ? rule.value : slot.value;
    value = number_to<typename V::value_type>(set, Plain{}, place, reader);
  } else if constexpr (requires { value.has_value(); }) {
    if (slot.count > 0) take(slot, number, value.emplace(), rule, place, reader);
  } else if constexpr (Submessage<V>) {
    if (std::is_same_v<Rule, Required> && !reader.present(place, slot.count > 0)) return;
    NoKey none;
    if (slot.count == 1) read<V>(slot.text(), value, none, reader);
    if (slot.count > 1) read<V>(joined(slot, number), value, none, reader);
  } else if constexpr (std::is_same_v<V, Bytes>) {
    if (!accepted(slot.text(), rule, place, reader)) return;
    value = std::make_shared<const std::string>(slot.text());
  } else if constexpr (TextLike<V>) {
    if (accepted(slot.text(), rule, place, reader)) value = V(slot.text());
  } else {
    value = number_to<V>(slot.value, rule, place, reader);
  }
}

inline void take_list(Elements elements,
                      std::size_t count,
                      AlertTexts& out,
                      const PairOfTexts& rule,
                      Place place,
                      Reader& reader) {
  std::array<AlertTexts::value_type, 16> few;  // avoids an allocation for most lists
  std::vector<AlertTexts::value_type> many(count > few.size() ? count : 0);
  std::span all = many.empty() ? std::span<AlertTexts::value_type>(few) : std::span(many);
  std::size_t taken = 0;
  std::string_view element;
  while (!reader.failed() && elements.next(element)) {
    CHECK(taken < count);
    std::array<Slot, PairShape::kExpected.size()> slots;
    find(element, PairShape::kShape, slots.data());
    auto& [name, value] = all[taken++];
    take(slots[1], 1, name, Text{rule.key_bytes_max}, place, reader);
    take(slots[2], 2, value, Text{rule.value_bytes_max}, place, reader);
  }
  all = all.first(taken);
  out = AlertTexts(all);
  const auto twice = std::adjacent_find(
      all.begin(), all.end(), [](const auto& a, const auto& b) { return a.first == b.first; });
  if (twice != all.end() && !reader.failed()) reader.refuse_duplicate(place, twice->first);
}

template <class List, class Rule>
void take_list(Elements elements,
               std::size_t count,
               List& out,
               const Rule& rule,
               Place place,
               Reader& reader) {
  using V = typename List::value_type;
  if constexpr (requires { out.reserve(count); })
    out.reserve(std::min<std::size_t>(count, kTextsMax));
  std::string_view element;
  while (!reader.failed() && elements.next(element)) {
    if constexpr (std::is_same_v<Rule, PairOfTexts>) {
      std::array<Slot, PairShape::kExpected.size()> slots;
      find(element, PairShape::kShape, slots.data());
      std::pair<std::string, std::string> pair;
      take(slots[1], 1, pair.first, Text{rule.key_bytes_max}, place, reader);
      take(slots[2], 2, pair.second, Text{rule.value_bytes_max}, place, reader);
      const std::size_t before = out.size();
      out.insert(out.end(), std::move(pair));
      if (out.size() == before) reader.refuse_duplicate(place, slots[1].text());
    } else if constexpr (Submessage<V>) {
      V one{};
      NoKey none;
      read<V>(element, one, none, reader);
      out.push_back(std::move(one));
    } else if (accepted(element, rule, place, reader)) {
      out.push_back(V(element));
    }
  }
}

template <class Part, class T, class Map>
void take_entries(
    Elements elements, const Part& part, T& owner, Map& out, Place place, Reader& reader) {
  std::string_view element;
  while (!reader.failed() && elements.next(element)) {
    typename Map::key_type key{};
    typename Map::mapped_type value{};
    read<EntryOf<Part, Map>>(element, value, key, reader);
    if constexpr (requires { value.*part.key; }) key = value.*part.key;
    if constexpr (requires { part.bytes; }) {
      if (value.value) owner.*part.bytes += key.size() + value.value->size();
    }
    bool added = false;
    if constexpr (requires { out.put(key, value); }) {
      added = out.put(std::move(key), std::move(value));
    } else {
      const std::size_t before = out.size();
      out.emplace(std::move(key), std::move(value));
      added = out.size() != before;
    }
    if (!added) reader.refuse(place, "has a key twice");
  }
}

template <class T, class Key, class All>
void read_parts(const All& parts, const Found& found, T& value, Key& key, Reader& reader) {
  parts.each([&]<class Part>(const Part& part) {
    auto& member = part_of(part.member, value, key);
    using V = std::remove_cvref_t<decltype(member)>;
    if constexpr (requires { part.parts; }) {
      if constexpr (requires { member.use_count(); }) {
        if (found[part_at<0>(part.parts).number].count == 0) return;
        auto made = std::make_shared<GroupOf<decltype(part.member)>>();
        read_parts(part.parts, found, *made, key, reader);
        member = std::move(made);
      } else {
        read_parts(part.parts, found, member, key, reader);
        if constexpr (requires { Hooks<V>::arrive(member, key, reader); }) {
          Hooks<V>::arrive(member, key, reader);
        }
      }
    } else if constexpr (requires { part.numbers; }) {
      [&]<std::size_t... i>(std::index_sequence<i...> /*alternatives*/) {
        const auto body = [&](int number, auto emplace) {
          if (number != found.body) return false;
          take(found[number], number, emplace(), Plain{}, {}, reader);
          return true;
        };
        if ((body(
                 part.numbers[i], [&]() -> auto& { return member.template emplace<i>(); }) ||
             ...)) {
          return;
        }
        const Place place{found.shape.name, part.name};
        if (part.grows && found.unknown) {
          reader.refuse(place, "is of a kind that only a newer muster knows, so upgrade it");
        }
        reader.present(place, false);
      }
      (std::make_index_sequence<V::kSize>());
    } else if constexpr (requires { part.number; }) {
      const Slot& slot = found[part.number];
      const Place place{found.shape.name, part.name};
      if constexpr (requires { part.key; }) {
        take_entries(Elements(slot, part.number), part, value, member, place, reader);
      } else if constexpr (requires { part.most; }) {
        take_list(Elements(slot, part.number), slot.count, member, part.rule, place, reader);
      } else if constexpr (requires { part.rule.flag; }) {
        if (!(value.*part.rule.flag)) take(slot, part.number, member, Required{}, place, reader);
      } else {
        take(slot, part.number, member, part.rule, place, reader);
      }
    }
  });
}

template <class M, class T, class Key>
void read(std::string_view bytes, T& value, Key& key, Reader& reader) {
  using Expects = ShapeOf<M, T, Key>;
  std::array<Slot, Expects::kSlots> slots;
  const Found found = find(bytes, Expects::kShape, slots.data());
  // First validate the version and the required fields.
  each_field(Message<M>::kFields.parts, [&]<class Part>(const Part& part) {
    if constexpr (requires { part.rule; }) {
      using Rule = std::remove_cvref_t<decltype(part.rule)>;
      const Place place{found.shape.name, part.name};
      const Slot& slot = found[part.number];
      if constexpr (std::is_same_v<Rule, Required>) reader.present(place, slot.count > 0);
      if constexpr (std::is_same_v<Rule, Version>) {
        reader.version(place, static_cast<std::uint32_t>(slot.value), part.rule.most);
      }
    }
  });
  read_parts(Message<M>::kFields.parts, found, value, key, reader);
  if constexpr (requires { Hooks<M>::arrive(value, key, reader); }) {
    if (!reader.failed()) Hooks<M>::arrive(value, key, reader);
  }
}

// Reports failures through `reader`. Strings in `key` may point into `bytes`.
template <class M, class T, class Key>
void decode(std::string_view bytes, std::size_t bytes_max, T& value, Key& key, Reader& reader) {
  if (admitted(bytes, bytes_max, ShapeOf<M, T, Key>::kShape, reader)) {
    read<M>(bytes, value, key, reader);
  }
}

// `object` names the expected message in errors, and must outlive the call.
template <class M, class T = M, class Key = NoKey>
Result<T> value_of(std::string_view bytes,
                   std::size_t bytes_max,
                   Code code,
                   std::string_view object) {
  Reader reader(code, object);
  Result<T> value(tl::in_place);
  Key key{};
  decode<M>(bytes, bytes_max, *value, key, reader);
  if (reader.failed()) value = reader.failure();
  return value;
}

}  // namespace muster::protobuf
