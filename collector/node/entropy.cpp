#include "collector/node/entropy.h"

#include "collector/family.h"
#include "collector/node/lone_count.h"

namespace muster::collector {
namespace {

constexpr Source kAvailable{"entropy", "/proc/sys/kernel/random/entropy_avail"};
constexpr Source kPool{"entropy", "/proc/sys/kernel/random/poolsize"};
}  // namespace

Result<Families> collect_entropy(const HostFs& fs, Complaints& complaints) {
  auto available =
      read_lone_gauge(fs, kAvailable, "node_entropy_available_bits", "Bits of available entropy.");
  if (!available && available.error().code == Code::NotFound) return available;
  Families all;
  add_part(std::move(available), all, complaints);
  add_part(read_lone_gauge(fs, kPool, "node_entropy_pool_size_bits", "Bits of entropy pool."), all,
           complaints);
  return all;
}

}  // namespace muster::collector
