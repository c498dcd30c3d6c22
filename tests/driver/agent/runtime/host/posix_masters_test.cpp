// Tests the file in which an agent stores the known masters across restarts.
#include "agent/runtime/host/posix_masters.h"

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

struct Masters : testing::Test {
  Masters() {
    std::string made = testing::TempDir() + "masters.XXXXXX";
    directory = ::mkdtemp(made.data());
    path = directory + "/masters";
  }
  ~Masters() override { std::filesystem::remove_all(directory); }
  std::string refusal_of(const std::string& text) {
    std::ofstream(path, std::ios::trunc) << text;
    const auto masters = load_masters(path);
    return masters ? "" : masters.error().text;
  }
  const std::vector<rpc::MasterAddress> two{{"n1", {"10.0.0.1", 7947}}, {"n2", {"db.lan", 17947}}};
  std::string directory;
  std::string path;
};

TEST_F(Masters, LoadReturnsTheLastSavedList) {
  EXPECT_EQ(load_masters(path).value(), std::vector<rpc::MasterAddress>());
  ASSERT_TRUE(save_masters(path, {{"old", {"10.0.0.9", 7947}}}));
  ASSERT_TRUE(save_masters(path, two));
  EXPECT_EQ(load_masters(path).value(), two);
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(directory), {}), 1)
      << "no temporary files";
}

TEST_F(Masters, AnInvalidLineIsReportedWithItsNumber) {
  for (const char* bad : {"n1 10.0.0.1:7947\nn2\n", "n1 10.0.0.1:7947\n\n", "n1 h:1\nN 2 h:1\n",
                          "n1 h:1\nn2 h:99999\n"}) {
    EXPECT_NE(refusal_of(bad).find(path + ":2:"), std::string::npos) << bad;
  }
}

TEST_F(Masters, AFileThatCannotBeWrittenIsAnErrorAndTheOldOneStays) {
  ASSERT_TRUE(save_masters(path, two));
  std::filesystem::create_directory(path + ".new");  // blocks the temporary file
  EXPECT_FALSE(save_masters(path, {{"n3", {"h", 1}}}));
  EXPECT_EQ(load_masters(path).value(), two);
}

}  // namespace
}  // namespace muster::agent
