// The `dns` probe, which sends one query to one server.
#include <algorithm>
#include <cstdbool>  // else ldns makes macros of bool, true and false
#include <cstdlib>
#include <memory>
#include <sstream>

#include <ldns/ldns.h>

#include "base/hosts.h"
#include "base/io/re2_pattern.h"
#include "base/problem.h"
#include "health/probes/posix_blocking_probes.h"

namespace muster::health {
namespace {

using Packet = std::unique_ptr<ldns_pkt, void (*)(ldns_pkt*)>;

constexpr std::uint16_t kDnsPort = 53;
constexpr std::uint16_t kUdpReplyBytes = 1232;
constexpr std::size_t kDnsHeaderBytes = 12;
constexpr Duration kResendAfter = std::chrono::seconds(1);

// Converts a string that ldns has allocated to a std::string, and frees the original.
std::string owned_text(char* text) {
  const std::unique_ptr<char, void (*)(void*)> owner(text, std::free);
  return text != nullptr ? text : "";
}

ldns_rr_type type_of(const ProbeOptions& options) {
  return options.record_type.empty() ? LDNS_RR_TYPE_A
                                     : ldns_get_rr_type_by_name(options.record_type.c_str());
}

// For an IP address, returns its reverse name under in-addr.arpa or ip6.arpa.
std::string question_name(const std::string& name) {
  const auto address = parse_ip(name);
  if (!address) return name;
  std::string reversed;
  for (std::size_t i = address->size(); i-- > 0;) {
    const std::uint8_t byte = address->bytes[i];
    constexpr std::string_view kHex = "0123456789abcdef";
    reversed +=
        address->six ? std::string{kHex[byte & 15], '.', kHex[byte >> 4]} : std::to_string(byte);
    reversed += '.';
  }
  return reversed + (address->six ? "ip6.arpa" : "in-addr.arpa");
}

Result<std::string> make_query(const ProbeOptions& options) {
  ldns_pkt* made = nullptr;
  const ldns_status status = ldns_pkt_query_new_frm_str(
      &made, question_name(options.name).c_str(), type_of(options), LDNS_RR_CLASS_IN, LDNS_RD);
  if (status != LDNS_STATUS_OK)
    return fail(Code::InvalidArgument, "cannot ask for " + in_quotes(options.name));
  const Packet query(made, ldns_pkt_free);
  ldns_pkt_set_random_id(made);
  ldns_pkt_set_edns_udp_size(made, kUdpReplyBytes);
  std::uint8_t* bytes = nullptr;
  std::size_t size = 0;
  if (ldns_pkt2wire(&bytes, made, &size) != LDNS_STATUS_OK)
    return fail(Code::Exhausted, "no memory for a DNS query");
  const std::unique_ptr<std::uint8_t, void (*)(void*)> owner(bytes, std::free);
  return std::string(reinterpret_cast<const char*>(bytes), size);
}

// The first name server in resolv.conf(5). The default is this machine.
std::string own_name_server() {
  std::string text;
  if (!read_file("/etc/resolv.conf", std::size_t{64} << 10, text)) text.clear();
  std::istringstream lines(text);
  for (std::string line; std::getline(lines, line);) {
    std::string key;
    std::string server;
    std::istringstream(line) >> key >> server;
    if (key == "nameserver" && parse_ip(server)) return server;
  }
  return "127.0.0.1";
}

bool answers(std::string_view reply, std::string_view query) {
  return reply.size() >= kDnsHeaderBytes && reply.substr(0, 2) == query.substr(0, 2) &&
         (reply[2] & 0x80) != 0;
}

Result<std::string> ask_over_udp(int socket, const std::string& query,
                                 const ProbeDeadline& deadline) {
  PlainStream stream(socket, deadline);
  while (!deadline.is_over()) {
    if (Status sent = stream.write(query); !sent) return tl::unexpected(sent.error());
    while (deadline.wait(socket, Ready::ToRead, kResendAfter)) {
      std::string reply;
      if (Status read = stream.read(reply); !read) return tl::unexpected(read.error());
      if (answers(reply, query)) return reply;
    }
  }
  return deadline.timed_out("waiting for the answer");
}

Result<std::string> ask_over_tcp(int socket, const std::string& query,
                                 const ProbeDeadline& deadline) {
  PlainStream stream(socket, deadline);
  Status ok = stream.write(
      std::string{static_cast<char>(query.size() >> 8), static_cast<char>(query.size())} + query);
  std::string text;
  const auto length = [&] {
    return std::size_t{static_cast<unsigned char>(text[0])} << 8 |
           static_cast<unsigned char>(text[1]);
  };
  while (ok && (text.size() < 2 || text.size() < 2 + length())) ok = stream.read(text);
  if (!ok) return tl::unexpected(ok.error());
  std::string reply = text.substr(2, length());
  if (!answers(reply, query)) return fail(Code::Unavailable, "its answer is not DNS");
  return reply;
}

Result<std::string> ask(const ProbeSpec& probe, const std::string& query,
                        const ProbeDeadline& deadline) {
  const auto addresses = resolve_host(probe.host.empty() ? own_name_server() : probe.host, probe);
  if (!addresses) return tl::unexpected(addresses.error());
  const auto over = [&](Transport transport) {
    return connect_to(*addresses, probe.port != 0 ? probe.port : kDnsPort, transport, deadline)
        .and_then([&](const Descriptor& socket) {
          return (transport == Transport::Tcp ? ask_over_tcp : ask_over_udp)(socket.get(), query,
                                                                             deadline);
        });
  };
  if (options_of(probe).over_tcp) return over(Transport::Tcp);
  Result<std::string> reply = over(Transport::Udp);
  const bool truncated = reply && ((*reply)[2] & 0x02) != 0;
  return truncated ? over(Transport::Tcp) : reply;
}

bool has_record_of(const ldns_rr_list* records, ldns_rr_type type) {
  for (std::size_t i = 0; i < ldns_rr_list_rr_count(records); ++i) {
    if (ldns_rr_get_type(ldns_rr_list_rr(records, i)) == type) return true;
  }
  return false;
}

// Returns the record's data as dig prints it, followed by other common spellings: the last field
// alone, a name without its trailing dot, and a text without its quotes.
std::vector<std::string> spellings_of(const ldns_rr* record) {
  std::vector<std::string> all(1);
  std::string last;
  std::string joined;
  for (std::size_t i = 0; i < ldns_rr_rd_count(record); ++i) {
    last = owned_text(ldns_rdf2str(ldns_rr_rdf(record, i)));
    all.front() += (i == 0 ? "" : " ") + last;
    if (last.size() >= 2 && last.front() == '"') joined += last.substr(1, last.size() - 2);
  }
  all.push_back(joined.empty() ? last : joined);
  if (!last.ends_with('.')) return all;
  for (std::size_t i = 0; i < 2; ++i) all.push_back(all[i].substr(0, all[i].size() - 1));
  return all;
}

}  // namespace

ProbeResult judge_dns_reply(const ProbeOptions& options, std::string_view reply, bool for_check) {
  ldns_pkt* read = nullptr;
  if (ldns_wire2pkt(&read, reinterpret_cast<const std::uint8_t*>(reply.data()), reply.size()) !=
      LDNS_STATUS_OK)
    return failed("its answer is not DNS");
  const Packet packet(read, ldns_pkt_free);
  std::string rcode = owned_text(ldns_pkt_rcode2str(ldns_pkt_get_rcode(read)));
  if (rcode == "NOTIMPL") rcode = "NOTIMP";
  const ldns_rr_list* records = ldns_pkt_answer(read);
  const std::size_t count = ldns_rr_list_rr_count(records);
  const bool good =
      options.status.empty() ? rcode == "NOERROR" : std::ranges::count(options.status, rcode) != 0;
  ProbeResult result{good ? CheckState::Passing : CheckState::Failing,
                     rcode + ", " + std::to_string(count) + (count == 1 ? " answer" : " answers")};
  result.figures.emplace_back(Figure::DnsAnswers, static_cast<double>(count));
  // A check that accepts an error code only tests whether the server answers.
  const bool needs_record = for_check && std::ranges::all_of(options.status, [](const auto& one) {
                              return one == "NOERROR";
                            });
  if (good && needs_record && !has_record_of(records, type_of(options))) {
    result.worsen(
        CheckState::Failing,
        "the name has no " + (options.record_type.empty() ? "A" : options.record_type) + " record");
    return result;
  }
  if (!good || options.pattern.empty()) return result;
  const Result<Pattern> pattern = compile("(?i)" + options.pattern);
  if (!pattern) return not_run(pattern.error().text);
  std::string least;  // the smallest record, because their order changes from reply to reply
  for (std::size_t i = 0; i < count; ++i) {
    const std::vector<std::string> spellings = spellings_of(ldns_rr_list_rr(records, i));
    if (std::ranges::any_of(spellings,
                            [&](const std::string& one) { return matches_whole(*pattern, one); }))
      return result;
    if (least.empty() || spellings.front() < least) least = spellings.front();
  }
  result.worsen(CheckState::Failing,
                "no answer matches " + in_quotes(options.pattern) +
                    (count == 0 ? ": there is none" : ": it has " + in_quotes(least)));
  return result;
}

ProbeResult probe_dns(const ProbeOrder& order, const ProbeDeadline& deadline) {
  const ProbeOptions& options = options_of(order.probe);
  const Result<std::string> reply = make_query(options).and_then(
      [&](const std::string& query) { return ask(order.probe, query, deadline); });
  if (!reply) return result_of(order, reply.error());
  ProbeResult result = judge_dns_reply(options, *reply, order.for_check);
  judge_response_time(order.probe, deadline.elapsed(), result);
  return result;
}

}  // namespace muster::health
