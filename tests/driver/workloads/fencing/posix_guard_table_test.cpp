#include "workloads/fencing/posix_guard_table.h"

#include <csignal>

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/driver/temp_dir.h"
#include "workloads/fencing/posix_overdue.h"
#include "workloads/process/protobuf_launch.h"

namespace muster::workloads {
namespace {

GuardTable empty_guard_table() { return GuardTable(Descriptor(::memfd_create("guards", 0))); }

ProcessStart guarded_sleeper() {
  ProcessStart start;
  start.command = {"sleep", "60"};
  start.output = STDERR_FILENO;
  return start;
}

// Returns after the exec has completed, so that the process can be found by these variables.
Process marked_sleeper(std::map<std::string, std::string> env) {
  ProcessStart start = guarded_sleeper();
  start.env = std::move(env);
  const Process process = start_process(start).value();
  EXPECT_TRUE(eventually([&] { return !find_by_environment(start.env).empty(); }));
  return process;
}

// Lease keepers of this version must be able to read what any later agent writes.
TEST(GuardTable, KeepsItsLayout) {
  const GuardTable table = empty_guard_table();
  ASSERT_TRUE(table.write(
      2, {7, Instant(Duration(5)), "process", {3, 4}, "g", "a", "c", "n", {"10.0.0.5/24", "e0"}}));
  std::string bytes(1024, 'x');
  ASSERT_EQ(::pread(table.descriptor(), bytes.data(), bytes.size(), 2048), 1016);
  EXPECT_STREQ(bytes.c_str() + 8,
               "7\n5\nprocess\n3\n4\ng\na\nc\nn\n10.0.0.5/24\ne0\n"
               "0\n\n0\n0\n0\n\n");  // newer lines, which older lease keepers ignore
  const GuardTable::Contents all = table.read();
  ASSERT_EQ(all.entries.size(), 1U);
  EXPECT_EQ(all.entries.at(2).guard.leader, (Process{3, 4}));
  EXPECT_EQ(all.entries.at(2).guard.address.interface, "e0");
}

TEST(GuardTable, KeepsTheControlGroupOfAHook) {
  const GuardTable table = empty_guard_table();
  ASSERT_TRUE(table.write(1, {.instance = 7, .hook_group = "hook"}));
  EXPECT_EQ(table.read().entries.at(1).guard.hook_group, "hook");
  EXPECT_FALSE(table.read().entries.at(1).guard.promoting);
}

TEST(GuardTable, RewritingAGuardClearsItsEndedFlag) {
  const GuardTable table = empty_guard_table();
  ASSERT_TRUE(table.write(1, {7, Instant(Duration(5))}));
  table.note_ended(1, table.read().entries.at(1).sum);
  EXPECT_TRUE(table.read().entries.at(1).ended);
  ASSERT_TRUE(table.write(1, {8, Instant(Duration(5))}));
  EXPECT_FALSE(table.read().entries.at(1).ended);
}

TEST(GuardTable, APartlyWrittenGuardIsIgnored) {
  const GuardTable table = empty_guard_table();
  ASSERT_TRUE(table.write(1, {7, Instant(Duration(5))}));
  ASSERT_EQ(::pwrite(table.descriptor(), "9", 1, 1024 + 8), 1);
  EXPECT_FALSE(table.read().whole);
  EXPECT_TRUE(table.read().entries.empty());
}

TEST(GuardedStart, NoProgramStartsAfterItsDeadlineEvenThroughTheLauncher) {
  Launch launch;
  launch.start = guarded_sleeper();
  launch.start.not_after = Duration(1);
  Result<Launch> sent = decode_launch(encode_launch(launch));
  ASSERT_TRUE(sent);
  sent->start.output = STDERR_FILENO;
  const Result<Process> late = start_process(sent->start);
  ASSERT_FALSE(late);
  EXPECT_EQ(late.error().code, Code::Timeout);
}

TEST(OverdueInstances, KillsAnInstanceWithAnUnknownPidButNotThatOfAnotherAgent) {
  const std::string cluster = "overdue-" + std::to_string(::getpid());
  const auto begin = [&](const char* agent) {
    return marked_sleeper({{"MUSTER_CLUSTER", cluster},
                           {"MUSTER_NODE", "n"},
                           {"MUSTER_INSTANCE_ID", "7"},
                           {"MUSTER_AGENT_ID", agent}});
  };
  const Process own = begin("a");
  const Process foreign = begin("b");
  const OverdueInstances::Due due{{1, {{7, {}, "process", {}, cluster, "a", cluster, "n"}, 1}}};
  OverdueInstances overdue;
  EXPECT_TRUE(overdue.fence(due, Instant{}).survivors);
  int status = 0;
  ::waitpid(static_cast<pid_t>(own.pid), &status, 0);
  EXPECT_EQ(exit_from(status).signal, SIGKILL);
  EXPECT_EQ(overdue.fence(due, Instant{}).ended.size(), 1U);
  EXPECT_TRUE(signal_group(foreign.pid, foreign.start_time, SIGTERM));
  ::waitpid(static_cast<pid_t>(foreign.pid), &status, 0);
  EXPECT_EQ(exit_from(status).signal, SIGTERM);
}

TEST(OverdueInstances, KillsOnlyThePromoteHookOfTheOverdueInstance) {
  const std::string agent = "promotes-" + std::to_string(::getpid());
  const auto begin = [&](const char* instance) {
    return marked_sleeper({{"MUSTER_AGENT_ID", agent}, {kPromotingVariable, instance}});
  };
  const Process own = begin("7");
  const Process other = begin("8");
  const GuardTable table = empty_guard_table();
  ASSERT_TRUE(table.write(1, {.instance = 7, .agent = agent, .promoting = true}));
  (void)OverdueInstances().fence(table.read().entries, Instant{});
  for (const auto& [process, signal] : {std::pair{own, SIGKILL}, std::pair{other, SIGTERM}}) {
    (void)signal_group(process.pid, process.start_time, SIGTERM);
    int status = 0;
    ::waitpid(static_cast<pid_t>(process.pid), &status, 0);
    EXPECT_EQ(exit_from(status).signal, signal);
  }
}

}  // namespace
}  // namespace muster::workloads
