#include "workloads/process/posix_streams.h"

#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "base/io/posix_passing.h"

namespace muster::workloads {
namespace {

// Standard input, output and error. With a terminal, the agent has no end for standard error.
struct StreamEnds {
  std::array<Descriptor, 3> agents;
  std::array<Descriptor, 3> programs;
};

bool open_terminal(StreamEnds& ends) {
  constexpr int kFlags = O_RDWR | O_NOCTTY | O_CLOEXEC;
  const int master = (ends.agents[0] = Descriptor(::open("/dev/ptmx", kFlags | O_NONBLOCK))).get();
  int locked = 0;
  if (master < 0 || ::ioctl(master, TIOCSPTLCK, &locked) != 0) return false;
  ends.agents[1] = Descriptor(::fcntl(master, F_DUPFD_CLOEXEC, 0));
  for (Descriptor& end : ends.programs) end = Descriptor(::ioctl(master, TIOCGPTPEER, kFlags));
  return ends.agents[1].good() && ends.programs[2].good();
}

bool open_pipes(StreamEnds& ends) {
  for (std::size_t i = 0; i < ends.agents.size(); ++i) {
    std::array<int, 2> pipe{-1, -1};
    if (::pipe2(pipe.data(), O_CLOEXEC) != 0) return false;
    ends.agents[i] = Descriptor(pipe[i == 0 ? 1 : 0]);
    ends.programs[i] = Descriptor(pipe[i == 0 ? 0 : 1]);
    if (::fcntl(ends.agents[i].get(), F_SETFL, O_NONBLOCK) != 0) return false;
  }
  return true;
}

// Queues the streams on a socket, as CommandKind::Interactive expects. Invalid on failure.
Descriptor pack_streams(const std::array<Descriptor, 3>& streams) {
  std::array<int, 2> pair{-1, -1};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair.data()) != 0) return Descriptor();
  const Descriptor sender(pair[0]);
  Descriptor receiver(pair[1]);
  for (const Descriptor& stream : streams) {
    if (!send_parcel(sender.get(), "", stream.get())) return Descriptor();
  }
  return receiver;
}

}  // namespace

Result<ProgramStreams> open_streams(bool terminal) {
  StreamEnds ends;
  const bool opened = terminal ? open_terminal(ends) : open_pipes(ends);
  Descriptor packed = opened ? pack_streams(ends.programs) : Descriptor();
  if (!packed.good())
    return fail(Code::Exhausted,
                "cannot open a terminal or pipes: " + std::generic_category().message(errno));
  return ProgramStreams{std::move(ends.agents[0]), std::move(ends.agents[1]),
                        std::move(ends.agents[2]), std::move(packed)};
}

void set_window_size(int terminal, std::uint16_t rows, std::uint16_t columns) {
  const winsize window{rows, columns, 0, 0};
  if (rows != 0) ::ioctl(terminal, TIOCSWINSZ, &window);
}

}  // namespace muster::workloads
