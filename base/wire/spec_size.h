// The size of a workload's spec and pins, estimated without encoding them.
//
// Pure. The limits of base/model/limits.h are counted with these estimates, and apply() must decide
// alike in every release: so only texts and list elements count, and a new field that is empty
// changes nothing.
#pragma once

#include <cstdint>

#include "base/model/check.h"
#include "base/model/config_set.h"
#include "base/model/workload.h"

namespace muster {

struct EncodedSize {
  std::uint64_t text_bytes = 0;
  std::uint64_t elements = 0;  // of lists and maps, and optional parts that are present

  EncodedSize& operator+=(const EncodedSize& other) {
    text_bytes += other.text_bytes;
    elements += other.elements;
    return *this;
  }
  // Close to what the encoder writes.
  [[nodiscard]] std::uint64_t stored_bytes() const { return text_bytes + 8 * elements; }
  // What it counts as in a frame. A decoder takes only 200,000 short elements in one frame
  // (base/wire/protobuf_stream.cpp), so each counts as that share of the frame.
  [[nodiscard]] std::uint64_t frame_bytes() const { return text_bytes + 320 * elements; }
};

[[nodiscard]] EncodedSize encoded_size(const WorkloadSpec& spec);
[[nodiscard]] EncodedSize encoded_size(const CheckSpec& spec);
[[nodiscard]] EncodedSize encoded_size(const Pins& pins);

}  // namespace muster
