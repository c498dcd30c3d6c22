// Keeps requests that changed nothing from pushing the changes out of the audit log.
//
// A core. Each caller has an allowance of bytes for them, which refills slowly; all unknown callers
// share one. Beyond it such requests are counted, and only a few of them are written.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "agent/api/http_ports.h"
#include "base/time.h"

namespace muster::agent {

class AuditLimits {
 public:
  // False: it is left out. Sets AuditRecord::skipped.
  [[nodiscard]] bool admit(AuditRecord& record, Instant now);

 private:
  struct Allowance {
    Instant full_at{};  // again
    std::uint64_t beyond = 0;
    std::uint64_t skipped = 0;  // since the last one that was written
  };
  std::map<std::string, Allowance> callers_;
};

}  // namespace muster::agent
