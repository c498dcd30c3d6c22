// What did a container print, before conmon wrote it down?
//
// Pure. conmon, which podman begins beside each container, writes "TIME STREAM F TEXT" for each
// line ("k8s-file", as the kubelet reads it), with P for F where the line goes on with the next.
#pragma once

#include <string>
#include <string_view>

namespace muster::workloads {

class ConmonLines {
 public:
  // Takes what comes next, cut anywhere, and returns what was printed. A line that does not begin
  // as conmon's do is handed on whole: whoever begins to read in the middle of one loses nothing.
  [[nodiscard]] std::string read(std::string_view bytes);

 private:
  std::string head_;      // of a line, until it says what follows
  bool inside_ = false;   // the text of a line
  bool goes_on_ = false;  // its end is none
};

}  // namespace muster::workloads
