#include "agent/runtime/host/posix_held_signals.h"

#include <array>

#include <signal.h>
#include <sys/signalfd.h>

namespace muster::agent {
namespace {

constexpr std::array kStopSignals{SIGINT, SIGUSR1, SIGTERM};

sigset_t stop_signals() {
  sigset_t set;
  ::sigemptyset(&set);
  for (const int signal : kStopSignals) ::sigaddset(&set, signal);
  return set;
}

sigset_t held_signals() {
  sigset_t set = stop_signals();
  ::sigaddset(&set, SIGHUP);
  return set;
}

}  // namespace

void hold_signals() {
  const sigset_t set = held_signals();
  ::pthread_sigmask(SIG_BLOCK, &set, nullptr);
}

void release_signals() {
  const sigset_t set = held_signals();
  ::pthread_sigmask(SIG_UNBLOCK, &set, nullptr);
}

void ignore_signals() {
  for (const int signal : kStopSignals) ::signal(signal, SIG_IGN);
  ::signal(SIGHUP, SIG_IGN);
  release_signals();  // otherwise the kernel would keep them pending
}

int pending_stop_signal() {
  sigset_t pending;
  if (::sigpending(&pending) != 0) return 0;
  for (const int signal : kStopSignals) {
    if (::sigismember(&pending, signal) == 1) return signal;
  }
  return 0;
}

Descriptor watch_stop_signals() {
  const sigset_t set = stop_signals();
  return Descriptor(::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK));
}

}  // namespace muster::agent
