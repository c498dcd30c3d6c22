#include "health/membership/instability.h"

#include <algorithm>
#include <cmath>

namespace muster::health {
namespace {

// The count that is still normal. A small cluster does not reach twice this count by starting up or
// through a partition.
double normal_level(std::size_t members) {
  return std::max(8.0, static_cast<double>(members) / 20);
}

}  // namespace

double Instability::level(Instant now) const {
  if (level_ == 0) return 0;
  return level_ * std::exp2(-seconds(now - noted_at_) / seconds(kInstabilityHalfLife));
}

void Instability::note(std::size_t members, Instant now, std::size_t weight) {
  level_ = std::min(level(now) + static_cast<double>(weight),
                    (2 * kStretchMax - 1) * normal_level(members));
  noted_at_ = now;
}

int Instability::stretch(std::size_t members, Instant now) const {
  return std::clamp(static_cast<int>(level(now) / normal_level(members)), 1, kStretchMax);
}

}  // namespace muster::health
