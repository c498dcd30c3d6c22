#include "base/wire/spec_size.h"

#include "base/wire/check_fields.h"

namespace muster {
namespace {

template <class V>
void add_size(const V& value, EncodedSize& size) {
  if constexpr (std::is_same_v<V, std::string>) {
    size.text_bytes += value.size();
  } else if constexpr (requires { value.has_value(); }) {
    if (!value) return;
    // Sizes are stored, and these were plain members in earlier versions.
    using Inner = typename V::value_type;
    if (!std::is_same_v<Inner, bool> && !std::is_enum_v<Inner>) ++size.elements;
    add_size(*value, size);
  } else if constexpr (requires { value.second; }) {
    add_size(value.first, size);
    add_size(value.second, size);
  } else if constexpr (requires { value.begin(); }) {
    size.elements += value.size();
    for (const auto& element : value) add_size(element, size);
  } else if constexpr (requires { protobuf::Message<V>::kFields; }) {
    protobuf::Message<V>::kFields.parts.each([&](const auto& part) {
      // A member with a FormerDefault was a plain number too.
      if constexpr (
          requires { value.*part.member; } && !requires { part.rule.stand_in; })
        add_size(value.*part.member, size);
    });
  }
}

template <class V>
void add_text(const V& value, std::string& text) {
  if constexpr (std::is_same_v<V, std::string>) {
    text.append(std::to_string(value.size())).append(":").append(value);
  } else if constexpr (std::is_integral_v<V> || std::is_enum_v<V>) {
    text.append(std::to_string(static_cast<std::uint64_t>(value))).append(";");
  } else if constexpr (requires { value.has_value(); }) {
    if (value) add_text(*value, text);
  } else if constexpr (requires { value.second; }) {
    add_text(value.first, text);
    add_text(value.second, text);
  } else if constexpr (requires { value.begin(); }) {
    add_text(value.size(), text);
    for (const auto& element : value) add_text(element, text);
  } else if constexpr (requires { value.count(); }) {
    add_text(value.count(), text);
  } else {
    static const V defaults{};
    protobuf::Message<V>::kFields.parts.each([&](const auto& part) {
      if constexpr (requires { value.*part.member; }) {
        if (value.*part.member == defaults.*part.member) return;
        add_text(part.number, text);
        add_text(value.*part.member, text);
      }
    });
    text += '.';
  }
}

}  // namespace

std::uint64_t digest_of(const WorkloadSpec& spec) {
  std::string text;
  add_text(as_it_runs(spec), text);
  return fnv1a64(text);
}

EncodedSize encoded_size(const WorkloadSpec& spec) {
  EncodedSize size{.elements = 1};
  add_size(spec, size);
  return size;
}

EncodedSize encoded_size(const CheckSpec& spec) {
  EncodedSize size{.elements = 1};
  add_size(spec, size);
  return size;
}

EncodedSize encoded_size(const Pins& pins) {
  EncodedSize size{.elements = pins.size()};
  for (const Pin& pin : pins) size.text_bytes += pin.name.size() + pin.sha256.size();
  return size;
}

}  // namespace muster
