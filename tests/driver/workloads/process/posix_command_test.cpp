#include "workloads/process/posix_command.h"

#include <chrono>
#include <filesystem>
#include <thread>

#include <gtest/gtest.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/driver/temp_dir.h"
#include "workloads/process/posix_control_groups.h"
#include "workloads/process/posix_limits.h"

namespace muster::workloads {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

class RunCommand : public testing::Test {
 protected:
  static ProcessStart shell(const std::string& script) {
    ProcessStart start;
    start.command = {"sh", "-c", script};
    return start;
  }
  CommandEnd run(const ProcessStart& start, Duration timeout = seconds(20)) {
    const Result<CommandEnd> end = run_command(start, timeout);
    EXPECT_TRUE(end) << end.error().text;
    EXPECT_EQ(::waitpid(-1, nullptr, WNOHANG), -1) << "a zombie is left";
    return end.value_or(CommandEnd{});
  }
  // True if the process whose pid the script wrote into `file` has exited.
  bool gone(const std::string& file) {
    return eventually([&] {
      const std::string text = read_file(dir_.file(file));
      return !text.empty() && !start_time_of(std::stoll(text));
    });
  }

  // A shell fragment that starts a program and waits until it has written its pid into `child`.
  std::string own_session(const std::string& how) {
    const std::string child = dir_.file("child");
    return how + " sh -c 'echo $$ >" + child + "; exec sleep 100' >/dev/null 2>&1 & until [ -s " +
           child + " ]; do sleep 0.01; done; ";
  }

