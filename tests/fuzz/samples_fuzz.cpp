// Fuzzes the parsers of metrics responses from an instance or from Prometheus. The whole input is
// the response, and its first line is also used as a selector.
#include <cstddef>
#include <cstdint>

#include "collector/exposition/sampler.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const SampleRequest request{1, {MeasureKind::Metric}};
  collector::Sampler sampler;
  Instant now{};
  for (const auto& sample : {collector::metric_in(text, text.substr(0, text.find('\n'))),
                             collector::metric_in(text, "a_total"), collector::number_in(text)}) {
    sampler.on_sample(request, sample, now += kSampleEvery);
    for (const Reading& read : sampler.readings().all)
      CHECK(from_millionths(read.value) <= kMeasuredMax && read.problem.size() <= 1024);
  }
  return 0;
}
