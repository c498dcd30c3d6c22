// Tests the reports of resource pressure: the share of time in which tasks had to wait.
#include <filesystem>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "agent/runtime/asio_strain.h"
#include "tests/driver/temp_dir.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

struct PressureTest : testing::Test {
  void waited(const char* resource, std::chrono::microseconds total) {
    std::filesystem::create_directories(dir.file("pressure"));
    write_file(dir.file("pressure/") + resource, "some avg10=0.00 avg60=0.00 avg300=0.00 total=" +
                                                     std::to_string(total.count()) + "\n");
  }
  health::Pressure report() {
    for (const std::size_t before = reports.size(); reports.size() == before;) io.run_one();
    return reports.back();
  }

  TempDir dir;
  const collector::PosixHostFs files{{dir.file(""), "/sys", "/"}};
  asio::io_context io;
  Duration clock = 100s;
  std::vector<health::Pressure> reports;
  AsioStrain pressure{io, files, [this] { return clock; },
                      [this](const health::Pressure& one) { reports.push_back(one); }};
};

TEST_F(PressureTest, ReportsThePressureSinceTheLastReport) {
  waited("cpu", 50s);
  waited("io", 7s);
  pressure.start();
  ASSERT_EQ(reports.size(), 1U);
  EXPECT_EQ(reports[0].cpu, 0) << "the first reading has no interval";
  clock += 2s;
  waited("cpu", 51s);
  waited("io", 9s);
  pressure.on_lag(30ms);
  pressure.on_lag(20ms);
  const health::Pressure second = report();
  EXPECT_DOUBLE_EQ(second.cpu, 0.5);
  EXPECT_DOUBLE_EQ(second.io, 1);
  EXPECT_EQ(second.memory, 0) << "this kernel does not report it";
  EXPECT_EQ(second.loop_lag, 30ms);
}

TEST_F(PressureTest, ReportsCpuIdleTimeWhileTasksWait) {
  waited("cpu", 50s);
  pressure.start();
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
