// Fuzzes the parsers of session requests from Consul clients. Accepted input must be within the
// limits, so that a command can carry it.
#include <cstddef>
#include <cstdint>

#include "agent/consul/sessions.h"
#include "agent/consul/state_read.h"
#include "failover/state/sessions.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto spec = agent::parse_consul_session(text, "n1"))
    CHECK(failover::check_session_spec(*spec));
  if (const auto time = agent::parse_go_duration(text))
    CHECK(std::chrono::abs(*time) < std::chrono::years(101));
  static_cast<void>(agent::parse_consul_query(text));
  return 0;
}
