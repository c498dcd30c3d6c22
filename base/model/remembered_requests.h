// Which requests of clients were done lately, and what was their result?
//
// Core. A client that never heard the answer asks again with the same id and gets the first answer.
// Bounded, the oldest is forgotten first; copies share everything, as those of a base/cow_list.h.
// All but the newest are packed into pages, where each takes about 40 bytes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/copy_on_write.h"
#include "base/cow_list.h"
#include "base/error.h"
#include "base/ids.h"
#include "base/time.h"

namespace muster {

struct RequestRecord {
  std::string id;
  // 0: written by version 1 of the log, which remembered only that it was done.
  std::uint64_t index = 0;
  std::string text{};       // of its success
  std::uint64_t token = 0;  // fencing token that it was given; 0: none
  std::optional<Error> error{};
  std::uint64_t asked = 0;    // digest of what it was and whose; 0: not known
  std::uint64_t done_ms = 0;  // by the RequestClock; 0: before version 4
  bool operator==(const RequestRecord&) const = default;
};

// Counts the time between requests by what their commands say it was, but never backwards and never
// more than a second at once: a coordinator whose clock is ahead makes nothing old.
struct RequestClock {
  std::uint64_t ms = 0;
  WallTime last{};  // of the last request
  bool operator==(const RequestClock&) const = default;
  void advance(WallTime at) {
    constexpr std::chrono::milliseconds kMost{1000};
    const auto passed = std::clamp(at - last, std::chrono::milliseconds(0), kMost);
    ms += static_cast<std::uint64_t>(passed.count());
    last = at;
  }
};

class RememberedRequests {
 public:
  [[nodiscard]] std::size_t size() const { return static_cast<std::size_t>(next() - first_); }
  [[nodiscard]] RequestRecord at(std::size_t rank) const;  // 0: the oldest. Pre: rank < size()
  [[nodiscard]] std::optional<RequestRecord> find(std::string_view id) const;
  void for_each(const std::function<void(const RequestRecord&)>& visit) const;  // oldest first
  [[nodiscard]] bool contains(std::string_view id) const { return find(id).has_value(); }

  // Pre: !contains(record.id). Forgets the oldest until at most `most` are left.
  void remember(RequestRecord record, std::size_t most);
  // Likewise, but of more than `most` only those that were done `kept_ms` ago, or are beyond
  // `in_burst`.
  void remember(RequestRecord record, WallTime when, std::size_t most, std::uint64_t kept_ms,
                std::size_t in_burst);

  [[nodiscard]] const RequestClock& clock() const { return clock_; }
  void set_clock(const RequestClock& clock) { clock_ = clock; }  // as it was stored

  bool operator==(const RememberedRequests& other) const;

 private:
  struct Node;

  [[nodiscard]] std::uint64_t next() const { return unpacked_.next(); }
  [[nodiscard]] std::uint64_t oldest_done_ms();  // Pre: size() > 0
  void append(RequestRecord record);
  void add_to_index(std::string_view id);
  void forget_oldest();

  CowList<std::shared_ptr<const std::string>> pages_;
  CowList<RequestRecord> unpacked_;  // those behind the last page
  std::uint64_t first_ = 0;          // the position of the oldest, counted from the first of all
  SharedOptional<std::vector<std::uint64_t>> first_page_times_;  // a cache of its done_ms
  RequestClock clock_;
  std::shared_ptr<Node> index_;  // null: nothing was ever remembered
};

}  // namespace muster
