#include "agent/runtime/host/posix_run_record.h"

#include <tuple>
#include <utility>

#include "base/io/posix_file.h"

namespace muster::agent {

// The file has one line: "BOOT clean|unclean running|stopped".
PosixRunRecord::PosixRunRecord(const std::string& data_dir, std::string kernel_boot)
    : path_(data_dir + "/last_run"), kernel_boot_(std::move(kernel_boot)) {
  constexpr std::size_t kBytesMax = 256;
  if (std::string last; read_file(path_, kBytesMax, last)) {
    is_boot_unclean_ = last.starts_with(kernel_boot_ + " ")
                           ? last.starts_with(kernel_boot_ + " unclean")
                           : last.ends_with(" running\n");
  }
  write("running");
}

PosixRunRecord::~PosixRunRecord() { write("stopped"); }

// A failing disk is reported elsewhere.
void PosixRunRecord::write(const char* agent) const {
  std::ignore = replace_file(
      path_, kernel_boot_ + (is_boot_unclean_ ? " unclean " : " clean ") + agent + "\n");
}

}  // namespace muster::agent
