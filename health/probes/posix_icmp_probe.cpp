// The `icmp` probe, which sends echo requests (RFC 792 and RFC 4443).
#include <array>
#include <cerrno>
#include <optional>

#include <netinet/in.h>
#include <sys/random.h>
#include <sys/socket.h>

#include "health/probes/posix_blocking_probes.h"

namespace muster::health {
namespace {

constexpr std::uint32_t kDefaultPackets = 3;
constexpr Duration kPacketGap = std::chrono::milliseconds(100);
constexpr std::size_t kHeaderBytes = 8;
constexpr std::size_t kSequenceAt = 7;  // offset of the sequence number's low byte

class Pinger {
 public:
  // Uses an unprivileged socket if net.ipv4.ping_group_range allows it, and a raw socket otherwise.
  Status open(const IpAddress& address) {
    six_ = address.six;
    const auto make = [&](int type) {
      const int protocol = six_ ? int{IPPROTO_ICMPV6} : int{IPPROTO_ICMP};
      return Descriptor(
          ::socket(six_ ? AF_INET6 : AF_INET, type | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol));
    };
    socket_ = make(SOCK_DGRAM);
    raw_ = !socket_.good();
    if (raw_) socket_ = make(SOCK_RAW);
    if (!socket_.good()) {
      const bool forbidden = errno == EPERM || errno == EACCES;
      return fail(Code::Exhausted,
                  "cannot open an ICMP socket: " + errno_text(errno) +
                      (forbidden ? "; it needs CAP_NET_RAW or net.ipv4.ping_group_range" : ""));
    }
    if (::getrandom(token_.data(), token_.size(), 0) < 0)
      return fail(Code::Exhausted, "no random bytes: " + errno_text(errno));
    if (begin_connect(socket_.get(), address, 0)) return {};
    return fail(Code::Unavailable, "cannot send: " + errno_text(errno));
  }

  // Returns 0 or errno.
  [[nodiscard]] int send(std::size_t sequence) const {
    std::string packet(kHeaderBytes, '\0');
    packet[0] = static_cast<char>(six_ ? 128 : 8);
    packet.replace(4, 2, token_, 0, 2);  // the identifier field
    packet[kSequenceAt] = static_cast<char>(sequence);
    packet += token_;
    std::uint32_t sum = 0;  // the RFC 1071 checksum; for IPv6 the kernel computes it
    for (std::size_t i = 0; i < packet.size() && !six_; ++i)
      sum += std::uint32_t{static_cast<unsigned char>(packet[i])} << (i % 2 == 0 ? 8 : 0);
    while (sum > 0xffff) sum = (sum & 0xffff) + (sum >> 16);
    packet[2] = static_cast<char>(~sum >> 8);
    packet[3] = static_cast<char>(~sum);
    return ::send(socket_.get(), packet.data(), packet.size(), 0) < 0 ? errno : 0;
  }

  // Returns the sequence number of a reply to this pinger, or nothing for another packet or an
  // error.
  [[nodiscard]] std::optional<std::size_t> receive(int& error) const {
    std::array<char, 256> buffer{};
    const ssize_t got = ::recv(socket_.get(), buffer.data(), buffer.size(), 0);
    if (got < 0 && errno != EAGAIN && errno != EINTR) error = errno;
    if (got <= 0) return std::nullopt;
    std::string_view packet(buffer.data(), static_cast<std::size_t>(got));
    if (raw_ && !six_)
      packet.remove_prefix(
          std::min(packet.size(), std::size_t{4} * (static_cast<unsigned char>(packet[0]) & 15U)));
    if (packet.size() < kHeaderBytes || packet.substr(kHeaderBytes) != token_ ||
        static_cast<unsigned char>(packet[0]) != (six_ ? 129 : 0)) {
      return std::nullopt;
    }
    return static_cast<unsigned char>(packet[kSequenceAt]);
  }

  [[nodiscard]] int socket() const { return socket_.get(); }

 private:
  Descriptor socket_;
  bool six_ = false;
  bool raw_ = false;
  std::string token_ = std::string(16, '\0');  // identifies the replies to this pinger
};

ProbeResult ping(const Pinger& pinger, const ProbeSpec& probe, const ProbeDeadline& deadline) {
  const ProbeOptions& options = options_of(probe);
  const std::uint32_t count = options.packets != 0 ? options.packets : kDefaultPackets;
  const Duration gap = std::min(kPacketGap, deadline.left() / (2 * count));
  std::vector<std::optional<Duration>> sent;  // send times; cleared when the reply arrives
  std::uint32_t replies = 0;
  Duration round_trips{};
  int error = 0;
  for (Duration next = deadline.elapsed(); replies < count && !deadline.is_over();) {
    if (sent.size() < count && deadline.elapsed() >= next) {
      next = *sent.emplace_back(deadline.elapsed()) + gap;
      if (const int refused = pinger.send(sent.size() - 1)) error = refused;
    }
    const Duration most = sent.size() < count ? next - deadline.elapsed() : Duration::max();
    if (!deadline.wait(pinger.socket(), Ready::ToRead, most)) continue;
    const auto sequence = pinger.receive(error);
    if (!sequence || *sequence >= sent.size() || !sent[*sequence]) continue;
    round_trips += deadline.elapsed() - *std::exchange(sent[*sequence], std::nullopt);
    ++replies;
  }
  const bool enough = replies != 0 && 100 * replies >= options.min_replies_percent * count;
  ProbeResult result{
      enough ? CheckState::Passing : CheckState::Failing,
      std::to_string(replies) + " of " + std::to_string(count) + " packets were answered"};
  if (error != 0 && replies < count) result.message += ": " + errno_text(error);
  result.figures.emplace_back(Figure::LossRatio, 1 - static_cast<double>(replies) / count);
  if (replies == 0) return result;
  result.took = round_trips / replies;
  result.figures.emplace_back(Figure::RoundTripSeconds, seconds(result.took));
  judge_response_time(probe, result.took, result);
  return result;
}

}  // namespace

ProbeResult probe_icmp(const ProbeOrder& order, const ProbeDeadline& deadline) {
  const auto addresses = resolve_host(order.probe.host, order.probe);
  if (!addresses) return result_of(order, addresses.error());
  const Duration lookup = deadline.elapsed();
  Pinger pinger;
  Status opened;
  for (const IpAddress& address : *addresses) {
    if ((opened = pinger.open(address))) break;
  }
  if (!opened) return result_of(order, opened.error());
  ProbeResult result = ping(pinger, order.probe, deadline);
  result.figures.emplace_back(Figure::LookupSeconds, seconds(lookup));
  return result;
}

}  // namespace muster::health
