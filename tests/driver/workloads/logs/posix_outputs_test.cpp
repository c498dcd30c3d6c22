#include "workloads/logs/posix_outputs.h"

#include <thread>

#include <fcntl.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/stat.h>

#include "tests/driver/temp_dir.h"
#include "workloads/process/posix_proc.h"
#include "workloads/process/posix_processes.h"

namespace muster::workloads {
namespace {

class Outputs : public testing::Test {
 public:
  static constexpr InstanceId kInstanceId = 17;

  Outputs() { ::chmod(dir_.path().c_str(), 0755); }
  ~Outputs() override {
    for (const Process& process : started_) {
      (void)signal_group(process.pid, process.start_time, SIGKILL);
      EXPECT_TRUE(eventually([&] { return reap(process.pid) || !read_stat(process.pid); }));
    }
  }

 protected:
  [[nodiscard]] RelayOptions options() const { return {dir_.path(), 1 << 20, 2}; }
  [[nodiscard]] std::string log() const { return read_file(dir_.file("17.log")); }

  Process run(PosixOutputs& outputs, const std::string& script, const std::string& user = "") {
    const Result<Descriptor> output = outputs.open(kInstanceId, "web");
    EXPECT_TRUE(output) << output.error().text;
    ProcessStart start;
    start.command = {"sh", "-c", script};
    start.user = user;
    start.output = output ? output->get() : -1;
    const auto process = start_process(start);
    EXPECT_TRUE(process) << process.error().text;
    started_.push_back(process.value_or(Process{}));
    return started_.back();
  }
  // Holds a reference to the current pipe, without being a reader or a writer.
  [[nodiscard]] Descriptor pin_pipe() const {
    return Descriptor(::open(dir_.file("17.pipe").c_str(), O_PATH | O_CLOEXEC));
  }
  static bool is_linked(const Descriptor& file) {
    struct stat info {};
    EXPECT_EQ(::fstat(file.get(), &info), 0);
    return info.st_nlink > 0;
  }
  // The pids of the relays that write into this test's directory.
  [[nodiscard]] std::vector<std::int64_t> relays() const {
    std::vector<std::int64_t> found;
    for (const std::int64_t pid : process_ids()) {
      const auto command = read_proc("/proc/" + std::to_string(pid) + "/cmdline");
      const auto stat = read_stat(pid);
      if (command &&
          command->find(std::string(kRelayCommand) + '\0' + dir_.path()) != std::string::npos &&
          stat && stat->runs()) {
        found.push_back(pid);
      }
    }
    return found;
  }