  TempDir dir_;
};

TEST_F(RunCommand, ReturnsTheExitStatusAndTheLastLine) {
  EXPECT_EQ(run(shell("true")).exit, (Exit{0, 0}));
  const CommandEnd end = run(shell("echo one; printf 'two\\tthree\\n\\n' >&2; exit 3"));
  EXPECT_TRUE(end.in_time);
  EXPECT_EQ(end.exit, (Exit{3, 0}));
  EXPECT_EQ(end.last_line, "two three");
  EXPECT_EQ(run(shell("kill -9 $$")).exit, (Exit{0, 9}));
}

TEST_F(RunCommand, LargeOutputIsDrainedAndDiscarded) {
  const CommandEnd end = run(shell("head -c 20000000 /dev/zero | tr '\\0' x; echo; echo last"));
  EXPECT_EQ(end.exit, (Exit{0, 0}));
  EXPECT_EQ(end.last_line, "last");
}

TEST_F(RunCommand, TheLastLineIsTruncatedAtACharacterBoundaryAndSanitized) {
  const std::string long_line =
      run(shell("printf 'a%.0s' $(seq 199); printf '\\303\\244b'")).last_line;
  EXPECT_EQ(long_line, std::string(199, 'a'));
  EXPECT_EQ(run(shell("printf 'a\\033[2Jb\\377'")).last_line, "a?[2Jb?");
}

TEST_F(RunCommand, KillsAHangingCommandAndItsChildrenOnTimeout) {
  const std::string child = dir_.file("child");
  const auto begin = std::chrono::steady_clock::now();
  const CommandEnd end =
      run(shell("sleep 100 & echo $! >" + child + "; trap '' TERM; echo waiting; wait; wait"),
          milliseconds(500));
  EXPECT_FALSE(end.in_time);
  EXPECT_EQ(end.last_line, "waiting");
  EXPECT_GE(std::chrono::steady_clock::now() - begin, milliseconds(500));
  EXPECT_TRUE(gone("child"));
}

TEST_F(RunCommand, LeftoverChildrenAreKilledAndDoNotDelayTheResult) {
  const CommandEnd end = run(shell("sleep 100 & echo $! >" + dir_.file("child")));
  EXPECT_TRUE(end.in_time);
  EXPECT_EQ(end.exit, (Exit{0, 0}));
  EXPECT_TRUE(gone("child"));
}

TEST_F(RunCommand, KillsChildrenInTheirOwnSession) {
  for (const char* end : {"exit 0", "sleep 100"}) {
    std::filesystem::remove(dir_.file("child"));
    run(shell(own_session("setsid") + end), milliseconds(2000));
    EXPECT_TRUE(gone("child")) << end;
  }
}

// The child cannot be traced to the command by its parent, environment or session.
TEST_F(RunCommand, FindsADetachedChildByControlGroupAndRemovesTheGroup) {
  const std::string name = "muster-test-" + std::to_string(::getpid());
  const std::string own = find_control_groups(name).members;
  if (own.empty()) GTEST_SKIP() << "no control groups may be made here";
  ProcessStart start = shell(own_session("env -i setsid") + "exit 0");
  start.control_group = own + "/" + name;
  run(start);
  EXPECT_TRUE(gone("child"));
  EXPECT_FALSE(std::filesystem::exists(start.control_group));
}

TEST_F(RunCommand, LeftoversOfADeadCallerAreFoundByTheirMarks) {
  ProcessStart start = shell("sleep 100");
  start.output_path = dir_.file("out.log");
  start.env = {{"MARK", "one " + dir_.path()}, {"OTHER", "x"}};
  const auto left = start_process(start);
  start.env["MARK"] = "two " + dir_.path();
  const auto foreign = start_process(start);
  ASSERT_TRUE(left && foreign);
  kill_leftover_commands({{"MARK", "one " + dir_.path()}}, {});
  EXPECT_TRUE(eventually([&] { return reap(left->pid) == Exit{0, SIGKILL}; }));
  EXPECT_TRUE(is_running(foreign->pid, foreign->start_time));
  EXPECT_TRUE(signal_group(foreign->pid, foreign->start_time, SIGKILL));
  EXPECT_TRUE(eventually([&] { return reap(foreign->pid).has_value(); }));
}

TEST_F(RunCommand, RunsInItsDirectoryWithItsEnvironment) {
  ProcessStart start = shell("echo $PWD $WORD");
  start.working_dir = dir_.path();
  start.env = {{"WORD", "here"}};
  EXPECT_EQ(run(start).last_line, dir_.path() + " here");
}

TEST_F(RunCommand, ACommandOfAnotherUserCanReopenStderr) {
  if (::geteuid() != 0) GTEST_SKIP() << "only root can run it as another user";
  ProcessStart start = shell("id -un >/dev/stderr");
  start.user = "nobody";
  const CommandEnd end = run(start);
  EXPECT_EQ(end.exit, (Exit{0, 0}));
  EXPECT_EQ(end.last_line, "nobody");
}

TEST_F(RunCommand, AStartErrorNamesTheCommand) {
  ProcessStart missing;
  missing.command = {"/nowhere/check"};
  const Result<CommandEnd> end = run_command(missing, seconds(1));
  ASSERT_FALSE(end);
  EXPECT_EQ(end.error().code, Code::NotFound);
  EXPECT_TRUE(end.error().text.starts_with("there is no command /nowhere/check"))
      << end.error().text;
}

TEST_F(RunCommand, AFailedStartLeavesNoControlGroup) {
  const std::string name = "muster-test-" + std::to_string(::getpid());
  const std::string own = find_control_groups(name).members;
  if (own.empty()) GTEST_SKIP() << "no control groups may be made here";
  ProcessStart missing;
  missing.command = {"/nowhere/check"};
  missing.control_group = own + "/" + name;
  EXPECT_FALSE(run_command(missing, seconds(1)));
  EXPECT_FALSE(std::filesystem::exists(missing.control_group));
}

TEST_F(RunCommand, KillsTheCommandWhenCancelled) {
  int ends[2];
  ASSERT_EQ(::pipe(ends), 0);
  std::thread closing([&] {
    EXPECT_TRUE(eventually([&] { return !read_file(dir_.file("self")).empty(); }));
    ::close(ends[1]);
  });
  // A process with this much memory takes a while to die.
  const std::string script =
      "exec awk 'BEGIN { a = 1; for (i = 0; i < 27; ++i) a = a a; system(\"echo $PPID >" +
      dir_.file("self") + "; sleep 100\") }'";
  const Result<CommandEnd> end = run_command(shell(script), seconds(100), ends[0]);
  closing.join();
  ::close(ends[0]);
  ASSERT_TRUE(end);
  EXPECT_FALSE(end->in_time);
  EXPECT_EQ(::waitpid(-1, nullptr, WNOHANG), -1) << "a zombie is left";
}

}  // namespace
}  // namespace muster::workloads
