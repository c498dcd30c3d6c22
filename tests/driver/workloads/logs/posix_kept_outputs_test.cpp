#include "workloads/logs/posix_kept_outputs.h"

#include <gtest/gtest.h>

#include "tests/driver/temp_dir.h"

namespace muster::workloads {
namespace {

using namespace std::chrono_literals;

class KeptOutputs : public testing::Test {
 protected:
  bool exists(const std::string& name) const { return std::filesystem::exists(dir_.file(name)); }
  void expire(const std::set<InstanceId>& running, std::uint64_t bytes_max = 1000) {
    expire_outputs(dir_.path(), running, {24h, bytes_max}, now_);
  }

  TempDir dir_;
  WallTime now_{std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now())};
};

TEST_F(KeptOutputs, AreListedWithTheirWorkload) {
  write_file(dir_.file("7.name"), "web\n");
  write_file(dir_.file("7.log"), "new");
  write_file(dir_.file("7.log.1"), "older");
  write_file(dir_.file("3.log"), "from before names");
  write_file(dir_.file("9.name"), "silent\n");
  write_file(dir_.file("stray"), "x");
  const std::vector<KeptOutput> all = kept_outputs(dir_.path());
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[0].instance, 3U);
  EXPECT_EQ(all[0].workload, "");
  EXPECT_EQ(all[1].workload, "web");
  EXPECT_EQ(all[1].path, dir_.file("7.log"));
  EXPECT_EQ(all[1].bytes, 8U);
  EXPECT_GT(all[1].written, now_ - 1min);
  EXPECT_FALSE(all[1].ended);
}

TEST_F(KeptOutputs, AreExaminedAgainWhenTheFirstExpiresAndLessOftenIfTheyAreMany) {
  write_file(dir_.file("1.log"), "x");
  expire({});
  now_ += 23h + 50min;
  for (int id = 2; id <= 500; ++id) write_file(dir_.file(std::to_string(id) + ".log"), "x");
  const NextExpiry next = expire_outputs(dir_.path(), {}, {24h, 1000}, now_);
  EXPECT_EQ(next.due_in, 10min);
  EXPECT_EQ(next.pause, 10s);
}

TEST_F(KeptOutputs, ExpireADayAfterTheInstanceEndedRegardlessOfTheirAge) {
  write_file(dir_.file("7.name"), "web\n");
  for (const char* name : {"7.log", "7.log.1", "8.log"}) write_file(dir_.file(name), "x");
  now_ += 240h;  // nothing was printed for ten days
  expire({7});
  EXPECT_TRUE(exists("8.log")) << "it is first seen to have ended now";
  now_ += 23h;
  expire({7});
  EXPECT_TRUE(exists("8.log"));
  now_ += 1h;
  expire({7});
  EXPECT_FALSE(exists("8.log"));
  EXPECT_TRUE(exists("7.log"));
  expire({});
  EXPECT_TRUE(kept_outputs(dir_.path()).front().ended);
  EXPECT_EQ(kept_outputs(dir_.path()).front().workload, "web");
  now_ += 24h;
  expire({});
  EXPECT_TRUE(std::filesystem::is_empty(dir_.path()));
}

TEST_F(KeptOutputs, LoseTheEndedMarkWhenTheInstanceRunsAgain) {
  write_file(dir_.file("7.name"), "web\n");
  write_file(dir_.file("7.log"), "x");
  expire({});
  expire({7});
  EXPECT_FALSE(kept_outputs(dir_.path()).front().ended);
  EXPECT_EQ(kept_outputs(dir_.path()).front().workload, "web");
}

TEST_F(KeptOutputs, SizeLimitRemovesTheEarliestEndedInstanceFirst) {
  for (const char* name : {"1.log", "1.log.1", "2.log", "5.log"}) {
    write_file(dir_.file(name), std::string(400, 'x'));
  }
  expire({2, 5}, 1000);
  now_ += 1s;
  expire({5}, 1000);
  EXPECT_EQ(exists("1.log") + exists("1.log.1"), 1);
  EXPECT_TRUE(exists("2.log"));
  expire({5}, 400);
  EXPECT_FALSE(exists("1.log") || exists("1.log.1"));
  EXPECT_TRUE(exists("2.log"));
  expire({5}, 0);
  EXPECT_FALSE(exists("2.log"));
  EXPECT_TRUE(exists("5.log")) << "it runs";
}

}  // namespace
}  // namespace muster::workloads
