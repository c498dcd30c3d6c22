// How busy is this machine?
//
// Driver (Asio, and /proc/pressure through the host's files). Runs on the thread of the given
// io_context; once a second it reports the worst lateness that it was told of since, and the shares
// of that second in which some task waited. health::BusyDetector makes sense of it.
#pragma once

#include <cstdint>
#include <functional>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include "base/time.h"
#include "collector/posix_host_fs.h"
#include "health/probes/pressure.h"

namespace muster::agent {

class AsioStrain {
 public:
  // `clock`: time since boot. Pre: `files` outlives this object.
  AsioStrain(asio::io_context& context, const collector::PosixHostFs& files,
             std::function<Duration()> clock, std::function<void(const health::Pressure&)> report);

  void start();               // reports at once for the first time
  void on_lag(Duration lag);  // the control loop ran what was due so much too late

 private:
  // Of a file below /proc/pressure. `waited`: of all tasks, up to now.
  struct Pressure {
    const char* path;
    Duration waited{};
  };
  struct Ticks {  // of all processors since boot
    std::uint64_t idle = 0;
    std::uint64_t all = 0;
  };
  void feel();
  [[nodiscard]] double idle_share(bool tasks_wait);
  [[nodiscard]] double share(Pressure& of, Duration since) const;

  asio::steady_timer timer_;
  const collector::PosixHostFs& files_;
  std::function<Duration()> clock_;
  std::function<void(const health::Pressure&)> report_;
  Duration worst_lag_{};
  Duration felt_at_{};  // since boot; 0: not yet
  Ticks ticks_;         // a second ago; 0: not read then
  Pressure cpu_{"/proc/pressure/cpu"};
  Pressure memory_{"/proc/pressure/memory"};
  Pressure io_{"/proc/pressure/io"};
};

}  // namespace muster::agent
