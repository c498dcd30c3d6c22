// Fuzzes the DNS server. For any message, the reply must fit the size that the client accepts, and
// another parser must be able to read it.
#include <cstdbool>  // else ldns makes macros of bool, true and false
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include <ldns/ldns.h>

#include "base/error.h"
#include "discovery/directory.h"
#include "discovery/names/ldns_question.h"
#include "discovery/names/zone.h"

namespace {

using namespace muster;

discovery::Zone zone_of(const std::string& domain) {
  auto hosts = std::make_shared<discovery::Hosts>();
  hosts->add("n1", parse_ip("10.0.0.1").value());
  hosts->add("a.b", parse_ip("fd00::1").value());
  hosts->masters["n1"] = 7948;
  Services services;
  for (std::uint16_t i = 1; i < 100; ++i) {
    services["web"].endpoints.put(
        i, {"web", i % 2 == 0 ? "n1" : "", {"10.0.0." + std::to_string(i), i}});
  }
  services["x.y"].endpoints.put(1, {"x.y", "a..b", {"fd00::1", 80}});
  services["db"].terms.address_number = 1;
  return {{{domain, parse_prefix("10.96.0.0/16")}, "dc"},
          discovery::Directory(discovery::StoredServices{services}, {}).list(),
          hosts};
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const discovery::Zone kZones[]{zone_of("muster"), zone_of("consul")};
  const std::string_view message(reinterpret_cast<const char*>(data), size);
  if (const auto first = discovery::first_tcp_message(message)) CHECK(first->size() + 2 <= size);
  static_cast<void>(discovery::rcode_of_response(message, message));
  const auto question = discovery::read_question(message);
  if (!question) return 0;
  Rng rng(size);
  for (const discovery::Zone& zone : kZones) {
    const bool tcp = question->id % 2 == 1;
    const std::string bytes = write_reply(*question, zone.answer(*question, rng), tcp);
    CHECK(tcp || bytes.size() <=
                     (question->edns_bytes ? discovery::kUdpBytesMax : discovery::kUdpBytesPlain));
    CHECK(!discovery::read_question(bytes));  // two agents cannot answer each other in a loop
    ldns_pkt* read = nullptr;
    CHECK(ldns_wire2pkt(&read, reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size()) ==
          LDNS_STATUS_OK);
    CHECK(ldns_pkt_id(read) == question->id);
    ldns_pkt_free(read);
  }
  return 0;
}
