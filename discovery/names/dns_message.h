// The types for DNS questions and replies, and the encoding of replies.
//
// Pure. All replies have one shape, so they are encoded here, where their size is known in advance
// (RFC 1035, section 4.1; RFC 6891 for EDNS). Questions are untrusted input, and ldns_question.h
// parses them.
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
inline constexpr std::size_t kUdpBytesMax = 1232;  // needs no fragmentation on any IPv6 link
inline constexpr std::size_t kTcpBytesMax = 65535;
inline constexpr std::uint16_t kInternet = 1;          // the class IN
inline constexpr std::uint32_t kDnssecOkBit = 0x8000;  // in the TTL field of an OPT record

namespace record {  // record types
inline constexpr std::uint16_t kA = 1, kCname = 5, kSoa = 6, kPtr = 12, kAaaa = 28, kSrv = 33,
                               kOpt = 41, kIxfr = 251, kAxfr = 252;
}
// Returns "A", "AAAA", "SRV", "SOA" or "PTR", and "other" for all other types.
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
  std::uint16_t flags = 0;       // from the message header
  Rcode fault = Rcode::NoError;  // the error for a malformed or unsupported message
  std::string labels{};          // the name as received, uncompressed; empty if missing
  std::uint16_t type = 0;
  std::uint16_t klass = 0;
  std::optional<std::uint16_t> edns_bytes{};  // the largest UDP reply that the client accepts
  bool dnssec_ok = false;

  // The name in lower case, without the final dot. A dot inside a label, which no name in the
  // cluster has, becomes '?'.
  [[nodiscard]] std::string name() const;
};

struct DnsRecord {
  std::string owner;  // as labels_of() returns it; empty for the question's name
  std::uint16_t type = 0;
  std::uint32_t ttl = 0;  // seconds
  std::string data;       // RDATA, uncompressed
};
// Encodes a name as labels. Returns nothing if a label is empty or too long, or if the whole name
// is too long.
[[nodiscard]] std::optional<std::string> labels_of(std::string_view name);
void append_number(std::string& to, std::uint32_t number, int bytes);  // in network byte order

struct DnsReply {
  Rcode rcode = Rcode::NoError;
  bool authoritative = false;
  std::vector<DnsRecord> answers{};
  std::vector<DnsRecord> authority{};
  std::vector<DnsRecord> additional{};
};

// Encodes a reply that is no larger than the client accepts. Additional records are dropped first.
// If answers are dropped from a UDP reply, the TC flag is set.
[[nodiscard]] std::string write_reply(const DnsQuestion& question, const DnsReply& reply, bool tcp);

// Returns the first message in the bytes of a TCP connection, without its two length bytes. Returns
// nothing if the message is incomplete.
[[nodiscard]] std::optional<std::string_view> first_tcp_message(std::string_view bytes);
// Returns the rcode of a message that a resolver has sent for `query`, or nothing if the message is
// not a response with the query's ID.
[[nodiscard]] std::optional<Rcode> rcode_of_response(std::string_view response,
                                                     std::string_view query);

}  // namespace muster::discovery
