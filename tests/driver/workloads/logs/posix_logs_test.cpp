#include "workloads/logs/posix_logs.h"

#include <sstream>

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "tests/driver/temp_dir.h"
#include "workloads/process/posix_processes.h"

namespace muster::workloads {
namespace {

class Logs : public testing::Test {
 protected:
  TempDir dir_;
  std::string path_ = dir_.file("web.log");

  // Oldest first.
  [[nodiscard]] std::string all_files() const {
    std::string text = read_file(path_);
    for (int age = 1; std::filesystem::exists(path_ + "." + std::to_string(age)); ++age) {
      text.insert(0, read_file(path_ + "." + std::to_string(age)));
    }
    return text;
  }
};

TEST_F(Logs, AreNotRotatedBeforeTheyAreTooLarge) {
  EXPECT_TRUE(rotate_if_larger(path_, 4, 2));  // not there yet
  write_file(path_, "1234");
  EXPECT_TRUE(rotate_if_larger(path_, 4, 2));
  EXPECT_EQ(read_file(path_), "1234");
  EXPECT_FALSE(std::filesystem::exists(path_ + ".1"));
}

TEST_F(Logs, MoveUpAndTheOldestGoes) {
  for (const char* text : {"first", "second", "third", "fourth"}) {
    write_file(path_, text);
    ASSERT_TRUE(rotate_if_larger(path_, 4, 2));
    EXPECT_EQ(read_file(path_), "");
  }
  EXPECT_EQ(read_file(path_ + ".1"), "fourth");
  EXPECT_EQ(read_file(path_ + ".2"), "third");
  EXPECT_FALSE(std::filesystem::exists(path_ + ".3"));
  EXPECT_FALSE(std::filesystem::exists(path_ + ".new"));
  struct stat info {};
  ASSERT_EQ(::stat((path_ + ".1").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777, 0640U & ~static_cast<mode_t>(022));
}

TEST_F(Logs, AreOnlyCutWhenNothingIsToBeKept) {
  write_file(path_, "12345");
  ASSERT_TRUE(rotate_if_larger(path_, 4, 0));
  EXPECT_EQ(read_file(path_), "");
  EXPECT_FALSE(std::filesystem::exists(path_ + ".1"));
}

TEST_F(Logs, AreWrittenOnByAProcessThatKnowsOfNoRotation) {
  ProcessStart start;
  start.command = {"sh", "-c",
                   "i=0; while [ ! -e stop ]; do echo line $i; i=$((i+1)); done; exit 5"};
  start.working_dir = dir_.path();
  start.output_path = path_;
  const auto process = start_process(start);
  ASSERT_TRUE(process) << process.error().text;
  std::optional<Exit> exit;
  int rotations = 0;
  ASSERT_TRUE(eventually([&] {
    exit = reap(process->pid);
    struct stat info {};
    if (::stat(path_.c_str(), &info) == 0 && info.st_size > 4096) ++rotations;
    EXPECT_TRUE(rotate_if_larger(path_, 4096, 50));
    if (rotations == 5) write_file(dir_.file("stop"), "now");
    return exit.has_value();
  }));
  EXPECT_EQ(exit->code, 5);
  EXPECT_FALSE(std::filesystem::exists(path_ + ".51"));
  const std::string all = all_files();
  EXPECT_EQ(all.find('\0'), std::string::npos) << "a hole where the file was cut";
  EXPECT_TRUE(all.ends_with("\n"));
  std::istringstream lines(all);
  std::string line;
  int last = -1;
  while (std::getline(lines, line)) {  // some may be lost, none moves
    const auto space = line.rfind(' ');
    ASSERT_NE(space, std::string::npos) << line;
    const int number = std::stoi(line.substr(space + 1));
    EXPECT_GT(number, last);
    last = number;
  }
  EXPECT_GT(last, 5 * 4096 / 20);
}

TEST_F(Logs, StayWholeWhenTheCopyCannotBeWritten) {
  write_file(path_, std::string(400000, 'x'));
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_FSIZE, &before), 0);
  signal(SIGXFSZ, SIG_IGN);
  const rlimit small{200000, before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &small), 0);
  const Status rotated = rotate_if_larger(path_, 4096, 2);
  ASSERT_EQ(setrlimit(RLIMIT_FSIZE, &before), 0);
  ASSERT_FALSE(rotated);
  EXPECT_EQ(rotated.error().code, Code::Exhausted) << rotated.error().text;
  EXPECT_EQ(read_file(path_).size(), 400000U);
  EXPECT_FALSE(std::filesystem::exists(path_ + ".new"));
}

TEST_F(Logs, ThatAreNoFilesAreLeftAlone) { EXPECT_FALSE(rotate_if_larger("/dev/null", 0, 1)); }

}  // namespace
}  // namespace muster::workloads
