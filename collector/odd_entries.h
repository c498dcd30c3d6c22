// Helps collectors skip an entry that they cannot parse, such as a line of /proc or a file of /sys.
//
// Core, no state. Only that entry is skipped, and a log message names it: one unusual kernel driver
// must not hide the other metrics of a machine. All collectors skip entries in this way.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/sample.h"

namespace muster::collector {

// Log messages that say what an otherwise successful collector skipped, and why.
using Complaints = std::vector<std::string>;

// This many skipped entries are named individually. One further message covers all others.
inline constexpr std::size_t kNamedMax = 16;

void leave_out(const Error& why, Complaints& complaints);

// Calls `read(index, line)` for each line from `first` on. Its Status says whether it parsed the
// line, and it must produce no metrics for a line that it rejects. If every line is rejected, the
// text has the wrong format: the first error is returned, and no complaints are added.
template <class Read>
[[nodiscard]] Status read_each(std::span<const std::string_view> lines, std::size_t first,
                               Complaints& complaints, Read&& read) {
  Complaints odd;
  std::optional<Error> reason;
  std::size_t understood = 0;
  for (std::size_t i = first; i < lines.size(); ++i) {
    const Status status = read(i, lines[i]);
    understood += status ? 1 : 0;
    if (status) continue;
    if (!reason) reason = status.error();
    leave_out(status.error(), odd);
  }
  if (reason && understood == 0) return tl::unexpected(*std::move(reason));
  complaints.insert(complaints.end(), odd.begin(), odd.end());
  return {};
}

// Adds the metrics from one of a collector's files. A missing file causes no complaint.
void add_part(Result<Families> part, Families& all, Complaints& complaints);

}  // namespace muster::collector
