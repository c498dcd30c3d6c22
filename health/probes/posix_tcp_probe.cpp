// The `tcpSocket` and `tls` probes: connect, STARTTLS, TLS, send and expect.
#include <algorithm>
#include <array>

#include "base/io/re2_pattern.h"
#include "base/problem.h"
#include "health/probes/openssl_stream.h"
#include "health/probes/posix_blocking_probes.h"

namespace muster::health {
namespace {

using namespace std::string_view_literals;

constexpr std::size_t kAnswerBytesMax = std::size_t{64} << 10;

// Reads until `is_wanted(line, is_whole)` is true. Lines are passed without CR and LF, and the last
// line may be incomplete.
template <class Wanted>
Status read_until(ByteStream& stream, std::string& text, const Wanted& is_wanted) {
  for (std::size_t begin = 0; text.size() < kAnswerBytesMax;) {
    if (Status ok = stream.read(text); !ok) return ok;
    while (begin < text.size()) {
      const std::size_t end = text.find('\n', begin);
      std::string_view line = std::string_view(text).substr(begin, end - begin);
      if (line.ends_with('\r')) line.remove_suffix(1);
      if (is_wanted(line, end != text.npos)) return {};
      if (end == text.npos) break;
      begin = end + 1;
    }
  }
  return fail(Code::Unavailable, "the answer is longer than 64 KiB");
}

struct Exchange {
  std::string_view protocol;
  std::string_view send;  // empty if the server speaks first
  std::string_view good;  // the expected prefix of the reply's last line
};
// RFC 3207, RFC 9051, RFC 2595 and RFC 4217.
constexpr std::array kStarttls{
    Exchange{"smtp", "", "220"},
    Exchange{"smtp", "EHLO localhost\r\n", "250"},
    Exchange{"smtp", "STARTTLS\r\n", "220"},
    Exchange{"imap", "", "* OK"},
    Exchange{"imap", "a STARTTLS\r\n", "a OK"},
    Exchange{"pop3", "", "+OK"},
    Exchange{"pop3", "STLS\r\n", "+OK"},
    Exchange{"ftp", "", "220"},
    Exchange{"ftp", "AUTH TLS\r\n", "234"},
};

bool ends_reply(const Exchange& exchange, std::string_view line) {
  if (exchange.protocol == "pop3") return true;
  if (exchange.protocol == "imap") return line.starts_with(exchange.good.substr(0, 2));
  return line.size() >= 3 && line.find_first_not_of("0123456789") >= 3 &&
         (line.size() == 3 || line[3] == ' ');
}

Status ask_for_tls(ByteStream& stream, const std::string& protocol) {
  if (protocol == "postgres") {  // send PostgreSQL's SSLRequest
    std::string reply;
    Status ok =
        stream.write("\0\0\0\x08\x04\xd2\x16\x2f"sv).and_then([&] { return stream.read(reply); });
    return !ok || reply == "S" ? ok : fail(Code::Unavailable, "the server does not offer TLS");
  }
  for (const Exchange& exchange : kStarttls) {
    if (exchange.protocol != protocol) continue;
    std::string text;
    std::string last;
    Status ok = stream.write(exchange.send).and_then([&] {
      return read_until(stream, text, [&](std::string_view line, bool is_whole) {
        last = line;
        return is_whole && ends_reply(exchange, line);
      });
    });
    if (!ok) return fail(ok.error().code, "STARTTLS failed: " + ok.error().text);
    if (!last.starts_with(exchange.good))
      return fail(Code::Unavailable, "STARTTLS failed: the server said " + in_quotes(last));
  }
  return {};
}

ProbeResult converse(ByteStream& stream, const ProbeOrder& order) {
  const ProbeOptions& options = options_of(order.probe);
  const std::string& payload = payload_of(order);
  if (Status ok = payload.empty() ? Status() : stream.write(payload); !ok)
    return result_of(order, ok.error());
  if (options.pattern.empty()) {
    const Status ok = stream.finish();
    return ok ? ProbeResult{CheckState::Passing, "connected"} : result_of(order, ok.error());
  }
  const Result<Pattern> pattern = compile(options.pattern);
  if (!pattern) return not_run(pattern.error().text);
  std::string text;
  const Status found = read_until(stream, text, [&](std::string_view line, bool /*is_whole*/) {
    return is_found(*pattern, line);
  });
  ProbeResult result{CheckState::Passing, "the answer matches"};
  result.figures.emplace_back(Figure::FailedByPattern, found ? 0 : 1);
  if (found) return result;
  std::string why = "no line matches " + in_quotes(options.pattern) + ": " + found.error().text;
  // Do not quote the answer if the payload is a secret, because the target may echo it.
  if (!text.empty() && options.payload_secret.empty())
    why += "; it sent " + in_quotes(text.substr(0, text.find_first_of("\r\n")));
  result.worsen(CheckState::Failing, std::move(why));
  return result;
}

ProbeResult probe_socket(int socket, const ProbeOrder& order, const ProbeDeadline& deadline) {
  const ProbeOptions& options = options_of(order.probe);
  PlainStream plain(socket, deadline);
  if (order.probe.kind != ProbeKind::Tls && !options.tls && options.starttls.empty())
    return converse(plain, order);
  const Result<TlsConnection> tls = ask_for_tls(plain, options.starttls).and_then([&] {
    return start_tls(socket, order, deadline);
  });
  if (!tls) return result_of(order, tls.error());
  ProbeResult result = converse(*tls->stream, order);
  const auto now = std::chrono::floor<WallTime::duration>(std::chrono::system_clock::now());
  const ServerChain& chain = tls->chain;
  judge_certificate(order.probe, {chain.earliest, chain.verified, chain.renewal_overdue}, now,
                    result);
  result.figures.emplace_back(Figure::TlsVersion, chain.tls_version);
  return result;
}

}  // namespace

ProbeResult probe_tcp(const ProbeOrder& order, const Opener& open, const ProbeDeadline& deadline) {
  const ProbeSpec& probe = order.probe;
  Duration lookup{};
  const Result<Descriptor> socket =
      !needs_port(probe)
          ? connect_to_unix(options_of(probe).file, open, deadline)
          : resolve_host(probe.host, probe).and_then([&](const std::vector<IpAddress>& addresses) {
              lookup = deadline.elapsed();
              return connect_to(addresses, probe.port, Transport::Tcp, deadline);
            });
  if (!socket) {
    ProbeResult result = result_of(order, socket.error());
    result.has_no_connection = true;
    return result;
  }
  ProbeResult result = probe_socket(socket->get(), order, deadline);
  result.figures.emplace_back(Figure::LookupSeconds, seconds(lookup));
  judge_response_time(probe, deadline.elapsed(), result);
  return result;
}

}  // namespace muster::health
