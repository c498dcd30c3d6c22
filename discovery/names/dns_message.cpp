#include "discovery/names/dns_message.h"

#include <algorithm>

#include "base/problem.h"

namespace muster::discovery {
namespace {

constexpr std::uint32_t kAnswerFlag = 0x8000, kAuthoritativeFlag = 0x0400, kTruncatedFlag = 0x0200;
constexpr std::uint32_t kCopiedFlags = 0x7910;  // opcode, RD, CD
constexpr std::uint32_t kQuestionPointer = 0xc000 | kDnsHeadBytes;
constexpr std::size_t kOptBytes = 11;
constexpr std::size_t kLabelBytesMax = 63;
constexpr std::size_t kNameBytesMax = 255;

// Appends records, in order, as long as `to` stays within `most` bytes. Returns their number.
std::uint32_t append_records(std::string& to, const std::vector<DnsRecord>& records,
                             std::size_t most) {
  std::uint32_t count = 0;
  for (const DnsRecord& one : records) {
    const std::size_t before = to.size();
    if (one.owner.empty()) append_number(to, kQuestionPointer, 2);
    to += one.owner;
    append_number(to, one.type, 2);
    append_number(to, kInternet, 2);
    append_number(to, one.ttl, 4);
    append_number(to, static_cast<std::uint32_t>(one.data.size()), 2);
    to += one.data;
    if (to.size() > most) {
      to.resize(before);
      break;
    }
    ++count;
  }
  return count;
}

}  // namespace

std::string_view type_text(std::uint16_t type) {
  switch (type) {
    case record::kA: return "A";
    case record::kAaaa: return "AAAA";
    case record::kSrv: return "SRV";
    case record::kSoa: return "SOA";
    case record::kPtr: return "PTR";
    default: return "other";
  }
}

std::string_view to_text(Rcode rcode) {
  switch (rcode) {
    case Rcode::NoError: return "NOERROR";
    case Rcode::FormErr: return "FORMERR";
    case Rcode::ServFail: return "SERVFAIL";
    case Rcode::NxDomain: return "NXDOMAIN";
    case Rcode::NotImp: return "NOTIMP";
    case Rcode::Refused: return "REFUSED";
    case Rcode::BadVers: return "BADVERS";
  }
  return "";
}

std::string DnsQuestion::name() const {
  std::string text;
  for (std::size_t at = 0; at < labels.size() && labels[at] != 0;) {
    const std::size_t size = static_cast<unsigned char>(labels[at++]);
    if (!text.empty()) text += '.';
    for (const char c : std::string_view(labels).substr(at, size)) text += c == '.' ? '?' : c;
    at += size;
  }
  return lower_case(std::move(text));
}

std::optional<std::string> labels_of(std::string_view name) {
  std::string labels;
  while (!name.empty()) {
    const std::string_view label = name.substr(0, name.find('.'));
    if (label.empty() || label.size() > kLabelBytesMax) return std::nullopt;
    labels.append(1, static_cast<char>(label.size())).append(label);
    name.remove_prefix(std::min(name.size(), label.size() + 1));
  }
  labels += '\0';
  return labels.size() <= kNameBytesMax ? std::optional(std::move(labels)) : std::nullopt;
}

void append_number(std::string& to, std::uint32_t number, int bytes) {
  while (bytes-- > 0) to += static_cast<char>(number >> (8 * bytes) & 0xff);
}

std::string write_reply(const DnsQuestion& question, const DnsReply& reply, bool tcp) {
  const std::size_t takes =
      tcp ? kTcpBytesMax
          : std::clamp<std::size_t>(question.edns_bytes.value_or(0), kUdpBytesPlain, kUdpBytesMax);
  const std::size_t most = takes - (question.edns_bytes ? kOptBytes : 0);
  std::string out(kDnsHeadBytes, '\0');
  out.reserve(kUdpBytesPlain);
  if (!question.labels.empty()) {
    out += question.labels;
    append_number(out, question.type, 2);
    append_number(out, question.klass, 2);
  }
  const std::uint32_t answers = append_records(out, reply.answers, most);
  const std::uint32_t authority = append_records(out, reply.authority, most);
  const bool cut = answers < reply.answers.size() || authority < reply.authority.size();
  std::uint32_t additional = cut ? 0 : append_records(out, reply.additional, most);
  const auto rcode = static_cast<std::uint32_t>(reply.rcode);
  if (question.edns_bytes) {
    append_number(out, record::kOpt, 3);  // the root name, then the type
    append_number(out, kUdpBytesMax, 2);
    append_number(out, (rcode >> 4) << 24 | (question.dnssec_ok ? kDnssecOkBit : 0), 4);
    append_number(out, 0, 2);
    ++additional;
  }
  // TC is never set over TCP: a client cannot get a larger reply, and some would retry forever.
  const std::uint32_t flags = kAnswerFlag | (question.flags & kCopiedFlags) | (rcode & 15) |
                              (reply.authoritative ? kAuthoritativeFlag : 0) |
                              (cut && !tcp ? kTruncatedFlag : 0);
  std::string head;
  for (const std::uint32_t number :
       {std::uint32_t{question.id}, flags, question.labels.empty() ? 0U : 1U, answers, authority,
        additional}) {
    append_number(head, number, 2);
  }
  return out.replace(0, kDnsHeadBytes, head);
}

std::optional<std::string_view> first_tcp_message(std::string_view bytes) {
  if (bytes.size() < 2) return std::nullopt;
  const std::size_t size =
      std::size_t{static_cast<unsigned char>(bytes[0])} << 8 | static_cast<unsigned char>(bytes[1]);
  if (bytes.size() < 2 + size) return std::nullopt;
  return bytes.substr(2, size);
}

std::optional<Rcode> rcode_of_response(std::string_view response, std::string_view query) {
  constexpr unsigned kResponseBit = 0x80;
  if (response.size() < kDnsHeadBytes || response.substr(0, 2) != query.substr(0, 2) ||
      (static_cast<unsigned char>(response[2]) & kResponseBit) == 0)
    return std::nullopt;
  return static_cast<Rcode>(static_cast<unsigned char>(response[3]) & 15U);
}

}  // namespace muster::discovery
