#include "workloads/logs/posix_output_file.h"

#include <cerrno>

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>

#include "tests/driver/temp_dir.h"

namespace muster::workloads {
namespace {

class OutputFiles : public testing::Test {
 protected:
  std::string at(const std::string& ending) const { return read_file(path_ + ending); }
  bool exists(const std::string& ending) const { return std::filesystem::exists(path_ + ending); }

  TempDir dir_;
  std::string path_ = dir_.file("1.log");
};

TEST_F(OutputFiles, RotateAtALineEndAndDropTheOldestFile) {
  OutputFile file(path_, 8, 2);
  EXPECT_TRUE(file.append("one\ntwo\nthree\n"));
  EXPECT_EQ(at(".1"), "one\ntwo\n");
  EXPECT_EQ(at(""), "three\n");
  EXPECT_TRUE(file.append("4\n5"));
  EXPECT_TRUE(file.append("\n6\n"));
  EXPECT_EQ(at(".2"), "one\ntwo\n");
  EXPECT_EQ(at(".1"), "three\n4\n");
  EXPECT_EQ(at(""), "5\n6\n");
  EXPECT_TRUE(file.append("7\n8\n9\n"));
  EXPECT_EQ(at(".2"), "three\n4\n");
  EXPECT_FALSE(exists(".3"));
}

TEST_F(OutputFiles, StayWithinTheSizeLimitDuringABurst) {
  OutputFile file(path_, 1000, 3);
  std::string burst;
  for (int i = 0; i < 5000; ++i) burst += "line " + std::to_string(i) + "\n";
  burst += std::string(2500, 'x');  // plus one line that is longer than a file
  EXPECT_TRUE(file.append(burst));
  std::string kept;
  for (const char* ending : {".3", ".2", ".1", ""}) {
    EXPECT_LE(at(ending).size(), 1000U) << ending;
    kept += at(ending);
  }
  EXPECT_TRUE(burst.ends_with(kept));
  EXPECT_GT(kept.size(), 3000U);
}

TEST_F(OutputFiles, AreRecreatedAfterRemovalOrRename) {
  OutputFile file(path_, 1000, 2);
  EXPECT_TRUE(file.append("one\n"));
  std::filesystem::remove(path_);
  EXPECT_TRUE(file.append("two\n"));
  EXPECT_EQ(at(""), "two\n");
  std::filesystem::rename(path_, path_ + ".mine");
  EXPECT_TRUE(file.append("three\n"));
  EXPECT_EQ(at(""), "three\n");
  EXPECT_EQ(at(".mine"), "two\n");
  write_file(path_, "");  // truncate
  EXPECT_TRUE(file.append("four\n"));
  EXPECT_EQ(at(""), "four\n");
}

TEST_F(OutputFiles, MarkWhereOutputWasLost) {
  OutputFile file(path_, 1 << 20, 2);
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_FSIZE, &before), 0);
  signal(SIGXFSZ, SIG_IGN);
  const rlimit small{4, before.rlim_max};
  EXPECT_TRUE(file.append("one\n"));
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &small), 0);
  const bool reported = !file.append("two\n");
  const int why = file.error();
  const bool repeated = !file.append("three\n");
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &before), 0);
  EXPECT_TRUE(reported);
  EXPECT_EQ(why, EFBIG);
  EXPECT_FALSE(repeated) << "the loss is reported once";
  EXPECT_TRUE(file.append("four\n"));
  EXPECT_EQ(file.error(), 0);
  EXPECT_EQ(at(""), "one\nmuster: 10 bytes of output are lost here: File too large\nfour\n");
}

}  // namespace
}  // namespace muster::workloads
