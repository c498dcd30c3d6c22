// Tests that the outcome of a start or reload of HAProxy is reported. Each test runs with the
// installed HAProxy, or the one that MUSTER_HAPROXY names, and with a mock of HAProxy 3.2, which
// Debian 12 lacks.
#include "discovery/traffic/posix_haproxy.h"

#include <cstdlib>
#include <filesystem>

#include <gtest/gtest.h>

#include "tests/driver/temp_dir.h"

namespace muster::discovery {
namespace {

// Mimics the answers of HAProxy 3.2.26. A new worker is listed at once, and has read its
// configuration after three more commands.
constexpr const char* kMasterOf32 = R"py(#!/usr/bin/python3
import os, signal, socket, sys
reloads, failed, serving, new, loading = -1, 0, None, None, 0
def load(*_):
    global reloads, failed, new, loading
    reloads, failed, loading = reloads + 1, 0, 3
    new = 100 + reloads
signal.signal(signal.SIGUSR2, load)
load()
master = socket.create_server("master.sock", family=socket.AF_UNIX)
while True:
    with master.accept()[0] as client:
        command = client.makefile().readline().strip()
        if loading and (loading := loading - 1) == 0:
            if "nonsense" not in open("haproxy.cfg").read():
                serving = new
            else:
                print("[ALERT]    (1) : config : unknown keyword 'nonsense'", file=sys.stderr, flush=True)
                failed, new = 1, None
                if not serving:
                    sys.exit(1)
        answer = "Can't find the target PID\n"
        if command == "show proc":
            answer = f"{os.getpid()} master {reloads} [failed: {failed}]\n# workers\n"
            answer += f"{new} worker 0\n" if new else ""
            answer += f"# old workers\n{serving} worker 1\n" if serving not in (None, new) else ""
        elif command == f"@!{serving} show info":
            answer = f"Name: HAProxy\nPid: {serving}\n"
        client.sendall(answer.encode())
)py";

enum class Program { Installed, MockOf32 };

class HaproxyLoad : public testing::TestWithParam<Program> {
 protected:
  void TearDown() override { haproxy_.stop(); }

  std::string program() {
    if (GetParam() == Program::Installed) {
      const char* other = std::getenv("MUSTER_HAPROXY");  // NOLINT(concurrency-mt-unsafe)
      return other != nullptr ? other : "haproxy";
    }
    std::string mock = directory_.file("haproxy");
    write_file(mock, kMasterOf32);
    std::filesystem::permissions(mock, std::filesystem::perms::owner_all);
    return mock;
  }

  // With this many servers, a real worker is still reading the configuration when the driver polls
  // it.
  void configure(const std::string& last_line) {
    std::string text =
        "global\n maxconn 16\n nbthread 1\ndefaults\n timeout client 1s\n timeout server 1s\n"
        " timeout connect 1s\nlisten web\n bind unix@web.sock\n";
    for (int server = 0; server < 2000; ++server)
      text += " server s" + std::to_string(server) + " unix@none.sock\n";
    write_file(directory_.file(kRouterConfigFile), text + last_line + "\n");
  }

  std::string worker_pid() {
    const std::string info = haproxy_.send_commands({"show info"}).value_or("");
    const std::size_t at = info.find("\nPid: ");
    return at == std::string::npos ? "" : info.substr(at, info.find('\n', at + 1) - at);
  }

  static bool names_the_mistake(const Status& status) {
    return !status && status.error().text.find("'nonsense'") != std::string::npos;
  }

  TempDir directory_;
  PosixHaproxy haproxy_{directory_.path(), std::filesystem::path(directory_.path()).filename(),
                        std::make_shared<workloads::Launcher>(), program()};
};

TEST_P(HaproxyLoad, AFailedStartIsReported) {
  configure(" nonsense");
  const Status started = haproxy_.start();
  if (!started && started.error().code == Code::NotFound) GTEST_SKIP() << "needs haproxy";
  EXPECT_TRUE(names_the_mistake(started));
  EXPECT_FALSE(haproxy_.runs());
}

TEST_P(HaproxyLoad, AFailedReloadIsReportedAndTheOldWorkerKeepsServing) {
  configure("");
  const Status started = haproxy_.start();
  if (!started && started.error().code == Code::NotFound) GTEST_SKIP() << "needs haproxy";
  ASSERT_TRUE(started.has_value()) << started.error().text;
  const std::string first = worker_pid();
  ASSERT_NE(first, "");

  configure(" nonsense");
  for (int attempt = 0; attempt < 2; ++attempt) {
    EXPECT_TRUE(names_the_mistake(haproxy_.reload()));
    EXPECT_EQ(worker_pid(), first);
  }

  configure("");
  EXPECT_TRUE(haproxy_.reload().has_value());
  EXPECT_NE(worker_pid(), "");
  EXPECT_NE(worker_pid(), first);
}

INSTANTIATE_TEST_SUITE_P(Programs, HaproxyLoad,
                         testing::Values(Program::Installed, Program::MockOf32),
                         [](const auto& one) {
                           return one.param == Program::Installed ? "Installed" : "MockOf32";
                         });

}  // namespace
}  // namespace muster::discovery
