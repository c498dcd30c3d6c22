#include "base/io/posix_file.h"

#include <gtest/gtest.h>

#include "tests/driver/temp_dir.h"

namespace muster {
namespace {

TEST(CaCacheLifetime, DoesNotReachBackBeforeTheLastChangeOfTheFile) {
  const TempDir dir;
  const auto before = std::chrono::system_clock::now();
  write_file(dir.file("ca.pem"), "new root\n");
  const std::chrono::seconds lifetime = ca_cache_lifetime(dir.file("ca.pem"));
  EXPECT_LE(lifetime, std::chrono::system_clock::now() - before);
  EXPECT_EQ(ca_cache_lifetime(dir.file("missing")), std::chrono::minutes(1));
}

}  // namespace
}  // namespace muster
