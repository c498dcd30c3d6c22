// Makes a shared object safe to change.
//
// Pure. For containers whose copies share their parts, and are read by other threads.
#pragma once

#include <memory>

namespace muster {

// The object, which is first copied if it has another owner, or created if `part` is null.
//
// Taking a reference first makes the count reliable. shared_ptr counts with acquire and release, so
// when the count shows no other owner, the last one has finished reading.
template <class Part>
Part& unshare(std::shared_ptr<Part>& part) {
  const std::shared_ptr<Part> share = part;
  if (!part) {
    part = std::make_shared<Part>();
  } else if (part.use_count() > 2) {
    part = std::make_shared<Part>(*part);
  }
  return *part;
}

}  // namespace muster
