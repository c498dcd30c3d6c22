// Keeps requests that changed nothing from pushing real changes out of the audit log.
//
// A core. Each caller has an allowance of bytes for such requests, which refills slowly. All
// unknown callers share one allowance. Requests over the allowance are counted, and only a few are
// logged.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "api/http_ports.h"
#include "base/time.h"

namespace muster::agent {

class AuditLimits {
 public:
  // Returns false if the record must not be logged. Sets AuditRecord::skipped.
  [[nodiscard]] bool admit(AuditRecord& record, Instant now);

 private:
  struct Allowance {
    Instant full_at{};  // when the allowance is full again
    std::uint64_t beyond = 0;
    std::uint64_t skipped = 0;  // since the last logged record
  };
  std::map<std::string, Allowance> callers_;
};

}  // namespace muster::agent
