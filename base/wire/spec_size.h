// Estimates the encoded size of a spec or of its pins, and digests a spec, without encoding them.
//
// Pure. The limits in base/model/limits.h apply to these estimates, and apply() must reach the same
// decision in every release. Therefore only strings and list elements count, and a new field
// changes nothing while it is empty.
#pragma once

#include <cstdint>

#include "base/model/check.h"
#include "base/model/config_set.h"
#include "base/model/workload.h"

namespace muster {

struct EncodedSize {
  std::uint64_t text_bytes = 0;
  std::uint64_t elements = 0;  // elements of lists and maps, and optional parts that are present

  EncodedSize& operator+=(const EncodedSize& other) {
    text_bytes += other.text_bytes;
    elements += other.elements;
    return *this;
  }
  // Close to the size that the encoder writes.
  [[nodiscard]] std::uint64_t stored_bytes() const { return text_bytes + 8 * elements; }
  // The size that counts against the frame limit. A decoder accepts only 200,000 short elements in
  // one frame (base/wire/protobuf_stream.cpp), so each element counts as that share of a frame.
  [[nodiscard]] std::uint64_t frame_bytes() const { return text_bytes + 320 * elements; }
};

[[nodiscard]] EncodedSize encoded_size(const WorkloadSpec& spec);
[[nodiscard]] EncodedSize encoded_size(const CheckSpec& spec);
[[nodiscard]] EncodedSize encoded_size(const Pins& pins);

// Equal for specs of which runs_the_same() is true. Agents store it, so a new field changes nothing
// while it has its default value.
[[nodiscard]] std::uint64_t digest_of(const WorkloadSpec& spec);

}  // namespace muster
