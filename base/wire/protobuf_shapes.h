// Derives from a struct's field list (base/wire/fields.h) the shape that its encoding must have.
//
// Compile-time tables for protobuf_engine.h, which checks all input against them.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <string_view>

#include "base/wire/fields.h"
#include "base/wire/protobuf_stream.h"

namespace muster::protobuf {

template <class V>
concept Submessage = requires {
  Message<V>::kFields;
};
template <class V>
concept TextLike = std::is_convertible_v<const V&, std::string_view>;
using Bytes = std::shared_ptr<const std::string>;  // never null after decoding

template <class M, class T, class Key>
struct ShapeOf;

template <class M, class T = M, class Key = NoKey>
constexpr Expected expect_submessage(std::string_view name, std::uint32_t most = 0) {
  using Inside = ShapeOf<M, T, Key>;
  return {name, Form::Bytes, false, most > 0 || !Inside::kLists ? most : 1, &Inside::kShape};
}
struct PairShape {
  static constexpr std::array<Expected, 3> kExpected{
      Expected{},
      Expected{.name = "key", .form = Form::Bytes, .slot = 1},
      Expected{.name = "value", .form = Form::Bytes, .slot = 2}};
  static constexpr Shape kShape{"pair", kExpected};
};

template <class V, class Rule>
constexpr Expected expect(const std::type_identity<V>& /*type*/,
                          std::string_view name,
                          const Rule& rule) {
  if constexpr (requires(V value) { value.has_value(); }) {
    return expect(std::type_identity<typename V::value_type>(), name, rule);
  } else if constexpr (Submessage<V>) {
    return expect_submessage<V>(name);
  } else if constexpr (TextLike<V> || std::is_same_v<V, Bytes>) {
    return {name, Form::Bytes};
  } else {
    return {name, std::is_same_v<Rule, Fixed> ? Form::Fixed64 : Form::Varint};
  }
}

template <class T, class Key, std::size_t n, class All>
constexpr void expect_parts(const All& parts, std::array<Expected, n>& out) {
  parts.each([&]<class Part>(const Part& part) {
    using V = PartOf<decltype(part.member), T, Key>;
    [[maybe_unused]] const auto at = [&](int number) -> Expected& {
      return out[static_cast<std::size_t>(number)];
    };
    if constexpr (requires { part.parts; }) {
      expect_parts<GroupOf<decltype(part.member)>, Key>(part.parts, out);
    } else if constexpr (requires { part.numbers; }) {
      [&]<class... Bodies>(const Variant<Bodies...>* /*which*/) {
        std::size_t i = 0;
        const auto body = [&](Expected expected) {
          expected.one_of = true;
          at(part.numbers[i++]) = expected;
        };
        (body(expect_submessage<Bodies>(part.name)), ...);
      }(static_cast<const V*>(nullptr));
    } else if constexpr (requires { part.key; }) {
      at(part.number) =
          expect_submessage<EntryOf<Part, V>, typename V::mapped_type, typename V::key_type>(
              part.name, part.most);
    } else if constexpr (requires { part.rule.key_bytes_max; }) {
      at(part.number) = {part.name, Form::Bytes, false, part.most, &PairShape::kShape};
    } else if constexpr (requires { part.most; }) {
      at(part.number) = expect(std::type_identity<typename V::value_type>(), part.name, part.rule);
      at(part.number).most = part.most;
    } else if constexpr (requires { part.number; }) {
      at(part.number) = expect(std::type_identity<V>(), part.name, part.rule);
    }
  });
}

template <class M, class T, class Key>
struct ShapeOf {
  static constexpr std::size_t kSize = highest_number(Message<M>::kFields.parts) + 1;
  static constexpr std::array<Expected, kSize> kExpected = [] {
    std::array<Expected, kSize> expected{};
    expect_parts<T, Key>(Message<M>::kFields.parts, expected);
    std::size_t slot = 1;  // slot 0 is for the OneOf
    for (Expected& one : expected) {
      if (one.form != Form::Unknown && !one.one_of) one.slot = slot++;
    }
    return expected;
  }();
  static constexpr std::size_t kSlots = [] {
    std::size_t most = 0;
    for (const Expected& one : kExpected) most = std::max(most, one.slot);
    return most + 1;
  }();
  static constexpr Shape kShape{Message<M>::kFields.name, kExpected};
  static constexpr bool kLists = [] {
    for (const Expected& one : kExpected) {
      if (one.most > 0) return true;
    }
    return false;
  }();
};

}  // namespace muster::protobuf
