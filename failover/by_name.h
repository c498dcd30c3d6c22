// How is one of ten thousand names found without comparing it with a dozen others?
//
// Core. A hash table that cannot be gone through, so that no order but that of the names decides
// anything. Values stay where they are.
#pragma once

#include <cstddef>
#include <forward_list>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"

namespace muster::failover {

template <class Value>
class ByName {
 public:
  // Null: there is none.
  [[nodiscard]] const Value* find(std::string_view name) const {
    const std::size_t hash = hash_of(name);
    for (const Entry& entry : buckets_[hash % buckets_.size()]) {
      if (entry.hash == hash && entry.name == name) return &entry.value;
    }
    return nullptr;
  }
  [[nodiscard]] const Value& at(std::string_view name) const {
    const Value* value = find(name);
    CHECK(value != nullptr);
    return *value;
  }
  Value& operator[](std::string_view name) {
    const std::size_t hash = hash_of(name);
    for (Entry& entry : bucket(hash)) {
      if (entry.hash == hash && entry.name == name) return entry.value;
    }
    if (2 * ++size_ > buckets_.size()) grow();
    return bucket(hash).emplace_front(Entry{hash, std::string(name)}).value;
  }
  void erase(std::string_view name) {
    size_ -= bucket(hash_of(name)).remove_if([&](const Entry& one) { return one.name == name; });
  }

 private:
  struct Entry {
    std::size_t hash = 0;
    std::string name;
    Value value{};
  };
  using Bucket = std::forward_list<Entry>;

  static std::size_t hash_of(std::string_view name) { return std::hash<std::string_view>()(name); }
  Bucket& bucket(std::size_t hash) { return buckets_[hash % buckets_.size()]; }
  void grow() {
    for (Bucket& old : std::exchange(buckets_, std::vector<Bucket>(4 * buckets_.size()))) {
      while (!old.empty()) {
        Bucket& next = bucket(old.front().hash);
        next.splice_after(next.before_begin(), old, old.before_begin());
      }
    }
  }

  std::vector<Bucket> buckets_ = std::vector<Bucket>(16);
  std::size_t size_ = 0;
};

}  // namespace muster::failover
