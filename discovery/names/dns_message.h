// What is asked in a message of DNS, and how is an answer written?
//
// Pure. Answers have one shape, so they are written here, and their size is known before: RFC 1035,
// 4.1; RFC 6891 for EDNS. Questions come from outside, and ldns_question.h reads them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace muster::discovery {

inline constexpr std::size_t kDnsHeadBytes = 12;
inline constexpr std::size_t kUdpBytesPlain = 512;
inline constexpr std::size_t kUdpBytesMax = 1232;  // passes every IPv6 link whole
inline constexpr std::size_t kTcpBytesMax = 65535;
inline constexpr std::uint16_t kInternet = 1;          // the class
inline constexpr std::uint32_t kDnssecOkBit = 0x8000;  // in the TTL of an OPT

namespace record {  // types
inline constexpr std::uint16_t kA = 1, kCname = 5, kSoa = 6, kPtr = 12, kAaaa = 28, kSrv = 33,
                               kOpt = 41, kIxfr = 251, kAxfr = 252;
}
// "A", "AAAA", "SRV", "SOA", "PTR"; all others are "other".
[[nodiscard]] std::string_view type_text(std::uint16_t type);

enum class Rcode : std::uint8_t {
  NoError = 0,
  FormErr = 1,
  ServFail = 2,
  NxDomain = 3,
  NotImp = 4,
  Refused = 5,
  BadVers = 16
};
[[nodiscard]] std::string_view to_text(Rcode rcode);  // "NOERROR", ...

struct DnsQuestion {
  std::uint16_t id = 0;
  std::uint16_t flags = 0;       // of its head
  Rcode fault = Rcode::NoError;  // what its form alone is answered with
  std::string labels{};          // its name as it came, uncompressed; empty: it has none
  std::uint16_t type = 0;
  std::uint16_t klass = 0;
  std::optional<std::uint16_t> edns_bytes{};  // that the client takes over UDP
  bool dnssec_ok = false;

  // In lower case, without the last dot. What no name here has, as a dot in a label, is a '?'.
  [[nodiscard]] std::string name() const;
};

struct DnsRecord {
  std::string owner;  // as labels_of() gives it; empty: that of the question
  std::uint16_t type = 0;
  std::uint32_t ttl = 0;  // seconds
  std::string data;       // RDATA, uncompressed
};
// Nothing: a label is empty or too long, or all of it is.
[[nodiscard]] std::optional<std::string> labels_of(std::string_view name);
void append_number(std::string& to, std::uint32_t number, int bytes);  // in network order

struct DnsReply {
  Rcode rcode = Rcode::NoError;
  bool authoritative = false;
  std::vector<DnsRecord> answers{};
  std::vector<DnsRecord> authority{};
  std::vector<DnsRecord> additional{};
};

// At most what the client takes. Additional records are left out first; where answers are, TC says
// so.
[[nodiscard]] std::string write_reply(const DnsQuestion& question, const DnsReply& reply, bool tcp);

// Of the bytes of a TCP connection, without its two bytes of length. Nothing: it is not whole yet.
[[nodiscard]] std::optional<std::string_view> first_tcp_message(std::string_view bytes);
// Of a message that a resolver has sent for `query`. Nothing: it is no response with that id.
[[nodiscard]] std::optional<Rcode> rcode_of_response(std::string_view response,
                                                     std::string_view query);

}  // namespace muster::discovery
