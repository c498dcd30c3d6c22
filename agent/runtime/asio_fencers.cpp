#include "agent/runtime/asio_fencers.h"

namespace muster::agent {

AsioFencers::AsioFencers(asio::io_context&, const Surroundings&, Happened) {}
AsioFencers::~AsioFencers() = default;
void AsioFencers::guard(const Guard&) {}
void AsioFencers::unguard(const Unguard&) {}

}  // namespace muster::agent
