// Writes an instance's output to rotating log files, within a size limit at any output rate.
//
// A driver (files), for the relay process (workloads/logs/posix_output_relay.h). PATH is the newest
// file, PATH.1 the one before, up to PATH.KEEP. Rotation only renames files. Together they never
// exceed max_bytes x (keep + 1). If another process removes or renames PATH, it is created again.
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

  // A line is split across files only if it is longer than a whole file. Bytes that cannot be
  // written, as on a full disk, are lost, and a line in the log marks the gap once writing works
  // again. Returns false only for the first failure in a row; error() has the reason.
  bool append(std::string_view bytes);
  [[nodiscard]] int error() const { return error_; }  // errno; 0 if everything was written

 private:
  bool open();  // reuses the open file if it is still at path_
  void rotate();
  bool write(std::string_view bytes);
  bool put(std::string_view bytes);

  std::string path_;
  std::uint64_t max_bytes_;
  int keep_;
  Descriptor file_;
  std::uint64_t size_ = 0;
  std::uint64_t lost_ = 0;  // bytes dropped since the last successful write
  int error_ = 0;
};

}  // namespace muster::workloads
