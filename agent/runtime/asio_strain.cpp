#include "agent/runtime/asio_strain.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "collector/node/cpu.h"
#include "collector/node/pressure.h"

namespace muster::agent {
namespace {

constexpr auto kPeriod = std::chrono::seconds(1);
constexpr double kWaitingMin = 0.1;

}  // namespace

AsioStrain::AsioStrain(asio::io_context& context, const collector::PosixHostFs& files,
                       std::function<Duration()> clock,
                       std::function<void(const health::Pressure&)> report)
    : timer_(context), files_(files), clock_(std::move(clock)), report_(std::move(report)) {}

void AsioStrain::start() { feel(); }

void AsioStrain::on_lag(Duration lag) { worst_lag_ = std::max(worst_lag_, lag); }

// A kernel without PSI tells nothing: 0.
double AsioStrain::share(Pressure& of, Duration since) const {
  const auto text = files_.read(of.path);
  const auto waited = text ? collector::parse_waiting(*text) : Result<Duration>(Duration{});
  if (!waited) return 0;
  const Duration more = *waited - std::exchange(of.waited, *waited);
  return since > Duration::zero() ? muster::seconds(more) / muster::seconds(since) : 0;
}

// /proc/stat is long on a large machine: it is read only while tasks wait. 0: it is not known.
double AsioStrain::idle_share(bool tasks_wait) {
  using collector::CpuMode;
  const Ticks before = std::exchange(ticks_, {});
  if (!tasks_wait) return 0;
  collector::Complaints odd;  // the collector of processors tells them
  const auto table = files_.read("/proc/stat").and_then([&](const std::string& text) {
    return collector::parse_cpu_times(text, odd);
  });
  if (!table) return 0;
  for (const auto& [cpu, times] : *table) {
    ticks_.idle += times[static_cast<std::size_t>(CpuMode::Idle)];
    ticks_.all += std::accumulate(times.begin(), times.begin() + static_cast<int>(CpuMode::Guest),
                                  std::uint64_t{0});
  }
  if (before.all == 0 || ticks_.all <= before.all || ticks_.idle < before.idle) return 0;
  return static_cast<double>(ticks_.idle - before.idle) /
         static_cast<double>(ticks_.all - before.all);
}

void AsioStrain::feel() {
  const Duration now = clock_();
  const Duration since = felt_at_ > Duration::zero() ? now - felt_at_ : Duration::zero();
  felt_at_ = now;
  const double cpu = share(cpu_, since);
  report_({std::exchange(worst_lag_, Duration::zero()), cpu, share(memory_, since),
           share(io_, since), idle_share(cpu >= kWaitingMin)});
  timer_.expires_after(kPeriod);
  timer_.async_wait([this](const asio::error_code& error) {
    if (!error) feel();
  });
}

}  // namespace muster::agent
