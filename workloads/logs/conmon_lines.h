// Extracts a container's original output from conmon's log format.
//
// Pure. podman starts a conmon process for each container. conmon writes each line as "TIME STREAM
// F TEXT" (the kubelet's "k8s-file" format), with P instead of F if the line continues in the next.
#pragma once

#include <string>
#include <string_view>

namespace muster::workloads {

class ConmonLines {
 public:
  // Takes the next chunk, split at any byte, and returns the container's output. A line without
  // conmon's prefix is passed through unchanged, so a reader that starts mid-line loses nothing.
  [[nodiscard]] std::string read(std::string_view bytes);

 private:
  std::string head_;         // the prefix of the current line, until it is complete
  bool in_text_ = false;     // the prefix has been read
  bool is_partial_ = false;  // the current line is partial (P)
};

}  // namespace muster::workloads
