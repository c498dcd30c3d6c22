#include "agent/config/setting_table.h"

#include <algorithm>
#include <set>

#include <gtest/gtest.h>

namespace muster::agent::setting_table {
namespace {

TEST(SettingTable, NoKeyAndNoMemberHasTwoRows) {
  Config config;
  std::set<std::string_view> keys;
  std::set<const void*> members;
  for (const Row& row : rows(config)) {
    const void* member =
        std::visit([](const auto& format) -> const void* { return format.member; }, row.format);
    EXPECT_TRUE(keys.insert(row.key).second) << row.key;
    EXPECT_TRUE(members.insert(member).second) << row.key;
  }
}

TEST(SettingTable, ASharedSettingIsLiveAndInASharedSection) {
  Config config;
  for (const Row& row : rows(config)) {
    if (row.scope != Scope::Shared) continue;
    EXPECT_EQ(row.reload, Reload::Live) << row.key;
    EXPECT_EQ(std::ranges::count(kSharedSections, row.section()), 1) << row.key;
  }
}

TEST(SettingTable, SharedRowsAreOrderedBySectionAndPointIntoTheConfig) {
  Config config;
  const Rows shared = shared_rows(config);
  EXPECT_EQ(shared.front().key, "log.level");
  EXPECT_EQ(shared.back().key, "metrics.vmstat.fields");
  EXPECT_EQ(std::get<Text>(shared.front().format).member, &config.log.level);
}

}  // namespace
}  // namespace muster::agent::setting_table
