#include "api/audit_limits.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

TEST(AuditLimits, AFloodOfRefusalsIsCountedAndDoesNotAffectOtherRecords) {
  AuditLimits limits;
  const Instant now{1h};
  const auto record_of = [](const char* who, int status) {
    return AuditRecord{{who, "operator", ""}, "DELETE", std::string(1000, 'k'), "", status, ""};
  };
  std::uint64_t lines = 0;
  std::uint64_t counted = 0;
  for (int i = 0; i < 100'000; ++i) {
    AuditRecord record = record_of("noisy", 403);
    if (!limits.admit(record, now)) continue;
    ++lines;
    counted += record.skipped;
  }
  EXPECT_LT(lines, 500U);
  for (AuditRecord record : {record_of("noisy", 200), record_of("noisy", 500),
                             record_of("noisy", 504), record_of("b", 403)})
    EXPECT_TRUE(limits.admit(record, now));
  AuditRecord later = record_of("noisy", 403);
  ASSERT_TRUE(limits.admit(later, now + 1h));
  EXPECT_EQ(lines + counted + later.skipped, 100'000U);
}

}  // namespace
}  // namespace muster::agent
