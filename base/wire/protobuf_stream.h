// Reads and writes single fields of protobuf's wire format.
//
// A driver (libprotobuf's coded streams); internal to base/wire/protobuf_engine.h, which knows the
// C++ types. This file knows a message only by its Shape, a table built from its field list.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <google/protobuf/io/coded_stream.h>

#include "base/error.h"
#include "base/wire/reader.h"

namespace muster::protobuf {

enum class Form : std::uint8_t { Unknown, Varint, Fixed64, Bytes };

struct Shape;
struct Expected {
  std::string_view name{};
  Form form = Form::Unknown;
  bool one_of = false;
  // For a list, its limit. For a submessage that contains lists, 1. Otherwise 0: the field may
  // occur more than once, and the last occurrence counts.
  std::uint32_t most = 0;
  const Shape* inside = nullptr;  // null if the field is not a submessage
  std::size_t slot = 0;           // index of the Slot in which find() records the field
};
struct Shape {
  std::string_view name;
  std::span<const Expected> fields;  // indexed by field number
};

// Iterates over the fields of an encoded message. (CodedInputStream is designed for chunked
// streams. It takes twice as long for small messages, and most messages are small.)
class FieldReader {
 public:
  explicit FieldReader(std::string_view bytes) : at_(bytes.data()), end_(at_ + bytes.size()) {}

  // Returns false at the end, or at malformed bytes; in the second case failed() is true.
  [[gnu::always_inline]] bool next() {
    if (at_ == end_) return false;
    begin_ = at_;
    std::uint64_t tag = 0;
    if (!varint(tag, kShortVarintBytes)) return fail();
    number_ = static_cast<int>(static_cast<std::uint32_t>(tag) >> 3);
    if (number_ == 0) return fail();
    switch (tag & 7) {
      case 0: form_ = Form::Varint; return varint(value_, kLongVarintBytes) || fail();
      case 1: form_ = Form::Fixed64; return fixed64() || fail();
      case 2: form_ = Form::Bytes; return text() || fail();
      case 5: form_ = Form::Unknown; return skip(4) || fail();  // fixed32; muster never writes it
      default: return fail();                                   // groups; muster never writes them
    }
  }
  [[nodiscard]] bool failed() const { return failed_; }

  [[nodiscard]] int number() const { return number_; }
  [[nodiscard]] Form form() const { return form_; }
  [[nodiscard]] std::uint64_t value() const { return value_; }     // for a string, its length
  [[nodiscard]] const char* data() const { return at_ - value_; }  // the bytes of a string
  // the start of the field, including its tag
  [[nodiscard]] const char* begin() const { return begin_; }
  [[nodiscard]] const char* end() const { return at_; }

 private:
  static constexpr int kShortVarintBytes = 5;  // for tags and lengths
  static constexpr int kLongVarintBytes = 10;

  bool fail() { return failed_ = true, false; }
  bool skip(std::uint64_t bytes) {
    if (bytes > static_cast<std::uint64_t>(end_ - at_)) return false;
    at_ += bytes;
    return true;
  }
  bool text() { return varint(value_, kShortVarintBytes) && skip(value_); }
  bool fixed64() {
    using google::protobuf::io::CodedInputStream;
    const auto* at = reinterpret_cast<const std::uint8_t*>(at_);
    if (!skip(8)) return false;
    CodedInputStream::ReadLittleEndian64FromArray(at, &value_);
    return true;
  }
  bool varint(std::uint64_t& value, int bytes_max) {
    if (at_ != end_ && static_cast<std::uint8_t>(*at_) < 128) {  // most varints have one byte
      value = static_cast<std::uint8_t>(*at_++);
      return true;
    }
    value = 0;
    for (int i = 0; i < bytes_max && at_ != end_; ++i) {
      const auto byte = static_cast<std::uint8_t>(*at_++);
      value |= std::uint64_t{byte & 127U} << (7 * i);
      if (byte < 128) return true;
    }
    return false;
  }

