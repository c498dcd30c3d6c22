#include "agent/core/master/log_disk.h"

namespace muster::agent {

void LogDisk::on_durable(std::uint64_t ticket) {
  while (!open_.empty() && open_.front().ticket <= ticket) open_.pop_front();
}

void LogDisk::on_health(bool failing, Instant now) {
  errors_ = failing;
  if (!failing) {
    for (Write& write : open_) write.at = now;  // only now is it tried again
  }
}

std::optional<std::string> LogDisk::look(Instant now) {
  if (errors_) hangs_ = false;  // it speaks for itself
  if (overdue(now) == hangs_) return std::nullopt;
  hangs_ = !hangs_;
  if (hangs_) {
    return "the disk of the consensus log does not answer: a write waits for " +
           std::to_string(
               std::chrono::duration_cast<std::chrono::milliseconds>(now - open_.front().at)
                   .count()) +
           " ms";
  }
  return "the disk of the consensus log answers again";
}

Instant LogDisk::deadline() const {
  return failing() || open_.empty() ? kNever : open_.front().at + patience_;
}

}  // namespace muster::agent
