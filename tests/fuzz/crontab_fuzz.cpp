// Fuzzes the parser of cron schedules. An accepted schedule must have a next time that is near
// enough to be found, and its times must increase, even across daylight saving changes.
#include <cstddef>
#include <cstdint>

#include "base/query/crontab.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  using namespace std::chrono;
  const auto line = parse_crontab({reinterpret_cast<const char*>(data), size});
  if (!line) return 0;
  const Zone changing = [](WallTime at) {
    return hours(at.time_since_epoch() / hours(24 * 181 + 1) % 2);
  };
  for (const Zone& zone : {Zone(), changing}) {
    WallTime at(hours(24 * 181 * 110) + hours(size));
    for (int i = 0; i < 3; ++i) {
      const WallTime next = next_time(*line, zone, at);
      CHECK(next > at && next - at < years(100) && next == floor<minutes>(next));
      at = next;
    }
  }
  return 0;
}
