#include "health/checks/posix_stored_checks.h"

#include <chrono>
#include <filesystem>
#include <memory>
#include <vector>

#include <gtest/gtest.h>

#include "tests/driver/temp_dir.h"

namespace muster::health {
namespace {

TEST(StoredChecks, ARestartKeepsTheWholeOrderAndARebootLosesOnlyItsSecrets) {
  const TempDir directory;
  const CheckFiles files{directory.path() + "/on-disk", directory.path() + "/in-memory"};
  CheckOrder order;
  order.spec.name = "site";
  order.stamp = 7;
  order.secrets = {{"token", "hunter2"}};
  order.planned = {{WallTime{std::chrono::hours(1)}, WallTime{std::chrono::hours(2)}}};
  SavedChecks saved;
  saved.put("site", {std::make_shared<const CheckOrder>(order)});
  ASSERT_TRUE(save_checks(files, saved));

  const auto restarted = load_checks(files);
  ASSERT_TRUE(restarted) << restarted.error().text;
  EXPECT_EQ(*restarted, std::vector<StoredCheck>{{order}});

  std::filesystem::remove(files.in_memory);
  order.secrets.clear();
  const auto rebooted = load_checks(files);
  ASSERT_TRUE(rebooted) << rebooted.error().text;
  EXPECT_EQ(*rebooted, std::vector<StoredCheck>{{order}});
}

}  // namespace
}  // namespace muster::health
