#include "agent/runtime/host/sd_journal.h"

#include <cstdlib>

#define SD_JOURNAL_SUPPRESS_LOCATION  // the messages do not originate in this file
#include <systemd/sd-journal.h>

#include "agent/config/posix_file_stamp.h"

namespace muster::agent {

bool stderr_is_journal() {
  const char* const stream = ::secure_getenv("JOURNAL_STREAM");
  const auto own = stamp_of("/proc/self/fd/2");
  return stream != nullptr && own &&
         std::to_string(own->device) + ":" + std::to_string(own->number) == stream;
}

bool write_to_journal(const std::vector<std::string>& fields) {
  // libsystemd reports success when there is no journal.
  if (!stamp_of("/run/systemd/journal/socket")) return false;
  std::vector<iovec> parts;
  parts.reserve(fields.size());
  for (const std::string& field : fields) {
    parts.push_back({const_cast<char*>(field.data()), field.size()});
  }
  return sd_journal_sendv(parts.data(), static_cast<int>(parts.size())) == 0;
}

}  // namespace muster::agent
