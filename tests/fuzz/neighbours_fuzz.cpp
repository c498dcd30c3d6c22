// Can a packet of a neighbour harm who checks for a duplicate address? libFuzzer's entry point: a
// packet says nothing of an address that is not in it.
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
    if (workloads::interest_in(ip, packet) == workloads::Interest::None) continue;
    const auto bytes = std::span(ip.bytes).first(ip.size());
    CHECK(std::search(packet.begin(), packet.end(), bytes.begin(), bytes.end()) != packet.end());
  }
  return 0;
}
