#include "agent/runtime/host/posix_held_signals.h"

#include <array>

#include <signal.h>
#include <sys/signalfd.h>

namespace muster::agent {
namespace {

constexpr std::array kEnds{SIGINT, SIGUSR1, SIGTERM};

sigset_t ends() {
  sigset_t set;
  ::sigemptyset(&set);
  for (const int signal : kEnds) ::sigaddset(&set, signal);
  return set;
}

sigset_t all() {
  sigset_t set = ends();
  ::sigaddset(&set, SIGHUP);
  return set;
}

}  // namespace

void hold_signals() {
  const sigset_t set = all();
  ::pthread_sigmask(SIG_BLOCK, &set, nullptr);
}

void release_signals() {
  const sigset_t set = all();
  ::pthread_sigmask(SIG_UNBLOCK, &set, nullptr);
}

void ignore_signals() {
  for (const int signal : kEnds) ::signal(signal, SIG_IGN);
  ::signal(SIGHUP, SIG_IGN);
  release_signals();  // or the kernel would keep them waiting
}

int held_end() {
  sigset_t waiting;
  if (::sigpending(&waiting) != 0) return 0;
  for (const int signal : kEnds) {
    if (::sigismember(&waiting, signal) == 1) return signal;
  }
  return 0;
}

Descriptor watch_held_end() {
  const sigset_t set = ends();
  return Descriptor(::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK));
}

}  // namespace muster::agent
