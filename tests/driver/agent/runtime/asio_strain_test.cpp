// For which share of the last second did tasks have to wait, says the kernel?
#include "agent/runtime/asio_strain.h"

#include <filesystem>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/driver/temp_dir.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

struct StrainTest : testing::Test {
  void waited(const char* resource, std::chrono::microseconds total) {
    std::filesystem::create_directories(dir.file("pressure"));
    write_file(dir.file("pressure/") + resource, "some avg10=0.00 avg60=0.00 avg300=0.00 total=" +
                                                     std::to_string(total.count()) + "\n");
  }
  health::Strain report() {
    for (const std::size_t before = heard.size(); heard.size() == before;) io.run_one();
    return heard.back();
  }

  TempDir dir;
  const collector::PosixHostFs files{{dir.file(""), "/sys", "/"}};
  asio::io_context io;
  Duration clock = 100s;
  std::vector<health::Strain> heard;
  AsioStrain strain{io, files, [this] { return clock; },
                    [this](const health::Strain& one) { heard.push_back(one); }};
};

TEST_F(StrainTest, ReportsWhatWasWaitedForSinceTheLastReport) {
  waited("cpu", 50s);
  waited("io", 7s);
  strain.start();
  ASSERT_EQ(heard.size(), 1U);
  EXPECT_EQ(heard[0].cpu, 0) << "nobody knows since when";
  clock += 2s;
  waited("cpu", 51s);
  waited("io", 9s);
  strain.on_lag(30ms);
  strain.on_lag(20ms);
  const health::Strain second = report();
  EXPECT_DOUBLE_EQ(second.cpu, 0.5);
  EXPECT_DOUBLE_EQ(second.io, 1);
  EXPECT_EQ(second.memory, 0) << "this kernel does not say";
  EXPECT_EQ(second.loop_lag, 30ms);
}

TEST_F(StrainTest, WhileTasksWaitItReportsHowIdleTheProcessorsWere) {
  waited("cpu", 50s);
  strain.start();
  clock += 1s;
  waited("cpu", 51s);
  write_file(dir.file("stat"), "cpu0 100 0 0 900 0 0 0 0 0 0\ncpu1 100 0 0 900 0 0 0 0 0 0\n");
  EXPECT_EQ(report().idle, 0);
  clock += 1s;
  waited("cpu", 52s);
  write_file(dir.file("stat"), "cpu0 150 0 0 950 0 0 0 0 50 0\ncpu1 100 0 0 1000 0 0 0 0 0 0\n");
  EXPECT_DOUBLE_EQ(report().idle, 0.75);
}

}  // namespace
}  // namespace muster::agent
