#include "api/audit_limits.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace muster::agent {
namespace {

constexpr Duration kRefillPerByte = std::chrono::seconds(1);
constexpr Duration kAuditAllowance = kRefillPerByte * (512 << 10);
constexpr std::size_t kAuditLineBytes = 200;  // overhead per line, without its strings
constexpr std::size_t kAuditCallersMax = 8192;

// A status of 500 or 504 may have changed something: after a 504 the outcome is unknown, and the
// Consul API reports an unknown outcome as 500.
bool changed_nothing(const AuditRecord& record) {
  const bool is_unknown = record.status == 500 || record.status == 504;
  return (record.status >= 400 && !is_unknown) || record.by.role == to_text(Role::Viewer) ||
         record.path.starts_with("/v1/dry-run");
}

}  // namespace

bool AuditLimits::admit(AuditRecord& record, Instant now) {
  if (!changed_nothing(record)) return true;
  const bool has_room = callers_.size() < kAuditCallersMax || callers_.contains(record.by.name);
  Allowance& caller = callers_[has_room ? record.by.name : ""];
  const std::size_t bytes =
      kAuditLineBytes + record.path.size() + record.subject.size() + record.request_id.size();
  const Instant full_at =
      std::max(caller.full_at, now) + kRefillPerByte * static_cast<Duration::rep>(bytes);
  if (full_at - now <= kAuditAllowance) {
    caller.full_at = full_at;
  } else if (!std::has_single_bit(++caller.beyond)) {  // log a few, to show the count
    ++caller.skipped;
    return false;
  }
  record.skipped = std::exchange(caller.skipped, 0);
  return true;
}

}  // namespace muster::agent
