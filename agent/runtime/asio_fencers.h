// Who ends leased copies when this agent cannot?
//
// A driver. Called on the control thread, on which its Events come too, never from within a call.
#pragma once

#include <memory>

#include "agent/core/events.h"
#include "agent/core/tenure.h"
#include "agent/runtime/posix_surroundings.h"

namespace asio {
class io_context;
}

namespace muster::agent {

class AsioFencers {
 public:
  AsioFencers(asio::io_context& io, const Surroundings& around, Happened happened);
  ~AsioFencers();

  void guard(const Guard& order);
  void unguard(const Unguard& order);

 private:
  class Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace muster::agent
