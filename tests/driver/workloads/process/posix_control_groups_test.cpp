#include "workloads/process/posix_control_groups.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include "tests/driver/temp_dir.h"
#include "workloads/process/posix_limits.h"
#include "workloads/process/posix_processes.h"

namespace muster::workloads {
namespace {

using Directories = std::vector<std::string>;

ControlGroupPaths directories(const std::string& cgroup, const std::string& mountinfo) {
  return control_group_directories(control_group_paths(cgroup), mountinfo);
}

TEST(ControlGroups, AreFoundOnAVersion2OnlySystem) {
  EXPECT_EQ(directories(
                "0::/system.slice/muster.service\n",
                "30 23 0:26 / /sys/fs/cgroup rw,nosuid shared:9 - cgroup2 cgroup2 rw,nsdelegate\n"),
            (ControlGroupPaths{{kUnified, "/sys/fs/cgroup/system.slice/muster.service"}}));
}

TEST(ControlGroups, Version1HasOneTreePerController) {
  const std::string cgroup =
      "4:cpu,cpuacct:/\n3:pids:/system.slice\n1:name=systemd:/system.slice/muster.service\n"
      "0::/system.slice/new\n";
  const std::string old =
      "29 23 0:25 / /sys/fs/cgroup/cpu,cpuacct rw - cgroup cgroup rw,cpu,cpuacct\n"
      "30 23 0:26 / /sys/fs/cgroup/pids rw - cgroup cgroup rw,pids\n"
      "31 23 0:27 / /sys/fs/cgroup/systemd rw shared:9 - cgroup cgroup rw,xattr,name=systemd\n";
  ControlGroupPaths expected{{"cpu", "/sys/fs/cgroup/cpu,cpuacct"},
                             {"cpuacct", "/sys/fs/cgroup/cpu,cpuacct"},
                             {"pids", "/sys/fs/cgroup/pids/system.slice"},
                             {kNamed, "/sys/fs/cgroup/systemd/system.slice/muster.service"}};
  EXPECT_EQ(directories(cgroup, old), expected);
  expected[kUnified] = "/sys/fs/cgroup/unified/system.slice/new";
  EXPECT_EQ(
      directories(cgroup, old + "32 23 0:28 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw\n"),
      expected);
}

TEST(ControlGroups, PathsInAContainerAreRelativeToTheMountRoot) {
  const std::string cgroup = "1:name=systemd:/docker/4711/inner\n";
  const auto with_root = [&](const std::string& root) {
    return directories(
        cgroup, "31 23 0:27 " + root + " /sys/fs/cg\\040roup rw - cgroup cgroup rw,name=systemd\n");
  };
  EXPECT_EQ(with_root("/docker/4711"), (ControlGroupPaths{{kNamed, "/sys/fs/cg roup/inner"}}));
  EXPECT_EQ(with_root("/docker/4711/inner"), (ControlGroupPaths{{kNamed, "/sys/fs/cg roup"}}));
  EXPECT_TRUE(with_root("/docker/47").empty());  // the group of another container
  EXPECT_TRUE(directories("0::/../outside\n", "1 2 0:3 / /c rw - cgroup2 c rw\n").empty());
  EXPECT_TRUE(directories("", "").empty());
  EXPECT_TRUE(directories("0\n:\n::", "a - cgroup2\n- \n").empty());
}

TEST(ControlGroups, ListEachMemberOnce) {
  const TempDir dir;
  std::filesystem::create_directories(dir.file("below/further"));
  write_file(dir.file("cgroup.procs"), "12\n7\n12\n");
  write_file(dir.file("below/further/cgroup.procs"), "7\n8\n0\n");
  EXPECT_EQ(control_group_members(dir.path()), (std::vector<std::int64_t>{7, 8, 12}));
}

// Skipped if this machine does not allow creating control groups.
TEST(ControlGroups, ContainAllDescendantsUntilTheyAreKilled) {
  TempDir dir;
  const std::string name = "muster-test-" + std::to_string(::getpid());
  const std::string own = find_control_groups(name).members;
  if (own.empty()) GTEST_SKIP() << "no control groups may be made here";
  ProcessStart start;
  start.command = {"sh", "-c", "setsid sleep 1000 & exec sleep 1000"};
  start.output_path = dir.file("out.log");
  start.control_group = own + "/" + name;
  const auto process = start_process(start);
  ASSERT_TRUE(process) << process.error().text;
  EXPECT_EQ(control_groups_of(process->pid, name), Directories{start.control_group});
  EXPECT_EQ(control_groups_of(process->pid, "muster-other"), Directories{});
  EXPECT_EQ(control_groups_of(::getpid(), name), Directories{});
  EXPECT_TRUE(eventually([&] { return control_group_members(start.control_group).size() == 2; }));
  ASSERT_EQ(::mkdir((start.control_group + "/below").c_str(), 0755), 0);
  EXPECT_EQ(control_groups_below(own, name), Directories{start.control_group});
  remove_control_group(start.control_group);  // has no effect while the group has members
  EXPECT_EQ(control_group_members(start.control_group).size(), 2U);
  if (!kill_control_group(start.control_group)) {  // an older kernel has no cgroup.kill
    for (const std::int64_t pid : control_group_members(start.control_group)) {
      ::kill(static_cast<pid_t>(pid), SIGKILL);
    }
  }
  EXPECT_TRUE(eventually([&] {
    (void)reap(process->pid);
    remove_control_group(start.control_group);
    return !std::filesystem::exists(start.control_group);
  }));
}

}  // namespace
}  // namespace muster::workloads
