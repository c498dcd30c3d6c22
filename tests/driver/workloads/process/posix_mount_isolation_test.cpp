#include "workloads/process/posix_mount_isolation.h"

#include <fstream>

#include <gtest/gtest.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tests/driver/temp_dir.h"
#include "workloads/process/posix_processes.h"

namespace muster::workloads {
namespace {

class MountIsolationTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const Status may = can_isolate_mounts(); !may) GTEST_SKIP() << may.error().text;
    for (const char* name :
         {"data", "data/identity", "data/apps", "data/apps/bin", "data/text", "elsewhere"}) {
      std::filesystem::create_directory(dir_.file(name));
    }
    write_file(data_ + "/identity/node.key", "secret\n");
    write_file(data_ + "/consensus.db", "secret\n");
    write_file(data_ + "/apps/settings", "its own\n");
    write_file(dir_.file("elsewhere/token"), "secret\n");
    write_file(data_ + "/apps/bin/tool",
               "#!/bin/sh\ncat ${0%/*}/../settings\nls -A " + data_ + "\n");
    ::chmod((data_ + "/apps/bin/tool").c_str(), 0755);
    start_.command = {"sh", "-c", "cd " + data_ + "; ls -A . identity " + dir_.file("elsewhere")};
    start_.output_path = dir_.file("out.log");
    start_.isolation = {{data_, dir_.file("elsewhere")}, {data_ + "/text"}, {data_ + "/identity"}};
  }
  std::string output() {
    std::filesystem::remove(start_.output_path);
    const auto process = start_process(start_);
    EXPECT_TRUE(process) << process.error().text;
    if (!process) return process.error().text;
    EXPECT_TRUE(eventually([&] { return reap(process->pid).has_value(); }));
    return read_file(start_.output_path);
  }

  TempDir dir_;
  std::string data_ = dir_.file("data");
  ProcessStart start_;
};

TEST_F(MountIsolationTest, HidesDirectoriesExceptForShownPaths) {
  const std::string seen = output();
  EXPECT_EQ(seen.find("consensus"), std::string::npos) << seen;
  EXPECT_EQ(seen.find("node.key"), std::string::npos) << seen;
  EXPECT_EQ(seen.find("token"), std::string::npos) << seen;
  EXPECT_NE(seen.find(".:\ntext\n"), std::string::npos) << seen;
  start_.command = {"sh", "-c", "echo shown >" + data_ + "/text/x.prom; echo no >" + data_ + "/y"};
  EXPECT_NE(output().find("Read-only"), std::string::npos);
  EXPECT_EQ(read_file(data_ + "/text/x.prom"), "shown\n");
  EXPECT_FALSE(std::filesystem::exists(data_ + "/y"));
  EXPECT_EQ(read_file(data_ + "/consensus.db"), "secret\n") << "the machine sees what it saw";
}

TEST_F(MountIsolationTest, ShowsTheDirectoryThatHoldsTheProgram) {
  start_.command = {data_ + "/apps/bin/tool"};
  EXPECT_EQ(output(), "its own\napps\ntext\n");
  start_.command = {"tool"};
  start_.env["PATH"] = data_ + "/apps/bin:/usr/bin:/bin";
  EXPECT_EQ(output(), "its own\napps\ntext\n");
  start_.command = {"cat", "settings"};
  start_.working_dir = data_ + "/apps";
  EXPECT_EQ(output(), "its own\n");
  start_.command = {"cat", "node.key"};
  start_.working_dir = data_ + "/identity";
  const auto refused = start_process(start_);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::NotFound) << refused.error().text;
}

TEST_F(MountIsolationTest, LaterMountsOfTheHostAreVisible) {
  // The test uses its own mount namespace, with shared mounts as on a machine with systemd.
  const pid_t child = ::fork();
  if (child == 0) {
    const std::string place = dir_.file("later");
    const std::string go = dir_.file("go");
    std::filesystem::create_directory(place);
    bool good = ::unshare(CLONE_NEWNS) == 0 &&
                ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
                ::mount(nullptr, "/", nullptr, MS_REC | MS_SHARED, nullptr) == 0;
    start_.command = {"sh", "-c", "while [ ! -e " + go + " ]; do sleep 0.01; done; ls " + place};
    const auto process = start_process(start_);
    good = good && process && ::mount("t", place.c_str(), "tmpfs", 0, nullptr) == 0;
    write_file(place + "/mounted", "");
    write_file(go, "");
    good = good && eventually([&] { return reap(process->pid).has_value(); });
    ::_exit(good && read_file(start_.output_path) == "mounted\n" &&
                    read_file(data_ + "/consensus.db") == "secret\n"
                ? 0
                : 1);
  }
  int status = 0;
  ASSERT_EQ(::waitpid(child, &status, 0), child);
  EXPECT_EQ(status, 0);
}

TEST_F(MountIsolationTest, RefusesRootIfTheNodeForbidsIt) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root can be kept from being it";
  start_.as_root = false;
  for (const char* user : {"", "root"}) {
    start_.user = user;
    const auto refused = start_process(start_);
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, Code::PermissionDenied);
    EXPECT_NE(refused.error().text.find("allow_root_workloads"), std::string::npos);
  }
  start_.user = "nobody";
  ::chmod(dir_.path().c_str(), 0755);
  start_.command = {"sh", "-c", "id -u; grep NoNewPrivs /proc/self/status"};
  EXPECT_EQ(output(), "65534\nNoNewPrivs:\t1\n");
}

}  // namespace
}  // namespace muster::workloads
