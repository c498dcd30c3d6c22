// How does a workload's output stay within its bound, however fast it comes?
//
// A driver (files), for the process that writes them (workloads/logs/posix_output_relay.h). PATH is
// the newest file, PATH.1 the one before, up to PATH.KEEP: older ones are only renamed. Together
// they never have more than max_bytes x (keep + 1). A file that somebody removed or renamed is made
// again.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/io/posix_file.h"

namespace muster::workloads {

class OutputFile {
 public:
  // Pre: max_bytes > 0, keep >= 0.
  OutputFile(std::string path, std::uint64_t max_bytes, int keep)
      : path_(std::move(path)), max_bytes_(max_bytes), keep_(keep) {}

  // Lines are not cut at the end of a file unless one alone is longer than that. What cannot be
  // written (a full disk) is lost, and a line in the output says so where it was, when there is
  // room again. False: that has just begun; error() says why.
  bool append(std::string_view bytes);
  [[nodiscard]] int error() const { return error_; }  // errno; 0: all was written

 private:
  bool open();  // or finds that it is
  void rotate();
  bool write(std::string_view bytes);
  bool put(std::string_view bytes);

  std::string path_;
  std::uint64_t max_bytes_;
  int keep_;
  Descriptor file_;
  std::uint64_t size_ = 0;
  std::uint64_t lost_ = 0;  // bytes since the last that was written
  int error_ = 0;
};

}  // namespace muster::workloads
