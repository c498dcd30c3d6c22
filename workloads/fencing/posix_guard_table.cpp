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
constexpr std::size_t kAgentsBytes = kSlotBytes - kSumBytes;  // the rest is the keeper's

off_t offset_of_slot(GuardTable::Slot slot) { return static_cast<off_t>(slot * kSlotBytes); }

std::string lines_of_guard(const GuardedCopy& copy) {
  std::string text;
  for (const std::string& line :
       {std::to_string(copy.instance), std::to_string(copy.until.time_since_epoch().count()),
        copy.driver, std::to_string(copy.leader.pid), std::to_string(copy.leader.start_time),
        copy.group, copy.agent, copy.cluster, copy.node, copy.address.ip, copy.address.interface}) {
    text.append(line).append("\n");
  }
  text.append(copy.promoting ? "1\n" : "0\n").append(copy.hook_group).append("\n");
  text.append(std::to_string(copy.pause.count())).append(copy.paused ? "\n1\n" : "\n0\n");
  text.append(std::to_string(copy.token)).append("\n").append(copy.address_hook_group).append("\n");
  for (const FloatingAddress& address : copy.more_addresses)
    text.append(address.ip).append("\n").append(address.interface).append("\n");
  return text;
}

GuardedCopy guard_of_lines(std::string_view text) {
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
  GuardedCopy copy;
  copy.instance = number(InstanceId{0});
  copy.until = Instant(Duration(number(Duration::rep{0})));
  copy.driver = line();
  copy.leader.pid = number(std::int64_t{0});
  copy.leader.start_time = number(std::uint64_t{0});
  for (std::string* const next : {&copy.group, &copy.agent, &copy.cluster, &copy.node,
                                  &copy.address.ip, &copy.address.interface}) {
    *next = line();
  }
  copy.promoting = number(0) != 0;
  copy.hook_group = line();
  copy.pause = Duration(number(Duration::rep{0}));
  copy.paused = number(0) != 0;
  copy.token = number(std::uint64_t{0});
  copy.address_hook_group = line();
  // An empty line ends them, should a later version add more.
  for (std::string ip = line(); !ip.empty(); ip = line())
    copy.more_addresses.push_back({ip, line()});
  return copy;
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

bool GuardTable::write(Slot slot, const GuardedCopy& copy) const {
  return write_text(slot, lines_of_guard(copy));
}

bool GuardTable::write_watchdog(const std::string& path) const { return write_text(0, path); }

void GuardTable::clear(Slot slot) const { (void)write_text(slot, ""); }

void GuardTable::note_ended(Slot slot, std::uint64_t sum) const {
  const off_t at = offset_of_slot(slot) + static_cast<off_t>(kAgentsBytes);
  if (::pwrite(file_.get(), &sum, kSumBytes, at) < 0) return;  // it is seen to once more
}

std::string guarded_text(const GuardedCopy& copy) {
  if (copy.instance == 0) return "the coordinator's address";
  return (copy.driver.empty() ? "the address of instance " : "instance ") +
         std::to_string(copy.instance);
}

}  // namespace muster::workloads
