// Can the target of a check harm an agent? libFuzzer's entry point: the same bytes as the output of
// a Nagios plugin and as the reply of a DNS server.
#include <cmath>
#include <cstddef>
#include <cstdint>

#include "base/problem.h"
#include "health/checks/check_runner.h"
#include "health/probes/nagios.h"
#include "health/probes/posix_blocking_probes.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  for (const health::ProbeResult& result :
       {health::read_plugin_result(2, bytes),
        health::judge_dns_reply({.pattern = "10[.].*"}, bytes)}) {
    const std::string message = health::check_message(result.message);
    CHECK(one_line_text(message) && message.size() <= kCheckMessageBytesMax);
    CHECK(result.performance.size() <= health::kPerformanceValuesMax);
    for (const health::PerformanceValue& one : result.performance)
      CHECK(one_line_text(one.label) && std::isfinite(one.value));
  }
  return 0;
}
