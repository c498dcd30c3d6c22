#include "discovery/names/ldns_question.h"

#include <cstdbool>  // else ldns makes macros of bool, true and false
#include <cstdint>
#include <memory>

#include <ldns/ldns.h>

namespace muster::discovery {
namespace {

constexpr std::uint16_t kIsAnswer = 0x8000;
constexpr std::uint16_t kOpcodeBits = 0x7800;
constexpr int kRecordsMax = 4;  // besides the question: OPT, a signature, the SOA of an IXFR

struct FreeRecord {
  void operator()(ldns_rr* record) const { ldns_rr_free(record); }
};
using ParsedRecord = std::unique_ptr<ldns_rr, FreeRecord>;

// Parses record by record, because a whole ldns_pkt costs twice as much and hides a second OPT.
Rcode read_records(const std::uint8_t* wire, std::size_t size, DnsQuestion& out) {
  std::size_t at = kDnsHeadBytes;
  const auto next = [&](ldns_pkt_section section) {
    ldns_rr* record = nullptr;
    const bool good = ldns_wire2rr(&record, wire, size, &at, section) == LDNS_STATUS_OK;
    return ParsedRecord(good ? record : nullptr);
  };
  const int before = LDNS_ANCOUNT(wire) + LDNS_NSCOUNT(wire);
  const int more = before + LDNS_ARCOUNT(wire);
  if (LDNS_QDCOUNT(wire) != 1 || more > kRecordsMax) return Rcode::FormErr;
  const ParsedRecord asked = next(LDNS_SECTION_QUESTION);
  if (!asked) return Rcode::FormErr;
  const ldns_rdf* name = ldns_rr_owner(asked.get());
  out.labels.assign(reinterpret_cast<const char*>(ldns_rdf_data(name)), ldns_rdf_size(name));
  out.type = ldns_read_uint16(wire + at - 4);
  out.klass = ldns_read_uint16(wire + at - 2);
  Rcode fault = Rcode::NoError;
  for (int i = 0; i < more; ++i) {
    const ParsedRecord record = next(LDNS_SECTION_ADDITIONAL);
    if (!record) return Rcode::FormErr;
    if (ldns_rr_get_type(record.get()) != LDNS_RR_TYPE_OPT) continue;
    const ldns_rdf* owner = ldns_rr_owner(record.get());
    if (out.edns_bytes || i < before || ldns_rdf_size(owner) != 1) return Rcode::FormErr;
    out.edns_bytes = static_cast<std::uint16_t>(ldns_rr_get_class(record.get()));
    const std::uint32_t ttl_bits = ldns_rr_ttl(record.get());
    out.dnssec_ok = (ttl_bits & kDnssecOkBit) != 0;
    if ((ttl_bits >> 16 & 0xff) != 0) fault = Rcode::BadVers;
  }
  return fault;
}

}  // namespace

std::optional<DnsQuestion> read_question(std::string_view bytes) {
  if (bytes.size() < kDnsHeadBytes) return std::nullopt;
  const auto* wire = reinterpret_cast<const std::uint8_t*>(bytes.data());
  DnsQuestion question{ldns_read_uint16(wire), ldns_read_uint16(wire + 2)};
  if ((question.flags & kIsAnswer) != 0) return std::nullopt;
  question.fault = read_records(wire, bytes.size(), question);
  if ((question.flags & kOpcodeBits) != 0) question.fault = Rcode::NotImp;
  return question;
}

}  // namespace muster::discovery
