// Helpers for copy-on-write: they make a shared object safe to change.
//
// Pure. They serve containers that share their parts after being copied, and that other threads
// read.
#pragma once

#include <memory>

namespace muster {

// Whether the object has another owner.
//
// Taking a reference first makes the count reliable. shared_ptr counts with acquire and release, so
// when the count shows no other owner, the last one has finished reading.
template <class Part>
[[nodiscard]] bool is_shared(const std::shared_ptr<Part>& part) {
  return std::shared_ptr<Part>(part).use_count() > 2;
}

// Returns the object for writing. It is first copied if it has another owner, or created if `part`
// is null.
template <class Part>
Part& unshare(std::shared_ptr<Part>& part) {
  if (!part) {
    part = std::make_shared<Part>();
  } else if (is_shared(part)) {
    part = std::make_shared<Part>(*part);
  }
  return *part;
}

}  // namespace muster
