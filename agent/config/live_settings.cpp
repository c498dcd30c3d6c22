#include "agent/config/live_settings.h"

#include <cstddef>
#include <variant>

#include "agent/config/setting_table.h"

namespace muster::agent {
namespace {

template <class Format>
bool setting_differs(const Format& running, const Format& read) {
  return *running.member != *read.member;
}

// A value that changes only because the profile has changed is not reported separately.
template <class T>
bool setting_differs(const setting_table::ProfileOverride<T>& running,
                     const setting_table::ProfileOverride<T>& read) {
  const bool overridden = *running.member != running.preset || *read.member != read.preset;
  return overridden && *running.member != *read.member;
}

}  // namespace

ReloadedConfig reload_config(const Config& running, Config read) {
  ReloadedConfig out{running, {}, {}};
  const setting_table::Rows old_rows = setting_table::rows(out.config);
  const setting_table::Rows new_rows = setting_table::rows(read);
  for (std::size_t i = 0; i < old_rows.size(); ++i) {
    const setting_table::Row& row = old_rows[i];
    const auto reload_one = [&]<class Format>(const Format& current) {
      const auto& wanted = std::get<Format>(new_rows[i].format);
      if (!setting_differs(current, wanted)) return;
      const bool live = row.reload == setting_table::Reload::Live;
      if (live) *current.member = *wanted.member;
      (live ? out.applied : out.restarts).emplace_back(row.key);
    };
    std::visit(reload_one, row.format);
  }
  out.config.written = read.written;
  return out;
}

}  // namespace muster::agent
