// Records whether the agent was running when its machine went down.
//
// A driver (DATA_DIR/last_run), which blocks. The file has the ID of the kernel's boot, and says
// whether an agent runs. An agent that runs under another ID did not stop before the reboot.
#pragma once

#include <string>

namespace muster::agent {

class PosixRunRecord {
 public:
  // Records that an agent runs. Pre: the data directory is locked.
  PosixRunRecord(const std::string& data_dir, std::string kernel_boot);
  ~PosixRunRecord();  // records that it has stopped
  PosixRunRecord(const PosixRunRecord&) = delete;
  PosixRunRecord& operator=(const PosixRunRecord&) = delete;

  // Whether the machine's previous boot ended while an agent ran. Every agent of one boot gets the
  // same answer.
  [[nodiscard]] bool is_boot_unclean() const { return is_boot_unclean_; }

 private:
  void write(const char* agent) const;

  std::string path_;
  std::string kernel_boot_;
  bool is_boot_unclean_ = false;
};

}  // namespace muster::agent
