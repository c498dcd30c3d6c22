// Fuzzes the parsers of what the target of a check returns. The input is used as the output of a
// Nagios plugin, as the reply of a DNS server, and as an HTTP response. Its first line is also used
// as an assertion.
#include <cmath>
#include <cstddef>
#include <cstdint>

#include "base/problem.h"
#include "base/serving/check_message.h"
#include "health/checks/check_runner.h"
#include "health/probes/nagios.h"
#include "health/probes/posix_blocking_probes.h"
#include "health/probes/re2_assertions.h"

// NOLINTNEXTLINE(readability-identifier-naming): the entry point of libFuzzer
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const std::string line(bytes.substr(0, bytes.find('\n')));
  health::ProbeResult asserted;
  health::judge_json({"len(.a[-1]) > 0"}, bytes, asserted);
  health::judge_json({line}, bytes.substr(line.size()), asserted);
  health::judge_headers({"Age < 1", line}, {{"Age", std::string(bytes)}, {line, line}}, asserted);
  for (const health::ProbeResult& result :
       {asserted, health::read_plugin_result(2, bytes),
        health::judge_dns_reply({.pattern = "10[.].*"}, bytes)}) {
    const std::string message = check_message(result.message);
    CHECK(one_line_text(message) && message.size() <= kCheckMessageBytesMax);
    CHECK(result.performance.size() <= health::kPerformanceValuesMax);
    for (const health::PerformanceValue& one : result.performance)
      CHECK(one_line_text(one.label) && std::isfinite(one.value));
  }
  return 0;
}
