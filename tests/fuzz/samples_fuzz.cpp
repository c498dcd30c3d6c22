// Can what a copy or Prometheus answers harm an agent? libFuzzer's entry point: the first line is a
// selector, and all is the answer.
#include <cstddef>
#include <cstdint>

#include "collector/exposition/sampler.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const SampleAsk ask{1, {MeasureKind::Metric}};
  collector::Sampler sampler;
  Instant now{};
  for (const auto& sample : {collector::metric_in(text, text.substr(0, text.find('\n'))),
                             collector::metric_in(text, "a_total"), collector::number_in(text)}) {
    sampler.on_sample(ask, sample, now += kSampleEvery);
    for (const Reading& read : sampler.readings().all)
      CHECK(from_millionths(read.value) <= kMeasuredMax && read.problem.size() <= 1024);
  }
  return 0;
}
