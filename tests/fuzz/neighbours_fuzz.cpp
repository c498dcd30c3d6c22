// Fuzzes the parser of neighbours' packets that duplicate address detection uses. A packet must
// never count for an address that it does not contain.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

#include "base/error.h"
#include "workloads/addresses/neighbour_packets.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  const std::span<const std::uint8_t> packet(data, size);
  for (const char* text : {"10.80.0.50", "fd80::50"}) {
    const IpAddress ip = parse_ip(text).value();
    if (workloads::address_claim_in(ip, packet) == workloads::AddressClaim::None) continue;
    const auto bytes = std::span(ip.bytes).first(ip.size());
    CHECK(std::search(packet.begin(), packet.end(), bytes.begin(), bytes.end()) != packet.end());
  }
  return 0;
}
