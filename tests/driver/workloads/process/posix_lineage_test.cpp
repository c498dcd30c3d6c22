#include "workloads/process/posix_lineage.h"

#include <algorithm>

#include <gtest/gtest.h>
#include <signal.h>

#include "tests/driver/temp_dir.h"
#include "workloads/process/posix_control_groups.h"
#include "workloads/process/posix_limits.h"

namespace muster::workloads {
namespace {

// Each test runs without a control group, and with one if this machine allows it.
class Lineages : public testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    name_ = "muster-test-" + std::to_string(::getpid());
    if (!GetParam()) return;
    groups_ = find_control_groups(name_).members;
    if (groups_.empty()) GTEST_SKIP() << "no control groups may be made here";
  }
  void TearDown() override {
    for (const Lineage& lineage : started_) {
      kill_all(lineage);
      EXPECT_TRUE(eventually([&] { return members_of(lineage).empty(); }));
      (void)reap(lineage.leader.pid);
      if (!lineage.control_group.empty()) remove_control_group(lineage.control_group);
    }
  }
  ProcessStart shell(const std::string& script, const std::string& agent = "ours") {
    ProcessStart start;
    start.instance = 17;
    start.command = {"sh", "-c", script};
    start.working_dir = dir_.path();
    start.env = {{"INSTANCE", dir_.path()}, {"AGENT", agent}};
    start.output_path = dir_.file("out.log");
    if (!groups_.empty()) start.control_group = groups_ + "/" + name_;
    return start;
  }
  Lineage run(const ProcessStart& start) {
    const auto process = start_process(start);
    EXPECT_TRUE(process) << process.error().text;
    Lineage lineage;
    lineage.leader = process.value_or(Process{});
    lineage.control_group = start.control_group;
    lineage.marks = {{"INSTANCE", dir_.path()}};
    lineage.owner = {{"AGENT", start.env.at("AGENT")}};
    started_.push_back(lineage);
    return lineage;
  }

  TempDir dir_;
  std::string name_;
  std::string groups_;
  std::vector<Lineage> started_;
};

constexpr const char* kDaemon =
    "(setsid sh -c 'echo $$ >daemon; exec sleep 1000' &) ; "
    "while [ ! -s daemon ]; do sleep 0.01; done; ";

TEST_P(Lineages, IncludeADaemonAfterTheLeaderHasExited) {
  const Lineage lineage = run(shell(std::string(kDaemon) + "exit 0"));
  ASSERT_TRUE(
      eventually([&] { return !is_running(lineage.leader.pid, lineage.leader.start_time); }));
  const std::vector<ProcStat> left = members_of(lineage);
  ASSERT_EQ(left.size(), 1U);
  EXPECT_EQ(std::to_string(left.front().pid) + "\n", read_file(dir_.file("daemon")));
  EXPECT_NE(left.front().session, lineage.leader.pid);
  EXPECT_TRUE(leaders_among(left, lineage).empty()) << "a daemon leads a session, not the instance";
  signal_each(left, SIGTERM);
  EXPECT_TRUE(eventually([&] { return members_of(lineage).empty(); }));
}

TEST_P(Lineages, AreKilledCompletely) {
  const Lineage lineage = run(
      shell(std::string(kDaemon) + "env -i setsid sh -c 'sleep 1000; true' & sleep 1000 & wait"));
  ASSERT_TRUE(eventually([&] { return members_of(lineage).size() == 5; }));
  EXPECT_EQ(leaders_among(members_of(lineage), lineage), (std::vector<Process>{lineage.leader}));
  kill_all(lineage);
  EXPECT_TRUE(eventually([&] { return members_of(lineage).empty(); }));
}

TEST_P(Lineages, StillRunAfterTheMainThreadHasExited) {
  write_file(dir_.file("threads.py"),
             "import ctypes, threading, time\n"
             "threading.Thread(target=lambda: (open('serving', 'w').write('x'), "
             "time.sleep(1000))).start()\n"
             "ctypes.CDLL(None).syscall(60, 0)\n");  // exit(2), for this thread only
#ifndef __x86_64__
  GTEST_SKIP() << "exit(2) has another number here";
#endif
  ProcessStart start = shell("");
  start.command = {"python3", "threads.py"};
  const Lineage lineage = run(start);
  const Process leader = lineage.leader;
  ASSERT_TRUE(eventually([&] {
    const auto stat = read_stat(leader.pid);
    return stat && stat->state == 'Z' && std::filesystem::exists(dir_.file("serving"));
  }));
  EXPECT_TRUE(is_running(leader.pid, leader.start_time));
  EXPECT_EQ(find_by_environment({{"INSTANCE", dir_.path()}}), (std::vector<Process>{leader}));
  EXPECT_EQ(leaders_among(members_of(lineage), lineage), (std::vector<Process>{leader}));
  const auto watched = open_pidfd(leader.pid, leader.start_time);
  ASSERT_TRUE(watched) << watched.error().text;
  ::close(*watched);
  EXPECT_EQ(reap(leader.pid), std::nullopt);
  EXPECT_TRUE(signal_group(leader.pid, leader.start_time, SIGTERM));
  std::optional<Exit> exit;
  EXPECT_TRUE(eventually([&] { return (exit = reap(leader.pid)).has_value(); }));
  EXPECT_EQ(exit, (Exit{0, SIGTERM}));
}

TEST_P(Lineages, ExcludeTheProcessesOfAnotherAgent) {
  const Lineage theirs = run(shell("exec sleep 1000", "theirs"));
  Lineage ours = theirs;
  ours.leader = {};
  ours.control_group.clear();
  EXPECT_EQ(members_of(ours).size(), 1U);
  ours.owner = {{"AGENT", "ours"}};
  EXPECT_TRUE(members_of(ours).empty());
  ours.owner = {{"UNHEARD_OF", "yet"}};  // an older agent did not set this variable
  EXPECT_EQ(members_of(ours).size(), 1U);
  ours.marks["INSTANCE"] = "18";
  EXPECT_TRUE(members_of(ours).empty());
}

TEST_P(Lineages, IncludeAProcessDuringExec) {
  Lineage lineage = run(shell("export again='exec sh -c \"$again\"'; eval \"$again\""));
  lineage.leader = {};
  lineage.control_group.clear();
  constexpr int kScans = 200;
  int missed = 0;
  for (int scan = 0; scan < kScans; ++scan) missed += members_of(lineage).empty() ? 1 : 0;
  EXPECT_LE(missed, 4) << "on a crowded machine an exec may outlast the wait for it";
}

INSTANTIATE_TEST_SUITE_P(Posix, Lineages, testing::Bool(), [](const auto& with_group) {
  return with_group.param ? "InAControlGroup" : "ByProc";
});

}  // namespace
}  // namespace muster::workloads
