#include "agent/runtime/workloads/posix_exec_prober.h"

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <set>

#include <gtest/gtest.h>
#include <unistd.h>

#include "tests/driver/temp_dir.h"
#include "workloads/process/posix_processes.h"

namespace muster::agent {
namespace {

using health::CheckResult;
using std::chrono::milliseconds;
using std::chrono::seconds;

struct Answer {
  CheckResult result = CheckResult::NotMade;
  std::string text;
};

RunProbe order(const std::string& script, Duration timeout = seconds(20)) {
  RunProbe order;
  order.instance = 7;
  order.timeout = timeout;
  order.probe.kind = ProbeKind::Exec;
  order.probe.timeout = timeout;
  order.probe.command = {"/bin/sh", "-c", script};
  return order;
}

Permitted<RunProbe> permitted(const RunProbe& order) { return Gate().program(order).value(); }

std::future<Answer> ask(PosixExecProber& prober, const RunProbe& order) {
  auto promise = std::make_shared<std::promise<Answer>>();
  prober.run_probe(permitted(order), [promise](CheckResult result, std::string text) {
    promise->set_value({result, std::move(text)});
  });
  return promise->get_future();
}

TEST(PosixExecProberTest, ReportsTheExitStatusAndTheLastLineOfOutput) {
  PosixExecProber prober;
  const Answer good = ask(prober, order("exit 0")).get();
  EXPECT_EQ(good.result, CheckResult::Passed);
  const Answer bad = ask(prober, order("echo no database; exit 2")).get();
  EXPECT_EQ(bad.result, CheckResult::Failed);
  EXPECT_EQ(bad.text, "/bin/sh: exit 2: no database");
  const Answer slow = ask(prober, order("sleep 100", milliseconds(200))).get();
  EXPECT_EQ(slow.result, CheckResult::Failed);
  EXPECT_EQ(slow.text, "/bin/sh: no answer within 200 ms");
}

TEST(PosixExecProberTest, AProgramThatCannotStartIsNotAFailedProbe) {
  PosixExecProber prober;
  RunProbe missing = order("");
  missing.probe.command = {"/nowhere/check"};
  const Answer answer = ask(prober, missing).get();
  EXPECT_EQ(answer.result, CheckResult::NotMade);
  EXPECT_TRUE(answer.text.starts_with("there is no command /nowhere/check")) << answer.text;
}

TEST(PosixExecProberTest, SequentialProbesReuseThreads) {
  PosixExecProber prober;
  std::set<pid_t> threads;
  for (int i = 0; i < 40; ++i) {
    const auto on = std::make_shared<std::promise<pid_t>>();
    std::future<pid_t> thread = on->get_future();
    prober.run_probe(permitted(order("true")),
                     [on](CheckResult, const std::string&) { on->set_value(::gettid()); });
    threads.insert(thread.get());
  }
  EXPECT_LE(threads.size(), 10U);  // a thread that has just answered is not free at once
}

TEST(PosixExecProberTest, AProbeOverTheLimitIsRefusedUntilOthersFinish) {
  const TempDir dir;
  PosixExecProber prober;
  std::vector<std::future<Answer>> all;
  for (std::size_t i = 0; i < PosixExecProber::kProgramsMax; ++i) {
    all.push_back(ask(prober, order("until [ -e " + dir.file("go") + " ]; do sleep 0.05; done")));
  }
  const Answer refused = ask(prober, order("true")).get();
  EXPECT_EQ(refused.result, CheckResult::NotMade);
  EXPECT_EQ(refused.text, "64 programs beside instances run already");
  write_file(dir.file("go"), "1");
  for (auto& one : all) EXPECT_EQ(one.get().result, CheckResult::Passed);
  EXPECT_TRUE(
      eventually([&] { return ask(prober, order("true")).get().result == CheckResult::Passed; }));
}

TEST(PosixExecProberTest, ACancelledProbeIsKilledAndOthersContinue) {
  const TempDir dir;
  PosixExecProber prober;
  std::atomic<int> callbacks{0};
  const std::string script = "echo $$ >" + dir.file("runs") + "; sleep 100";
  const std::uint64_t first =
      prober.run_probe(permitted(order(script, seconds(100))),
                       [&](CheckResult, const std::string&) { ++callbacks; });
  auto other = ask(prober, order("until [ -e " + dir.file("go") + " ]; do sleep 0.05; done"));
  ASSERT_TRUE(eventually([&] { return read_file(dir.file("runs")).ends_with('\n'); }));
  const std::int64_t pid = std::stoll(read_file(dir.file("runs")));
  prober.cancel(first);
  EXPECT_TRUE(eventually([&] { return !workloads::start_time_of(pid); }));
  write_file(dir.file("go"), "1");
  EXPECT_EQ(other.get().result, CheckResult::Passed);
  prober.cancel(first);
  EXPECT_EQ(callbacks, 0);
}

TEST(PosixExecProberTest, TheDestructorKillsProgramsWithoutCallbacks) {
  const TempDir dir;
  std::atomic<int> callbacks{0};
  const auto begin = std::chrono::steady_clock::now();
  {
    PosixExecProber prober;
    prober.run_probe(permitted(order("echo 1 >" + dir.file("runs") + "; sleep 100", seconds(100))),
                     [&](CheckResult, const std::string&) { ++callbacks; });
    EXPECT_TRUE(eventually([&] { return !read_file(dir.file("runs")).empty(); }));
  }
  EXPECT_LT(std::chrono::steady_clock::now() - begin, seconds(20));
  EXPECT_EQ(callbacks, 0);
}

}  // namespace
}  // namespace muster::agent
