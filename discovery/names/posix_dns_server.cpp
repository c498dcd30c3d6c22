#include "discovery/names/posix_dns_server.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <system_error>
#include <utility>
#include <vector>

#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include "discovery/names/dns_message.h"
#include "discovery/posix_bound.h"

namespace muster::discovery {
namespace {

constexpr unsigned kBatch = 16;
constexpr std::size_t kQuestionBytesMax = 1500;  // more than any query needs

// An IPv4 client of a dual-stack socket is returned as an IPv4 address.
IpAddress sender_of(const sockaddr_storage& from) {
  IpAddress ip;
  if (from.ss_family == AF_INET) {
    std::memcpy(ip.bytes.data(), &reinterpret_cast<const sockaddr_in&>(from).sin_addr, 4);
    return ip;
  }
  const in6_addr& six = reinterpret_cast<const sockaddr_in6&>(from).sin6_addr;
  ip.six = !IN6_IS_ADDR_V4MAPPED(&six);
  std::memcpy(ip.bytes.data(), six.s6_addr + 16 - ip.size(), ip.size());
  return ip;
}

// Keeps the query's destination as the reply's source address, but lets the routing table choose
// the outgoing interface.
void keep_source_only(msghdr& message) {
  for (cmsghdr* one = CMSG_FIRSTHDR(&message); one != nullptr; one = CMSG_NXTHDR(&message, one)) {
    if (one->cmsg_level == IPPROTO_IP)
      reinterpret_cast<in_pktinfo*>(CMSG_DATA(one))->ipi_ifindex = 0;
    if (one->cmsg_level != IPPROTO_IPV6) continue;
    reinterpret_cast<in6_pktinfo*>(CMSG_DATA(one))->ipi6_ifindex = 0;
  }
}

// A reply that cannot be sent is dropped. Any datagram may be lost, so the client retries.
PosixDnsForwarder::Done reply_later(int socket, const msghdr& query) {
  return [socket, to = std::string(static_cast<const char*>(query.msg_name), query.msg_namelen),
          control = std::string(static_cast<const char*>(query.msg_control), query.msg_controllen)](
             std::string response) mutable {
    iovec part{response.data(), response.size()};
    const msghdr message{
        to.data(), static_cast<socklen_t>(to.size()), &part, 1, control.data(), control.size(), 0};
    ::sendmsg(socket, &message, 0);
  };
}

void append_tcp_message(std::string& out, const std::string& message) {
  append_number(out, static_cast<std::uint32_t>(message.size()), 2);
  out += message;
}

}  // namespace

Result<std::unique_ptr<PosixDnsServer>> PosixDnsServer::open(const Address& at, Ports ports,
                                                             bool may_be_absent) {
  std::unique_ptr<PosixDnsServer> server(new PosixDnsServer);
  const IpAddress ip = parse_ip(at.host).value();
  server->ports_ = std::move(ports);
  server->datagrams_ = bound_socket(ip, at.port, SOCK_DGRAM, may_be_absent);
  if (server->datagrams_.good())
    server->listener_ = bound_socket(ip, at.port, SOCK_STREAM, may_be_absent);
  if (server->listener_.good()) server->stop_ = Descriptor(::eventfd(0, EFD_CLOEXEC));
  if (!server->stop_.good()) {
    return fail(Code::Unavailable, "cannot listen on " + at.text() +
                                       (may_be_absent ? ": " : " (dns.listen): ") +
                                       std::generic_category().message(errno));
  }
  server->thread_ = std::thread([self = server.get()] { self->run(); });
  return server;
}

PosixDnsServer::~PosixDnsServer() {
  if (!thread_.joinable()) return;
  CHECK(::eventfd_write(stop_.get(), 1) == 0);
  thread_.join();
}

DnsPorts PosixDnsServer::ports() const {
  const auto port_of = [](const Descriptor& socket) -> std::uint16_t {
    sockaddr_in6 at{};  // sockaddr_in has its port at the same offset
    socklen_t size = sizeof at;
    CHECK(::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&at), &size) == 0);
    return ntohs(at.sin6_port);
  };
  return {port_of(datagrams_), port_of(listener_)};
}

void PosixDnsServer::run() {
  ::pthread_setname_np(::pthread_self(), "muster-dns");
  std::vector<pollfd> all;
  for (;;) {
    all = {{stop_.get(), POLLIN, 0}, {datagrams_.get(), POLLIN, 0}, {listener_.get(), POLLIN, 0}};
    for (const Stream& one : streams_) {
      const int events = one.forwarded ? 0 : one.out.empty() ? POLLIN : POLLOUT;
      all.push_back({one.forwarded ? -1 : one.socket.get(), static_cast<short>(events), 0});
    }
    forwarder_.add_descriptors(all);
    const int timeout_ms = !forwarder_.is_idle() ? 100 : streams_.empty() ? -1 : 1000;
    if (::poll(all.data(), all.size(), timeout_ms) < 0) continue;
    if (all[0].revents != 0) return;
    forwarder_.serve(all.data() + 3 + streams_.size());
    if (all[1].revents != 0) serve_datagrams();
    auto polled = all.begin() + 3;
    streams_.remove_if([&](Stream& one) {
      const bool is_ready = (polled++)->revents != 0 || (one.forwarded && *one.forwarded);
      return (is_ready && !serve(one)) || Clock::now() > one.until;
    });
    if (all[2].revents != 0) accept_stream();
  }
}

