// What is the number in a file that holds nothing else?
//
// Pure: reads through the HostFs handed in.
#pragma once

#include <cstdint>

#include "base/error.h"
#include "collector/family.h"
#include "collector/host_fs.h"
#include "collector/proc_text.h"

namespace muster::collector {

// Fails as HostFs::read does, or with DataLoss when the file holds something else.
[[nodiscard]] inline Result<std::uint64_t> read_lone_count(const HostFs& fs, const Source& source) {
  const auto text = fs.read(source.path);
  if (!text) return tl::unexpected(text.error());
  return parse_lone_count(source, *text);
}

// The same as a family of its own.
[[nodiscard]] inline Result<Families> read_lone_gauge(const HostFs& fs, const Source& source,
                                                      const char* name, const char* help) {
  return read_lone_count(fs, source).map([&](std::uint64_t value) {
    return Families{gauge(name, help, static_cast<double>(value))};
  });
}

}  // namespace muster::collector
