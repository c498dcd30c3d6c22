#include "workloads/systemd/sdbus_scope.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include <systemd/sd-bus.h>

#include "base/io/sdbus_systemd.h"

namespace muster::workloads {
namespace {

constexpr std::chrono::seconds kScopeTimeout{3};

int append_scope(sd_bus_message* message, const std::string& name, const std::string& description,
                 Duration grace) {
  const auto micros = std::chrono::duration_cast<std::chrono::microseconds>(grace).count();
  // clang-format off
  return sd_bus_message_append(message, "ssa(sv)a(sa(sv))", name.c_str(), "fail", 8,
      "Description", "s", description.c_str(),
      "PIDs", "au", 1, 0U,  // 0 means the caller
      "Slice", "s", "system-muster.slice",
      "Before", "as", 1, "muster.service",
      "DelegateControllers", "as", 3, "cpu", "memory", "pids",
      "TasksMax", "t", UINT64_MAX,
      "TimeoutStopUSec", "t", static_cast<std::uint64_t>(std::max<std::int64_t>(micros, 1)),
      "CollectMode", "s", "inactive-or-failed",
      0);
  // clang-format on
}

// Parses a JobRemoved signal. Returns nothing if the signal is about another unit.
std::optional<Status> outcome_of_job(sd_bus_message* removed, const std::string& name) {
  const char* unit = nullptr;
  const char* result = nullptr;
  const int read = sd_bus_message_read(removed, "uoss", nullptr, nullptr, &unit, &result);
  if (read <= 0 || name != unit) return std::nullopt;
  if (std::string_view(result) == "done") return Status();
  return fail(Code::Internal, std::string("systemd's job ended as ") + result);
}

Status await_outcome(SdbusSystemd& systemd, const std::optional<Status>& outcome) {
  const auto deadline = std::chrono::steady_clock::now() + kScopeTimeout;
  while (!outcome) {
    const Result<bool> more = systemd.process();
    if (!more) return tl::unexpected(more.error());
    if (*more) continue;
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0) return fail(Code::Timeout, "systemd has not made it in time");
    systemd.wait(left);
  }
  return *outcome;
}

}  // namespace

Status enter_scope(const std::string& name, const std::string& description, Duration grace) {
  std::optional<Status> outcome;
  Result<std::unique_ptr<SdbusSystemd>> systemd;
  const auto connected = [&] {
    (*systemd)->hear("member='JobRemoved'", [&](sd_bus_message* removed) {
      if (auto ended = outcome_of_job(removed, name)) outcome = std::move(ended);
    });
    const Status asked = (*systemd)->call(
        kSystemdManagerPath, kSystemdManager, "StartTransientUnit",
        [&](sd_bus_message* message) { return append_scope(message, name, description, grace); },
        [&](sd_bus_message* answer) {
          if (const auto error = error_of(answer)) outcome = Status(tl::unexpected(*error));
        });
    if (!asked) outcome = asked;
  };
  systemd = SdbusSystemd::open(connected);
  if (!systemd) return tl::unexpected(systemd.error());
  return await_outcome(**systemd, outcome);
}

}  // namespace muster::workloads
