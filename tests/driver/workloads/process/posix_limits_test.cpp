#include "workloads/process/posix_limits.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include "tests/driver/temp_dir.h"
#include "workloads/process/posix_control_groups.h"
#include "workloads/process/posix_processes.h"

namespace muster::workloads {
namespace {

using Groups = std::vector<std::string>;

constexpr Limits kAll{.cpu_millis = 1500, .memory_bytes = 64 << 20, .pids = 7};

// Simulates control groups with plain directories that have the kernel's files.
class SimulatedLimits : public testing::Test {
 protected:
  std::string group(const std::string& path, const std::map<std::string, std::string>& files) {
    std::filesystem::create_directories(dir_.file(path));
    for (const auto& [name, text] : files) write_file(dir_.file(path + "/" + name), text);
    return dir_.file(path);
  }
  std::string read(const std::string& path) { return read_file(dir_.file(path)); }
  TempDir dir_;
};

TEST_F(SimulatedLimits, Version2WritesAllLimitsIntoOneGroup) {
  const std::string directory = group("all/copy", {{"cpu.max", ""},
                                                   {"memory.max", ""},
                                                   {"memory.swap.max", ""},
                                                   {"memory.oom.group", ""},
                                                   {"pids.max", ""}});
  const std::string all = dir_.file("all");
  const ControlGroups here{all, {{"cpu", all}, {"memory", all}, {"pids", all}}, {}};
  EXPECT_EQ(here.directories(), Groups{all});
  EXPECT_EQ(make_limiting_groups(here, "copy", kAll).value_or(Groups{}), Groups{directory});
  EXPECT_EQ(read("all/copy/cpu.max"), "150000 100000");
  EXPECT_EQ(read("all/copy/memory.max"), "67108864");
  EXPECT_EQ(read("all/copy/memory.swap.max"), "0");
  EXPECT_EQ(read("all/copy/memory.oom.group"), "1");
  EXPECT_EQ(read("all/copy/pids.max"), "7");
}

TEST_F(SimulatedLimits, Version1WritesEachLimitIntoTheGroupOfItsController) {
  const std::string cpu = group("cpu/copy", {{"cpu.cfs_period_us", ""}, {"cpu.cfs_quota_us", ""}});
  const std::string memory =
      group("memory/copy", {{"memory.limit_in_bytes", ""}, {"memory.memsw.limit_in_bytes", ""}});
  const std::string pids = group("pids/copy", {{"pids.max", ""}});
  const ControlGroups here{
      dir_.file("unified"),
      {{"cpu", dir_.file("cpu")}, {"memory", dir_.file("memory")}, {"pids", dir_.file("pids")}},
      {}};
  EXPECT_EQ(here.directories().size(), 4U);
  EXPECT_EQ(make_limiting_groups(here, "copy", kAll).value_or(Groups{}),
            (Groups{cpu, memory, pids}));
  EXPECT_EQ(read("cpu/copy/cpu.cfs_period_us"), "100000");
  EXPECT_EQ(read("cpu/copy/cpu.cfs_quota_us"), "150000");
  EXPECT_EQ(read("memory/copy/memory.limit_in_bytes"), "67108864");
  EXPECT_EQ(read("memory/copy/memory.memsw.limit_in_bytes"), "67108864");
  EXPECT_EQ(read("pids/copy/pids.max"), "7");
  EXPECT_EQ(make_limiting_groups(here, "copy", {}).value_or(Groups{}), Groups{memory})
      << "what is killed there is counted without a limit, too";
}

TEST_F(SimulatedLimits, ALimitThatCannotBeEnforcedIsAnError) {
  const ControlGroups here{"", {{"memory", dir_.path()}}, {{"cpu", "it is a toaster"}}};
  const auto cpu = make_limiting_groups(here, "copy", {.cpu_millis = 500});
  ASSERT_FALSE(cpu);
  EXPECT_EQ(cpu.error().text, "it cannot be held to limits.cpu: it is a toaster");
  const auto memory = make_limiting_groups(here, "copy", {.memory_bytes = 1 << 20});
  ASSERT_FALSE(memory) << "nobody has written a limit down";
  EXPECT_NE(memory.error().text.find(dir_.file("copy") + ": No such file"), std::string::npos)
      << memory.error().text;
  EXPECT_TRUE(make_limiting_groups({}, "copy", {}).value_or(Groups{"none"}).empty());
}

TEST_F(SimulatedLimits, ControllersAreEnabledForChildGroups) {
  const std::string root = group(
      "root", {{"cgroup.controllers", "cpuset cpu io memory\n"}, {"cgroup.subtree_control", ""}});
  EXPECT_EQ(enable_controllers(root), (Groups{"cpu", "memory"}));
  EXPECT_EQ(read("root/cgroup.subtree_control"), "+memory");
  EXPECT_TRUE(enable_controllers(group("hybrid", {{"cgroup.controllers", "\n"}})).empty());
  const std::string shared =
      group("shared", {{"cgroup.controllers", "cpu\n"},
                       {"cgroup.type", "domain\n"},
                       {"cgroup.procs", std::to_string(::getpid()) + "\n1\n"},
                       {"cgroup.subtree_control", ""}});
  EXPECT_TRUE(enable_controllers(shared).empty()) << "no process would get in below";
  EXPECT_EQ(read("shared/cgroup.subtree_control"), "");
}

TEST_F(SimulatedLimits, OutOfMemoryKillsAreDetected) {
  const std::string quiet = group(
      "quiet", {{"memory.max", "67108864\n"}, {"memory.events", "max 9\noom 1\noom_kill 0\n"}});
  const std::string held =
      group("held", {{"memory.max", "67108864\n"}, {"memory.events", "oom 1\noom_kill 2\nx 1\n"}});
  const std::string node =
      group("node", {{"memory.max", "max\n"}, {"memory.events", "oom_kill 1\n"}});
  const std::string old = group("old", {{"memory.limit_in_bytes", "99999744\n"},
                                        {"memory.oom_control", "under_oom 0\noom_kill 1\n"}});
  EXPECT_EQ(out_of_memory({quiet, dir_.file("gone")}), "");
  EXPECT_EQ(out_of_memory({quiet, held}), "out of memory (limit 64MiB)");
  EXPECT_EQ(out_of_memory({node}), "the node was out of memory");
  EXPECT_EQ(out_of_memory({old}), "out of memory (limit 95MiB)");
  write_file(dir_.file("old/memory.limit_in_bytes"), "9223372036854771712\n");
  EXPECT_EQ(out_of_memory({old}), "the node was out of memory");
}

// Uses real control groups. Skipped if this machine cannot enforce limits.
class EnforcedLimits : public testing::Test {
 protected:
  void SetUp() override {
    here_ = find_control_groups(name_);
    if (!here_.unenforced.empty()) {
      GTEST_SKIP() << "no limits are kept here: " << here_.unenforced.begin()->second;
    }
  }
  void TearDown() override {
    for (const std::string& directory : here_.directories()) {
      remove_control_group(directory + "/" + name_);
    }
  }
  // Runs `script` in a shell under `limits`, and returns its exit status.
  Exit run(const std::string& script, const Limits& limits) {
    auto groups = make_limiting_groups(here_, name_, limits);
    EXPECT_TRUE(groups) << groups.error().text;
    ProcessStart start;
    start.command = {"sh", "-c", script};
    start.output_path = dir_.file("out.log");
    start.limiting_groups = groups_ = groups.value_or(Groups{});
    const auto process = start_process(start);
    EXPECT_TRUE(process) << process.error().text;
    std::optional<Exit> exit;
    EXPECT_TRUE(eventually([&] { return (exit = reap(process->pid)).has_value(); }));
    return exit.value_or(Exit{});
  }
  TempDir dir_;
  const std::string name_ = "muster-test-" + std::to_string(::getpid());
  ControlGroups here_;
  Groups groups_;
};

TEST_F(EnforcedLimits, TheMemoryLimitKillsTheProcess) {
  EXPECT_EQ(run("exec tail /dev/zero", {.memory_bytes = 16 << 20}), (Exit{0, 9}));
  EXPECT_EQ(out_of_memory(groups_), "out of memory (limit 16MiB)");
}

TEST_F(EnforcedLimits, AProgramStartsUnderTheSmallestLimits) {
  EXPECT_EQ(run("exec sleep 0.01", {.memory_bytes = 1 << 20, .pids = 1}), Exit{});
}

TEST_F(EnforcedLimits, ThePidsLimitMakesForkFail) {
  EXPECT_NE(run("sleep 0.01 & sleep 0.01 & wait", {.pids = 2}), Exit{});
  EXPECT_NE(read_file(dir_.file("out.log")).find("fork"), std::string::npos);
}

}  // namespace
}  // namespace muster::workloads
