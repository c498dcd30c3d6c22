#include "base/wire/protobuf_stream.h"

#include <array>

#include "base/wire/fields.h"

namespace muster::protobuf {
namespace {

// All lists of one message together may have this many elements, plus one for every 16 bytes.
constexpr std::size_t kElementsFree = 200'000;
constexpr std::size_t kBytesPerElement = 16;
// A cluster state may instead have one element for every 2 bytes, the size of an empty element. It
// collects the elements of many commands, so it can exceed the limit above although no command did.
constexpr std::size_t kBytesPerElementOfState = 2;

class ElementCounter {
 public:
  ElementCounter(std::size_t elements, Reader& reader) : left_(elements), reader_(reader) {}

  void take(std::string_view bytes, const Shape& shape) {
    std::array<std::uint32_t, kNumbersMax + 1> seen;  // NOLINT: only what is needed is cleared
    std::fill_n(seen.begin(), shape.fields.size(), 0);
    FieldReader in(bytes);
    while (!reader_.failed() && in.next()) {
      if (in.form() != Form::Bytes) continue;
      const auto number = static_cast<std::size_t>(in.number());
      if (number >= shape.fields.size()) continue;
      const Expected& expected = shape.fields[number];
      if (expected.form != Form::Bytes) continue;
      if (expected.most > 0) count(shape, expected, ++seen[number]);
      if (expected.inside != nullptr)
        take({in.data(), static_cast<std::size_t>(in.value())}, *expected.inside);
    }
    if (in.failed()) reader_.refuse({shape.name, ""}, "is cut off or malformed");
  }

 private:
  // `seen`: how many elements of this list were read, including the current element.
  void count(const Shape& shape, const Expected& expected, std::uint32_t seen) {
    if (seen > expected.most) {
      reader_.refuse({shape.name, expected.name},
                     "has more than " + std::to_string(expected.most) + " elements");
    } else if (left_-- == 0) {
      reader_.refuse({shape.name, expected.name}, "has too many list elements for its size");
    }
  }

  std::size_t left_;  // how many more list elements are allowed
  Reader& reader_;
};

}  // namespace

bool admitted(std::string_view bytes, std::size_t bytes_max, const Shape& shape, Reader& reader) {
  if (!reader.fits({shape.name, ""}, bytes, bytes_max)) return false;
  const std::size_t each =
      shape.name == "cluster_state" ? kBytesPerElementOfState : kBytesPerElement;
  ElementCounter(kElementsFree + bytes.size() / each, reader).take(bytes, shape);
  return !reader.failed();
}

Found find(std::string_view bytes, const Shape& shape, Slot* slots) {
  Found found{shape, slots};
  FieldReader in(bytes);
  while (in.next()) {
    const auto number = static_cast<std::size_t>(in.number());
    if (number >= shape.fields.size() || shape.fields[number].form != in.form() ||
        in.form() == Form::Unknown) {
      found.unknown = true;
      continue;
    }
    Slot& slot = slots[shape.fields[number].slot];
    if (shape.fields[number].one_of && found.body != in.number()) {
      found.body = in.number();
      slot = {};  // this alternative replaces the earlier one
    }
    if (slot.count++ == 0) slot.begin = in.begin();
    slot.end = in.end();
    slot.value = in.value();
  }
  return found;
}

std::string joined(const Slot& slot, int number) {
  std::string all;
  std::string_view part;
  for (Elements parts(slot, number); parts.next(part);) all += part;
  return all;
}

}  // namespace muster::protobuf
