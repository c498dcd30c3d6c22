#include "collector/node/kernel_hung.h"

#include "collector/family.h"
#include "collector/proc_text.h"

namespace muster::collector {

Result<Families> parse_kernel_hung(std::string_view count_text) {
  return parse_lone_count({"kernel_hung", "/proc/sys/kernel/hung_task_detect_count"}, count_text)
      .map([](std::uint64_t count) {
        return Families{counter(
            "node_kernel_hung_tasks_total",
            "Total number of tasks that have been detected as hung since the system booted.",
            static_cast<double>(count))};
      });
}

}  // namespace muster::collector
