#include "base/io/posix_passing.h"

#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <utility>

#include <sys/socket.h>

namespace muster::workloads {
namespace {

// A message header for bytes and one descriptor, aligned as cmsg(3) requires.
struct Envelope {
  Envelope(std::span<const std::byte> bytes, bool with_descriptor)
      : data{const_cast<std::byte*>(bytes.data()), bytes.size()} {
    header.msg_iov = &data;
    header.msg_iovlen = 1;
    if (!with_descriptor) return;
    header.msg_control = room.data();
    header.msg_controllen = room.size();
  }
  Envelope(const Envelope&) = delete;
  Envelope& operator=(const Envelope&) = delete;

  iovec data;
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> room{};
  msghdr header{};
};

}  // namespace

bool send_with(int socket, std::span<const std::byte> bytes, int descriptor) {
  while (!bytes.empty()) {
    Envelope envelope(bytes, descriptor >= 0);
    if (cmsghdr* const header = CMSG_FIRSTHDR(&envelope.header)) {
      header->cmsg_level = SOL_SOCKET;
      header->cmsg_type = SCM_RIGHTS;
      header->cmsg_len = CMSG_LEN(sizeof descriptor);
      std::memcpy(CMSG_DATA(header), &descriptor, sizeof descriptor);
    }
    const ssize_t sent = ::sendmsg(socket, &envelope.header, MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0) return false;
    bytes = bytes.subspan(static_cast<std::size_t>(sent));
    descriptor = -1;
  }
  return true;
}

std::optional<Descriptor> receive_with(int socket, std::span<std::byte> bytes) {
  Descriptor received;
  while (!bytes.empty()) {
    Envelope envelope(bytes, true);
    const ssize_t got = ::recvmsg(socket, &envelope.header, MSG_CMSG_CLOEXEC);
    if (got < 0 && errno == EINTR) continue;
    if (got == 0) errno = ECONNRESET;
    if (got <= 0) return std::nullopt;
    const cmsghdr* const header = CMSG_FIRSTHDR(&envelope.header);
    if (header != nullptr && header->cmsg_type == SCM_RIGHTS) {
      int number = -1;
      std::memcpy(&number, CMSG_DATA(header), sizeof number);
      received = Descriptor(number);
    }
    bytes = bytes.subspan(static_cast<std::size_t>(got));
  }
  return received;
}

bool send_parcel(int socket, std::string_view bytes, int descriptor) {
  const std::uint64_t size = bytes.size();
  return send_with(socket, std::as_bytes(std::span(&size, 1)), descriptor) &&
         send_with(socket, std::as_bytes(std::span(bytes)), -1);
}

std::optional<Parcel> receive_parcel(int socket) {
  std::uint64_t size = 0;
  auto descriptor = receive_with(socket, std::as_writable_bytes(std::span(&size, 1)));
  if (!descriptor) return std::nullopt;
  if (size > kParcelBytesMax) {
    errno = EMSGSIZE;
    return std::nullopt;
  }
  Parcel parcel{std::string(size, '\0'), std::move(*descriptor)};
  if (!receive_with(socket, std::as_writable_bytes(std::span(parcel.bytes)))) return std::nullopt;
  return parcel;
}

}  // namespace muster::workloads
