#include "discovery/names/posix_dns_forwarder.h"

#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <utility>

#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include "discovery/names/dns_message.h"
#include "discovery/names/forwarding.h"
#include "discovery/names/ldns_question.h"

namespace muster::discovery {
namespace {

constexpr auto kNextResolverAfter = std::chrono::seconds(1);
constexpr auto kForwardTimeout = std::chrono::milliseconds(4500);  // glibc waits for 5 s
constexpr std::size_t kResolvConfBytesMax = 65536;

// Does not wait for a TCP connection to be established. Returns an invalid descriptor if connecting
// fails at once.
Descriptor connect_to_resolver(const NameServer& server, bool tcp) {
  const auto& [ip, interface, port] = server;
  sockaddr_in four{.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {}, .sin_zero = {}};
  sockaddr_in6 six{};
  six.sin6_family = AF_INET6;
  six.sin6_port = htons(port);
  if (!interface.empty()) {  // a name or an index
    six.sin6_scope_id = ::if_nametoindex(interface.c_str());
    if (six.sin6_scope_id == 0)
      std::from_chars(interface.data(), interface.data() + interface.size(), six.sin6_scope_id);
  }
  std::memcpy(&four.sin_addr, ip.bytes.data(), sizeof four.sin_addr);
  std::memcpy(&six.sin6_addr, ip.bytes.data(), sizeof six.sin6_addr);
  Descriptor socket(::socket(ip.six ? AF_INET6 : AF_INET,
                             (tcp ? SOCK_STREAM : SOCK_DGRAM) | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket.good()) return socket;
  const int failed = ip.six
                         ? ::connect(socket.get(), reinterpret_cast<sockaddr*>(&six), sizeof six)
                         : ::connect(socket.get(), reinterpret_cast<sockaddr*>(&four), sizeof four);
  return failed == 0 || errno == EINPROGRESS ? std::move(socket) : Descriptor();
}

}  // namespace

const std::vector<NameServer>& PosixDnsForwarder::resolvers() {
  if (const Clock::time_point now = Clock::now(); now >= read_again_at_) {
    read_again_at_ = now + std::chrono::seconds(1);
    std::string text;
    resolvers_ =
        name_servers_in(read_file("/etc/resolv.conf", kResolvConfBytesMax, text) ? text : "");
  }
  return resolvers_;
}

void PosixDnsForwarder::forward(std::string query, bool tcp, const std::vector<NameServer>& servers,
                                Done done) {
  if (queries_.size() >= kQueriesMax) {
    finish(queries_.front());
    queries_.pop_front();
  }
  const Clock::time_point now = Clock::now();
  queries_.push_back({std::move(query), tcp, std::move(done),
                      servers.empty() ? resolvers() : servers, now + kForwardTimeout});
  try_next(queries_.back(), now);
}

void PosixDnsForwarder::try_next(Query& query, Clock::time_point now) {
  while (!query.untried.empty()) {
    Attempt attempt{connect_to_resolver(query.untried.front(), query.tcp), ""};
    query.untried.erase(query.untried.begin());
    if (!attempt.socket.good()) continue;
    if (query.tcp) append_number(attempt.out, static_cast<std::uint32_t>(query.message.size()), 2);
    attempt.out += query.message;
    query.attempts.push_back(std::move(attempt));
    query.next_at = now + kNextResolverAfter;
    return;
  }
}

void PosixDnsForwarder::add_descriptors(std::vector<pollfd>& all) const {
  for (const Query& query : queries_) {
    for (const Attempt& one : query.attempts)
      all.push_back({one.socket.get(), static_cast<short>(one.out.empty() ? POLLIN : POLLOUT), 0});
  }
}

bool PosixDnsForwarder::proceed(Query& query, Attempt& attempt) {
  const int socket = attempt.socket.get();
  if (!attempt.out.empty()) {
    const ssize_t sent = ::send(socket, attempt.out.data(), attempt.out.size(), MSG_NOSIGNAL);
    if (sent < 0) return errno == EAGAIN;
    attempt.out.erase(0, static_cast<std::size_t>(sent));
    return true;
  }
  std::array<char, kTcpBytesMax> bytes;  // NOLINT(*-member-init): recv() fills what is read
  const ssize_t got = ::recv(socket, bytes.data(), bytes.size(), 0);
  if (got <= 0) return got < 0 && errno == EAGAIN;
  std::string_view response(bytes.data(), static_cast<std::size_t>(got));
  if (query.tcp) {
    attempt.in += response;
    const std::optional<std::string_view> whole = first_tcp_message(attempt.in);
    if (!whole) return true;
    response = *whole;
  }
  const std::optional<Rcode> rcode = rcode_of_response(response, query.message);
  if (!rcode) return !query.tcp;
  if (!query.is_answered) query.response = response;
  query.is_answered = query.is_answered || (rcode != Rcode::ServFail && rcode != Rcode::Refused &&
                                            rcode != Rcode::NotImp);
  return false;
}

void PosixDnsForwarder::finish(Query& query) {
  if (query.response.empty()) {
    if (const auto question = read_question(query.message))
      query.response = write_reply(*question, {Rcode::ServFail}, query.tcp);
  }
  query.done(std::move(query.response));
}

void PosixDnsForwarder::serve(const pollfd* polled) {
  const Clock::time_point now = Clock::now();
  queries_.remove_if([&](Query& query) {
    const std::size_t failed = query.attempts.remove_if(
        [&](Attempt& one) { return (polled++)->revents != 0 && !proceed(query, one); });
    if (!query.is_answered && (failed != 0 || now >= query.next_at)) try_next(query, now);
    const bool is_over = query.is_answered || query.attempts.empty() || now >= query.until;
    if (is_over) finish(query);
    return is_over;
  });
}

}  // namespace muster::discovery
