#include "workloads/fencing/posix_guard_table.h"

#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <optional>
#include <string_view>

#include <unistd.h>

namespace muster::workloads {
namespace {

constexpr std::size_t kSlotBytes = 1024;
constexpr std::size_t kSumBytes = sizeof(std::uint64_t);
constexpr std::size_t kAgentsBytes = kSlotBytes - kSumBytes;  // the keeper writes the rest

off_t offset_of_slot(GuardTable::Slot slot) { return static_cast<off_t>(slot * kSlotBytes); }

std::string lines_of_guard(const GuardedInstance& guard) {
  std::string text;
  for (const std::string& line :
       {std::to_string(guard.instance), std::to_string(guard.until.time_since_epoch().count()),
        guard.driver, std::to_string(guard.leader.pid), std::to_string(guard.leader.start_time),
        guard.group, guard.agent, guard.cluster, guard.node, guard.address.ip,
        guard.address.interface}) {
    text.append(line).append("\n");
  }
  text.append(guard.promoting ? "1\n" : "0\n").append(guard.hook_group).append("\n");
  text.append(std::to_string(guard.pause.count())).append(guard.paused ? "\n1\n" : "\n0\n");
  text.append(std::to_string(guard.token))
      .append("\n")
      .append(guard.address_hook_group)
      .append("\n");
  for (const FloatingAddress& address : guard.more_addresses)
    text.append(address.ip).append("\n").append(address.interface).append("\n");
  return text;
}

GuardedInstance guard_of_lines(std::string_view text) {
  const auto line = [&text] {
    const std::string_view first = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(first.size() + 1, text.size()));
    return std::string(first);
  };
  const auto number = [&line](auto value) {
    const std::string digits = line();
    std::from_chars(digits.data(), digits.data() + digits.size(), value);
    return value;
  };
  GuardedInstance guard;
  guard.instance = number(InstanceId{0});
  guard.until = Instant(Duration(number(Duration::rep{0})));
  guard.driver = line();
  guard.leader.pid = number(std::int64_t{0});
  guard.leader.start_time = number(std::uint64_t{0});
  for (std::string* const next : {&guard.group, &guard.agent, &guard.cluster, &guard.node,
                                  &guard.address.ip, &guard.address.interface}) {
    *next = line();
  }
  guard.promoting = number(0) != 0;
  guard.hook_group = line();
  guard.pause = Duration(number(Duration::rep{0}));
  guard.paused = number(0) != 0;
  guard.token = number(std::uint64_t{0});
  guard.address_hook_group = line();
  // An empty line ends the addresses, so that a later version can append more fields.
  for (std::string ip = line(); !ip.empty(); ip = line())
    guard.more_addresses.push_back({ip, line()});
  return guard;
}

}  // namespace

GuardTable::Contents GuardTable::read() const {
  Contents all;
  for (Slot slot = 0;; ++slot) {
    std::array<char, kSlotBytes> bytes{};
    const ssize_t got = ::pread(file_.get(), bytes.data(), bytes.size(), offset_of_slot(slot));
    if (got <= 0) {
      all.whole = all.whole && got == 0;
      return all;
    }
    std::uint64_t sum = 0;
    std::uint64_t noted = 0;
    std::memcpy(&sum, bytes.data(), kSumBytes);
    std::memcpy(&noted, bytes.data() + kAgentsBytes, kSumBytes);
    std::string_view text(bytes.data() + kSumBytes, kAgentsBytes - kSumBytes);
    text = text.substr(0, text.find('\0'));
    if (slot == 0) all.armed = noted != 0;
    if (text.empty()) continue;
    if (sum != fnv1a64(text)) {
      all.whole = false;
    } else if (slot == 0) {
      all.watchdog = text;
    } else {
      all.entries[slot] = {guard_of_lines(text), sum, noted == sum};
    }
  }
}

bool GuardTable::write_text(Slot slot, const std::string& text) const {
  if (text.size() > kAgentsBytes - kSumBytes) {
    errno = ENAMETOOLONG;
    return false;
  }
  std::array<char, kAgentsBytes> bytes{};
  const std::uint64_t sum = fnv1a64(text);
  std::memcpy(bytes.data(), &sum, kSumBytes);
  text.copy(bytes.data() + kSumBytes, text.size());
  return ::pwrite(file_.get(), bytes.data(), bytes.size(), offset_of_slot(slot)) ==
         static_cast<ssize_t>(bytes.size());
}

bool GuardTable::write(Slot slot, const GuardedInstance& guard) const {
  return write_text(slot, lines_of_guard(guard));
}

bool GuardTable::write_watchdog(const std::string& path) const { return write_text(0, path); }

void GuardTable::clear(Slot slot) const { (void)write_text(slot, ""); }

void GuardTable::note_ended(Slot slot, std::uint64_t sum) const {
  const off_t at = offset_of_slot(slot) + static_cast<off_t>(kAgentsBytes);
  // If the write fails, the guard is enforced again.
  if (::pwrite(file_.get(), &sum, kSumBytes, at) < 0) return;
}

std::string guarded_text(const GuardedInstance& guard) {
  if (guard.instance == 0) return "the coordinator's address";
  return (guard.driver.empty() ? "the address of instance " : "instance ") +
         std::to_string(guard.instance);
}

}  // namespace muster::workloads
