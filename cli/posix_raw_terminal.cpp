#include "cli/posix_raw_terminal.h"

#include <array>
#include <cerrno>

#include <poll.h>
#include <signal.h>
#include <sys/signalfd.h>

namespace muster::agent {

bool stdin_is_terminal() { return ::isatty(STDIN_FILENO) == 1; }

PosixInput::PosixInput(bool raw) {
  sigset_t signals;
  ::sigemptyset(&signals);
  for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGWINCH, SIGPIPE})
    ::sigaddset(&signals, number);
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  ::sigdelset(&signals, SIGPIPE);  // stays blocked, so that a write fails instead
  signals_ = Descriptor(::signalfd(-1, &signals, SFD_CLOEXEC));
  termios modes{};
  if (!raw || ::tcgetattr(STDIN_FILENO, &modes) != 0) return;
  before_ = modes;
  ::cfmakeraw(&modes);
  ::tcsetattr(STDIN_FILENO, TCSADRAIN, &modes);
}

void PosixInput::restore() const {
  if (before_) ::tcsetattr(STDIN_FILENO, TCSADRAIN, &*before_);
}

PosixInput::WaitResult PosixInput::wait(std::size_t bytes_max, int milliseconds) const {
  std::array<pollfd, 2> both{
      {{signals_.get(), POLLIN, 0}, {bytes_max == 0 ? -1 : STDIN_FILENO, POLLIN, 0}}};
  WaitResult result;
  if (::poll(both.data(), both.size(), milliseconds) <= 0) return result;
  signalfd_siginfo signal{};
  if (both[0].revents != 0 && ::read(signals_.get(), &signal, sizeof signal) > 0) {
    result.resized = signal.ssi_signo == SIGWINCH;
    result.signal = result.resized ? 0 : static_cast<int>(signal.ssi_signo);
    return result;
  }
  result.bytes.resize(bytes_max);
  const ssize_t got = ::read(STDIN_FILENO, result.bytes.data(), bytes_max);
  result.ended = got == 0 || (got < 0 && errno != EINTR && errno != EAGAIN);
  result.bytes.resize(got > 0 ? static_cast<std::size_t>(got) : 0);
  return result;
}

}  // namespace muster::agent
