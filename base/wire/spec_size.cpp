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
      if constexpr (requires { value.*part.member; }) add_size(value.*part.member, size);
    });
  }
}

}  // namespace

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