  TempDir dir_;
  std::vector<Process> started_;
};

TEST_F(Outputs, KeepEarlierOutputWhenAProgramReopensStderr) {
  PosixOutputs outputs(OUTPUT_RELAY, options());
  for (const char* user : {"", "nobody"}) {
    if (::geteuid() != 0 && *user != '\0') continue;
    std::filesystem::remove(dir_.file("17.log"));
    run(outputs,
        "echo 1; echo 2 >/dev/stderr; echo 3 >/dev/stdout; echo 4 >>/proc/self/fd/1; echo 5 >&2",
        user);
    EXPECT_TRUE(eventually([&] { return log() == "1\n2\n3\n4\n5\n"; })) << user << log();
  }
}

TEST_F(Outputs, RelayOutlivesTheAgentAndExitsWithTheLastWriter) {
  Process process;
  {
    PosixOutputs outputs(OUTPUT_RELAY, options());
    process = run(outputs, "echo begin; while [ ! -e " + dir_.file("go") +
                               " ]; do sleep 0.01; done; echo end; exec sleep 1000");
    // posix_spawn() returns before the kernel shows the new command line.
    EXPECT_TRUE(eventually([&] { return relays().size() == 1; }));
  }
  write_file(dir_.file("go"), "");
  EXPECT_TRUE(eventually([&] { return log() == "begin\nend\n"; })) << log();
  EXPECT_EQ(relays().size(), 1U);
  EXPECT_TRUE(signal_group(process.pid, process.start_time, SIGKILL));
  EXPECT_TRUE(eventually([&] { return relays().empty(); }));
}

TEST_F(Outputs, AreHandedToANewRelayWhenTheOldOneIsKilled) {
  PosixOutputs outputs(OUTPUT_RELAY, options());
  const Process process = run(outputs, "i=0; while [ ! -e " + dir_.file("stop") +
                                           " ]; do echo $((i+=1)); sleep 0.001; done");
  ASSERT_TRUE(eventually([&] { return log().size() > 100; }));
  const std::vector<std::int64_t> before = relays();
  ASSERT_EQ(before.size(), 1U);
  outputs.reconnect_pipes({kInstanceId});  // the pipe has a reader: nothing to do
  EXPECT_EQ(relays(), before);
  ::kill(static_cast<pid_t>(before.front()), SIGKILL);
  ASSERT_TRUE(eventually([&] { return relays().empty(); }));
  PosixOutputs next(OUTPUT_RELAY, options());  // simulates a restarted agent
  EXPECT_TRUE(is_running(process.pid, process.start_time));
  const std::size_t size = log().size();
  EXPECT_TRUE(eventually([&] {
    // The agent also repeats this call, because a dying relay still holds the pipe briefly.
    next.reconnect_pipes({kInstanceId, 18});
    return log().size() > size + 100;
  }));
  write_file(dir_.file("stop"), "");
  std::optional<Exit> exit;
  EXPECT_TRUE(eventually([&] { return (exit = reap(process.pid)).has_value(); }));
  EXPECT_EQ(exit, (Exit{0, 0})) << "no SIGPIPE";
}

TEST_F(Outputs, AreReadAgainWhenTheRelayDiesDuringAHandOver) {
  PosixOutputs outputs(OUTPUT_RELAY, options());
  const Result<Descriptor> pipe = outputs.open(kInstanceId, "web");
  ASSERT_TRUE(pipe) << pipe.error().text;
  ASSERT_TRUE(eventually([&] { return relays().size() == 1; }));
  // The hand-over of instance 16 first reads 16.name, and blocks there until the relay is dead.
  for (const char* name : {"16.pipe", "16.name"})
    ASSERT_EQ(::mkfifo(dir_.file(name).c_str(), 0600), 0);
  std::thread killer([&] {
    const Descriptor name(::open(dir_.file("16.name").c_str(), O_WRONLY | O_CLOEXEC));
    const std::int64_t relay = relays().front();
    ::kill(static_cast<pid_t>(relay), SIGKILL);
    EXPECT_TRUE(eventually([&] { return !read_stat(relay)->runs(); }));
  });
  outputs.reconnect_pipes({16, kInstanceId});
  killer.join();
  ASSERT_TRUE(write_all(pipe->get(), "later\n"));
  EXPECT_TRUE(eventually([&] {
    outputs.reconnect_pipes({kInstanceId});
    return log() == "later\n";
  })) << log();
}

TEST_F(Outputs, ConmonLinesAreDecodedByTheNextRelayToo) {
  PosixOutputs outputs(OUTPUT_RELAY, options());
  const Result<Descriptor> pipe = outputs.open(kInstanceId, "web", OutputForm::Conmon);
  ASSERT_TRUE(pipe) << pipe.error().text;
  const std::string head = "2026-12-24T20:55:27.229651852+00:00 std";
  ASSERT_TRUE(write_all(pipe->get(), head + "out F one\n" + head + "err P tw"));
  ASSERT_TRUE(write_all(pipe->get(), "\n" + head + "err F o\n"));
  ASSERT_TRUE(eventually([&] { return log() == "one\ntwo\n"; })) << log();
  ::kill(static_cast<pid_t>(relays().front()), SIGKILL);
  ASSERT_TRUE(eventually([&] { return relays().empty(); }));
  ASSERT_TRUE(write_all(pipe->get(), head + "out F three\n"));
  EXPECT_TRUE(eventually([&] {
    outputs.reconnect_pipes({kInstanceId});
    return log() == "one\ntwo\nthree\n";
  })) << log();
  EXPECT_EQ(read_file(dir_.file("17.name")), "web\n\nconmon\n");
}

TEST_F(Outputs, ReleaseWriterUnblocksAWriterThatWaitsForAReader) {
  const std::string pipe = dir_.file("17.pipe");
  ASSERT_EQ(::mkfifo(pipe.c_str(), 0600), 0);
  ProcessStart start;
  start.command = {"sh", "-c", "exec 3>" + pipe + "; exit 7"};
  start.output_path = dir_.file("writer.log");
  const auto writer = start_process(start);
  ASSERT_TRUE(writer) << writer.error().text;
  EXPECT_FALSE(reap(writer->pid));
  std::optional<Exit> exit;
  EXPECT_TRUE(eventually([&] {  // the writer may not be blocked yet
    release_writer(pipe);
    return (exit = reap(writer->pid)).has_value();
  }));
  EXPECT_EQ(exit, (Exit{7, 0}));
}

TEST_F(Outputs, NewSizeLimitsApplyToProcessesStartedLater) {
  PosixOutputs outputs(OUTPUT_RELAY, options());
  run(outputs, "while [ ! -e " + dir_.file("go") + " ]; do sleep 0.01; done; echo end");
  const std::vector<std::int64_t> retired = relays();
  ASSERT_EQ(retired.size(), 1U);
  outputs.set_bounds(64, 1);
  write_file(dir_.file("go"), "");
  EXPECT_TRUE(eventually([&] { return log() == "end\n"; })) << "running process is read: " << log();
  EXPECT_TRUE(eventually([&] { return relays().empty(); }));
  run(outputs, "seq 1000");
  EXPECT_TRUE(eventually([&] { return log().ends_with("1000\n"); })) << log();
  EXPECT_LE(log().size(), 64U);
  EXPECT_TRUE(std::filesystem::exists(dir_.file("17.log.1")));
  EXPECT_FALSE(std::filesystem::exists(dir_.file("17.log.2")));
  outputs.reconnect_pipes({kInstanceId});
  EXPECT_FALSE(read_stat(retired.front())) << "the retired relay is a zombie";
}

TEST_F(Outputs, APipeWithoutWritersDoesNotKeepTheRelayAlive) {
  {
    PosixOutputs outputs(OUTPUT_RELAY, options());
    const Process process = run(outputs, "echo done");
    EXPECT_TRUE(eventually([&] { return !is_running(process.pid, process.start_time); }));
    EXPECT_TRUE(eventually([&] { return log() == "done\n"; }));
    outputs.reconnect_pipes({kInstanceId});
    outputs.reconnect_pipes({kInstanceId});
    EXPECT_EQ(relays().size(), 1U);
  }
  EXPECT_TRUE(eventually([&] { return relays().empty(); }));
}

// Removing or creating a file blocks on a busy disk, which would delay the restart.
TEST_F(Outputs, ARestartReusesThePipe) {
  PosixOutputs outputs(OUTPUT_RELAY, options());
  std::string expected;
  for (const std::string word : {"one", "two", "three"}) {
    const Descriptor before = pin_pipe();
    const Process process = run(outputs, "echo " + word + " >/dev/stderr");
    EXPECT_TRUE(expected.empty() || is_linked(before)) << word;
    ASSERT_TRUE(eventually([&] { return !is_running(process.pid, process.start_time); }));
    await_last_output(dir_.file("17.log"));
    EXPECT_EQ(log(), expected += word + "\n");
    ASSERT_TRUE(eventually([&] {  // the relay unlocks the pipe just before closing it
      const int flags = O_WRONLY | O_NONBLOCK | O_CLOEXEC;
      return !Descriptor(::open(dir_.file("17.pipe").c_str(), flags)).good();
    }));
  }
}

TEST_F(Outputs, GetANewPipeWhileTheOldOneIsStillOpen) {
  PosixOutputs outputs(OUTPUT_RELAY, options());
  const std::string pipe = dir_.file("17.pipe");
  for (const int access : {O_RDONLY, O_WRONLY, O_RDWR}) {
    ::unlink(pipe.c_str());
    ASSERT_EQ(::mkfifo(pipe.c_str(), 0600), 0);
    ASSERT_EQ(::chmod(pipe.c_str(), 0666), 0);
    Descriptor both(::open(pipe.c_str(), O_RDWR | O_CLOEXEC));  // else opening one end blocks
    const Descriptor left(::open(pipe.c_str(), access | O_CLOEXEC));
    both.reset();
    EXPECT_TRUE(outputs.open(kInstanceId, "web"));
    EXPECT_FALSE(is_linked(left)) << access;
  }
}

TEST_F(Outputs, GetANewPipeWhenTheModeOfTheOldOneWasChanged) {
  PosixOutputs outputs(OUTPUT_RELAY, options());
  ASSERT_EQ(::mkfifo(dir_.file("17.pipe").c_str(), 0600), 0);
  const Descriptor before = pin_pipe();
  EXPECT_TRUE(outputs.open(kInstanceId, "web"));
  EXPECT_FALSE(is_linked(before));
}

TEST_F(Outputs, AreInTheFileOnceAwaited) {
  PosixOutputs outputs(OUTPUT_RELAY, options());
  const Process process = run(outputs, "yes muster | head -c 600000");
  EXPECT_TRUE(eventually([&] { return !is_running(process.pid, process.start_time); }));
  await_last_output(dir_.file("17.log"));
  EXPECT_EQ(log().size(), 600000U);
  run(outputs, "echo more; exec sleep 1000");
  EXPECT_TRUE(eventually([&] {
    await_output(dir_.file("17.log"));
    return log().size() == 600005;
  }));
}

}  // namespace
}  // namespace muster::workloads
