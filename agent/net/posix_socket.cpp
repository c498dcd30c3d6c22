#include "agent/net/posix_socket.h"

#include <array>
#include <cerrno>
#include <cstdint>

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

namespace muster::agent {
namespace {

// Does it again for as long as a signal came in between.
template <class Call>
Moved uninterrupted(Call call) {
  while (true) {
    const ssize_t moved = call();
    if (moved >= 0) return {static_cast<std::size_t>(moved), 0};
    if (errno != EINTR) return {0, errno};
  }
}

}  // namespace

Moved receive(int descriptor, void* into, std::size_t size) {
  return uninterrupted([=] { return ::recv(descriptor, into, size, 0); });
}

Moved transmit(int descriptor, const void* from, std::size_t size) {
  return uninterrupted([=] { return ::send(descriptor, from, size, MSG_NOSIGNAL); });
}

bool would_block(int error) { return error == EAGAIN || error == EWOULDBLOCK; }

bool peer_has_gone(int descriptor) {
  pollfd asked{descriptor, POLLRDHUP, 0};
  return ::poll(&asked, 1, 0) == 1;  // POLLHUP and POLLERR come unasked
}

bool has_waiting_text(int descriptor, std::string_view text) {
  std::array<char, 2048> bytes{};
  const Moved moved =
      uninterrupted([&] { return ::recv(descriptor, bytes.data(), bytes.size(), MSG_PEEK); });
  return std::string_view(bytes.data(), moved.bytes).find(text) != std::string_view::npos;
}

void keep_little_unsent(int descriptor) {
  constexpr int kUnsentBytesMax = 32 << 10;
  // Without it the window of send_window.h still bounds what waits.
  ::setsockopt(descriptor, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kUnsentBytesMax, sizeof(int));
}

PathReading path_of(int descriptor) {
  // struct tcp_info of linux/tcp.h, which cannot be included beside the C library's shorter one.
  constexpr std::size_t kRoundTripAt = 17;  // tcpi_rtt, in words of 32 bits
  constexpr std::size_t kShortestAt = 37;   // tcpi_min_rtt
  static_assert(offsetof(tcp_info, tcpi_rtt) == 4 * kRoundTripAt);
  std::array<std::uint32_t, kShortestAt + 1> words{};
  socklen_t size = sizeof words;
  if (::getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, words.data(), &size) != 0) return {};
  return {std::chrono::microseconds(words[kRoundTripAt]),
          std::chrono::microseconds(words[kShortestAt])};
}

}  // namespace muster::agent
