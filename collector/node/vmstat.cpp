#include "collector/node/vmstat.h"

#include <set>
#include <string>

#include "collector/family.h"
#include "collector/proc_text.h"

namespace muster::collector {
namespace {

constexpr Source kSource{"vmstat", "/proc/vmstat"};
constexpr std::size_t kFamiliesMax = 4096;  // many times what any kernel has
}  // namespace

Result<Families> parse_vmstat(std::string_view vmstat_text, const Filter& fields,
                              Complaints& complaints) {
  const auto lines = split_lines(kSource, vmstat_text, complaints);
  if (!lines) return tl::unexpected(lines.error());
  Families families;
  std::set<std::string_view> names;
  const auto read = [&](std::size_t i, std::string_view line) -> Status {
    std::string_view rest = line;
    const std::string_view name = next_field(rest);
    const auto value = parse_count(next_field(rest));
    if (!value || !next_field(rest).empty()) {
      return refuse_line(kSource, i, line, "is not a name and a number");
    }
    if (!kept(fields, name)) return {};
    if (!is_metric_part(name)) {
      return refuse_line(kSource, i, line, "does not begin with a name");
    }
    if (names.size() == kFamiliesMax) return refuse(kSource, "has more lines than on any kernel");
    if (!names.insert(name).second) {
      return refuse_line(kSource, i, line, "repeats the name of an earlier line");
    }
    families.push_back({joined({"node_vmstat_", name}),
                        joined({"/proc/vmstat information field ", name, "."}),
                        MetricType::Untyped,
                        {{{}, static_cast<double>(*value)}}});
    return {};
  };
  if (const auto all = read_each(*lines, 0, complaints, read); !all) {
    return tl::unexpected(all.error());
  }
  return families;
}

}  // namespace muster::collector
