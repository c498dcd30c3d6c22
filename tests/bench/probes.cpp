// Measures what thousands of HTTP probes cost one agent.
//
// Usage: bench_probes [INSTANCES [SECONDS]]. INSTANCES (default 2,500) running instances have two
// probes each, with a period of 10 s. The probes go through the production core and prober to a
// server that this program starts on loopback.
#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <map>
#include <string>

#include <arpa/inet.h>
#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/core/instance/supervisor.h"
#include "agent/net/asio_deadline.h"
#include "agent/net/posix_clock.h"
#include "health/probes/curl_prober.h"

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

constexpr Duration kPeriod = 10s;
constexpr Duration kSettle = 12s;  // by then, both probes of every instance have run
constexpr Duration kLate = 50ms;

double cpu_seconds() {
  rusage used{};
  ::getrusage(RUSAGE_SELF, &used);
  const auto of = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  return of(used.ru_utime) + of(used.ru_stime);
}

double resident_mib() {
  std::ifstream file("/proc/self/statm");
  long all = 0;
  long resident = 0;
  file >> all >> resident;
  return static_cast<double>(resident * ::sysconf(_SC_PAGESIZE)) / (1 << 20);
}

// Answers every request with 200, forever.
[[noreturn]] void serve(int listener) {
  constexpr std::string_view kOk =
      "HTTP/1.1 200 OK\r\nContent-Length: 3\r\nConnection: close\r\n\r\nok\n";
  const int poll = ::epoll_create1(0);
  const auto add = [&](int fd) {
    epoll_event event{};
    event.events = EPOLLIN;
    event.data.fd = fd;
    ::epoll_ctl(poll, EPOLL_CTL_ADD, fd, &event);
  };
  add(listener);
  std::array<epoll_event, 256> ready{};
  std::array<char, 4096> request{};
  for (;;) {
    const int count = ::epoll_wait(poll, ready.data(), static_cast<int>(ready.size()), -1);
    for (int at = 0; at < count; ++at) {
      const int fd = ready[static_cast<std::size_t>(at)].data.fd;
      if (fd == listener) {
        for (int peer = 0; (peer = ::accept4(fd, nullptr, nullptr, SOCK_NONBLOCK)) >= 0;) add(peer);
      } else if (::read(fd, request.data(), request.size()) <= 0 ||
                 ::write(fd, kOk.data(), kOk.size()) >= 0) {
        ::close(fd);
      }
    }
  }
}

struct Server {
  pid_t process = -1;
  std::uint16_t port = 0;
};

Server start_server() {
  const int listener = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* const address = reinterpret_cast<sockaddr*>(&at);
  socklen_t size = sizeof at;
  CHECK(::bind(listener, address, size) == 0 && ::listen(listener, 4096) == 0);
  CHECK(::getsockname(listener, address, &size) == 0);
  const pid_t child = ::fork();
  if (child == 0) serve(listener);
  ::close(listener);
  return {child, ntohs(at.sin_port)};
}

std::vector<RecoveredInstance> running(int instances, std::uint16_t port) {
  ProbeSpec probe;
  probe.kind = ProbeKind::Http;
  probe.host = "127.0.0.1";
  probe.port = port;
  probe.period = kPeriod;
  probe.timeout = 1s;
  std::vector<RecoveredInstance> all(static_cast<std::size_t>(instances));
  for (std::size_t at = 0; at < all.size(); ++at) {
    all[at].running = true;
    all[at].age = 100s;
    all[at].stored.pid = static_cast<std::int64_t>(at + 1);
    all[at].stored.assignment.instance = at + 1;
    all[at].stored.assignment.spec.name = "many";
    all[at].stored.assignment.spec.liveness = probe;
    all[at].stored.assignment.spec.readiness = probe;
  }
  return all;
}

class Probing {
 public:
  Probing(int instances, std::uint16_t port)
      : supervisor_("bench", "n1", "127.0.0.1", wall_, rng_, running(instances, port),
                    control_now()) {
    carry_out();
  }

  // Waits for kSettle, and then prints the cost of the following period.
  void measure(Duration period) {
    io_.run_for(kSettle);
    results_.clear();
    worst_ = Duration::zero();
    late_ = 0;
    const double before = cpu_seconds();
    io_.run_for(period);
    std::printf(
        "%.2f %% of a core\n%.1f MiB resident\n%.1f ms late at worst\n%ld later than %lld ms\n",
        (cpu_seconds() - before) / seconds(period) * 100, resident_mib(), seconds(worst_) * 1000,
        late_, static_cast<long long>(kLate / 1ms));
    for (const auto& [result, count] : results_) std::printf("%ld %s\n", count, result.c_str());
  }

 private:
  void carry_out() {
    for (const InstanceEffect& effect : supervisor_.take_effects()) {
      const auto* run_probe = get_if<RunProbe>(&effect);
      if (run_probe == nullptr) continue;
      prober_.run({run_probe->probe}, [this, instance = run_probe->instance, role = run_probe->role,
                                       probe = run_probe->probe,
                                       id = run_probe->id](const health::ProbeResult& found) {
        auto [result, text] = health::for_workload(probe, found);
        asio::post(io_, [this, event = ProbeEnded{instance, role, id, result, std::move(text)}] {
          ++results_[std::string(to_text(event.result))];
          supervisor_.on(event, control_now());
          carry_out();
        });
      });
    }
    deadline_.arm(control_now());
  }

  asio::io_context io_;
  WallAnchor wall_{control_now(), wall_now()};
  Rng rng_{7};
  Supervisor supervisor_;
  AsioDeadline deadline_{io_, [this] { return supervisor_.deadline(); },
                         [this](Duration late) {
                           worst_ = std::max(worst_, late);
                           if (late > kLate) ++late_;
                           supervisor_.tick(control_now());
                           carry_out();
                         }};
  std::map<std::string, long> results_;
  Duration worst_{};
  long late_ = 0;
  CurlTransfers transfers_;
  health::CurlProber prober_{transfers_};
};

}  // namespace
}  // namespace muster::agent

int main(int argc, char** argv) {
  const int instances = argc > 1 ? std::atoi(argv[1]) : 2500;
  const int seconds = argc > 2 ? std::atoi(argv[2]) : 60;
  if (instances < 0 || seconds <= 0) return 2;
  const auto server = muster::agent::start_server();
  muster::agent::Probing(instances, server.port).measure(std::chrono::seconds(seconds));
  ::kill(server.process, SIGKILL);
  return 0;
}