void PosixDnsServer::serve_datagrams() {
  struct Datagram {
    std::array<char, kQuestionBytesMax> bytes;
    sockaddr_storage from;
    alignas(cmsghdr) std::array<char, 64> control;
    iovec part;
    std::string answer;
  };
  std::array<Datagram, kBatch> datagrams;
  std::array<mmsghdr, kBatch> messages{};
  for (unsigned i = 0; i < kBatch; ++i) {
    Datagram& one = datagrams[i];
    one.part = {one.bytes.data(), one.bytes.size()};
    messages[i].msg_hdr = {&one.from,          sizeof one.from,    &one.part, 1,
                           one.control.data(), one.control.size(), 0};
  }
  const int got = ::recvmmsg(datagrams_.get(), messages.data(), kBatch, 0, nullptr);
  unsigned answers = 0;
  for (unsigned i = 0; static_cast<int>(i) < got; ++i) {
    Datagram& one = datagrams[i];
    const IpAddress from = sender_of(one.from);
    if (!ports_.admits(from)) continue;
    const std::string_view query(one.bytes.data(), messages[i].msg_len);
    keep_source_only(messages[i].msg_hdr);
    if (const Forwarding to = forwarding(from, query, false)) {
      forwarder_.forward(std::string(query), false, *to,
                         reply_later(datagrams_.get(), messages[i].msg_hdr));
      continue;
    }
    one.answer = ports_.answer(query, false);
    if (one.answer.empty()) continue;
    one.part = {one.answer.data(), one.answer.size()};
    messages[answers++] = messages[i];
  }
  // A reply that cannot be sent is dropped. Any datagram may be lost, so the client retries.
  for (unsigned at = 0; at < answers;) {
    at += static_cast<unsigned>(
        std::max(1, ::sendmmsg(datagrams_.get(), &messages[at], answers - at, 0)));
  }
}

void PosixDnsServer::accept_stream() {
  sockaddr_storage from{};
  socklen_t size = sizeof from;
  Descriptor socket(::accept4(listener_.get(), reinterpret_cast<sockaddr*>(&from), &size,
                              SOCK_CLOEXEC | SOCK_NONBLOCK));
  // The listener stays readable, so wait instead of spinning.
  if (!socket.good() && (errno == EMFILE || errno == ENFILE)) {
    pollfd datagram{datagrams_.get(), POLLIN, 0};
    ::poll(&datagram, 1, 100);
  }
  if (!socket.good() || !ports_.admits(sender_of(from))) return;
  if (streams_.size() >= kStreamsMax) {
    streams_.erase(
        std::min_element(streams_.begin(), streams_.end(),
                         [](const auto& a, const auto& b) { return a.until < b.until; }));
  }
  streams_.push_back({std::move(socket), Clock::now() + kIdleMax, sender_of(from)});
}

// Nothing is read while a reply is unsent, so a client that does not read ties up at most one
// reply.
bool PosixDnsServer::serve(Stream& stream) {
  if (const auto forwarded = std::exchange(stream.forwarded, nullptr)) {
    append_tcp_message(stream.out, forwarded->value());
  } else if (stream.out.empty()) {
    std::array<char, kQuestionBytesMax> bytes{};
    const ssize_t got = ::recv(stream.socket.get(), bytes.data(), bytes.size(), 0);
    if (got <= 0) return got < 0 && errno == EAGAIN;
    stream.in.append(bytes.data(), static_cast<std::size_t>(got));
  }
  for (;;) {
    while (!stream.out.empty()) {
      const ssize_t sent =
          ::send(stream.socket.get(), stream.out.data(), stream.out.size(), MSG_NOSIGNAL);
      if (sent < 0) return errno == EAGAIN;
      stream.out.erase(0, static_cast<std::size_t>(sent));
    }
    const std::optional<std::string_view> whole = first_tcp_message(stream.in);
    if (!whole) return true;
    std::string query(*whole);
    stream.in.erase(0, 2 + query.size());
    stream.until = Clock::now() + kIdleMax;
    if (const Forwarding to = forwarding(stream.from, query, true)) {
      stream.forwarded = std::make_shared<std::optional<std::string>>();
      forwarder_.forward(
          std::move(query), true, *to,
          [into = stream.forwarded](std::string response) { *into = std::move(response); });
      return true;
    }
    const std::string answer = ports_.answer(query, true);
    if (answer.empty()) return false;
    append_tcp_message(stream.out, answer);
  }
}

}  // namespace muster::discovery
