#include "agent/runtime/asio_addresses.h"

namespace muster::agent {

AsioAddresses::AsioAddresses(asio::io_context&, Happened) {}
AsioAddresses::~AsioAddresses() = default;
void AsioAddresses::hold(const HoldAddress&) {}
void AsioAddresses::drop(const DropAddress&) {}

}  // namespace muster::agent