  const char* at_;
  const char* end_;
  const char* begin_ = nullptr;
  std::uint64_t value_ = 0;
  int number_ = 0;
  Form form_ = Form::Unknown;
  bool failed_ = false;
};

// Whether `bytes` are a message of this shape, and its lists are within their limits, both singly
// and in total. Call this before allocating anything: an empty element costs two bytes to send, but
// hundreds of bytes to hold. The shapes limit the recursion depth, whatever the input is.
bool admitted(std::string_view bytes, std::size_t bytes_max, const Shape& shape, Reader& reader);

// The occurrences of one field. All alternatives of a OneOf share one slot.
struct Slot {
  const char* begin = nullptr;  // start of the first occurrence
  const char* end = nullptr;    // end of the last occurrence
  std::uint64_t value = 0;      // from the last occurrence; for a string, its length
  std::uint32_t count = 0;
  [[nodiscard]] std::string_view text() const {
    return count == 0 ? std::string_view() : std::string_view(end - value, value);
  }
};
// The result of find(): the last occurrence of each field of a message.
struct Found {
  const Shape& shape;
  Slot* slots;           // one for each slot number in the shape's fields
  int body = 0;          // field number of the last OneOf alternative; 0 if there was none
  bool unknown = false;  // the message has a field that is not in the shape
  [[nodiscard]] const Slot& operator[](int number) const {
    return slots[shape.fields[static_cast<std::size_t>(number)].slot];
  }
};
// Pre: admitted() has accepted the bytes, and `slots` are unused.
Found find(std::string_view bytes, const Shape& shape, Slot* slots);

// Iterates over the elements of a list, or over the pieces of a submessage that occurs repeatedly.
class Elements {
 public:
  Elements(const Slot& slot, int number)
      : in_({slot.begin, static_cast<std::size_t>(slot.end - slot.begin)}), number_(number) {}
  bool next(std::string_view& element) {
    while (in_.next()) {
      if (in_.number() != number_ || in_.form() != Form::Bytes) continue;
      element = {in_.data(), static_cast<std::size_t>(in_.value())};
      return true;
    }
    return false;
  }

 private:
  FieldReader in_;
  int number_;
};
// Concatenates all pieces of a submessage, which is how protobuf merges them.
std::string joined(const Slot& slot, int number);

// Appends the fields of a message to `bytes`. A submessage is preceded by its length, so it is
// visited twice, while it is still in the CPU cache. The first pass measures it and the submessages
// inside it, and the second pass writes it.
class FieldWriter {
 public:
  explicit FieldWriter(std::string& bytes) : bytes_(bytes) {}

  void varint(int number, std::uint64_t value) {
    if (std::uint8_t* at = room(tag_bytes(number) + Out::VarintSize64(value))) {
      Out::WriteVarint64ToArray(value, tagged(number, 0, at));
    }
  }
  void fixed64(int number, std::uint64_t value) {
    if (std::uint8_t* at = room(tag_bytes(number) + 8)) {
      Out::WriteLittleEndian64ToArray(value, tagged(number, 1, at));
    }
  }
  void text(int number, std::string_view text) {
    if (std::uint8_t* at = room(prefix_bytes(number, text.size()) + text.size())) {
      at = Out::WriteVarint64ToArray(text.size(), tagged(number, 2, at));
      // An empty view may be null, which memcpy does not allow.
      if (!text.empty()) Out::WriteRawToArray(text.data(), static_cast<int>(text.size()), at);
    }
  }
  template <class Inside>
  void message(int number, const Inside& inside) {
    if (step_ == Step::Measure) return measure(number, inside);
    const bool outermost = step_ == Step::Append;
    if (outermost) {
      lengths_.clear();
      next_length_ = measured_ = 0;
      step_ = Step::Measure;
      measure(number, inside);
      at_ = append(measured_);
      step_ = Step::Write;
    }
    const std::uint32_t length = lengths_[next_length_++];
    at_ = Out::WriteVarint32ToArray(length, tagged(number, 2, at_));
    inside();
    if (outermost) step_ = Step::Append;
  }

 private:
  using Out = google::protobuf::io::CodedOutputStream;
  enum class Step { Append, Measure, Write };

  // Pre: the field number is below 2048.
  static std::size_t tag_bytes(int number) { return number < 16 ? 1 : 2; }
  static std::size_t prefix_bytes(int number, std::size_t length) {
    return tag_bytes(number) + Out::VarintSize64(length);
  }
  static std::uint8_t* tagged(int number, std::uint32_t wire_type, std::uint8_t* at) {
    return Out::WriteTagToArray(static_cast<std::uint32_t>(number) << 3 | wire_type, at);
  }
  std::uint8_t* append(std::size_t bytes) {
    bytes_.resize(bytes_.size() + bytes);
    return reinterpret_cast<std::uint8_t*>(bytes_.data() + bytes_.size() - bytes);
  }
  // Returns where to write a field of this size, or null in the measuring pass.
  std::uint8_t* room(std::size_t bytes) {
    if (step_ == Step::Write) return std::exchange(at_, at_ + bytes);
    if (step_ == Step::Append) return append(bytes);
    measured_ += bytes;
    return nullptr;
  }
  template <class Inside>
  void measure(int number, const Inside& inside) {
    const std::size_t place = lengths_.size();
    lengths_.push_back(0);
    const std::size_t begin = measured_;
    inside();
    const std::size_t length = measured_ - begin;
    lengths_[place] = static_cast<std::uint32_t>(length);
    measured_ += prefix_bytes(number, length);
  }

  std::string& bytes_;
  Step step_ = Step::Append;
  std::uint8_t* at_ = nullptr;          // where the next field is written
  std::size_t measured_ = 0;            // in bytes
  std::vector<std::uint32_t> lengths_;  // submessage lengths, in the order of writing
  std::size_t next_length_ = 0;         // index into lengths_
};

}  // namespace muster::protobuf
