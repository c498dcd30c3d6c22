// How is one of ten thousand names found without comparing it with a dozen others?
//
// Core. A hash table that cannot be gone through, so that no order but that of the names decides
// anything. Nothing is taken out of it, and values stay where they are.
#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/ids.h"

namespace muster::failover {

template <class Value>
class ByName {
 public:
  explicit ByName(std::size_t expected) : buckets_(2 * expected + 1) {}  // more are only slower
  ByName(const ByName&) = delete;
  ByName& operator=(const ByName&) = delete;

  [[nodiscard]] std::size_t size() const { return entries_.size(); }
  // Null: there is none.
  [[nodiscard]] const Value* find(std::string_view name) const { return in(bucket(name), name); }
  [[nodiscard]] Value* find(std::string_view name) { return in(bucket(name), name); }
  [[nodiscard]] const Value& at(std::string_view name) const {
    const Value* value = find(name);
    CHECK(value != nullptr);
    return *value;
  }
  Value& operator[](std::string_view name) {
    const std::size_t which = bucket(name);
    if (Value* value = in(which, name)) return *value;
    buckets_[which] = &entries_.emplace_back(Entry{std::string(name), buckets_[which]});
    return buckets_[which]->value;
  }

 private:
  struct Entry {
    std::string name;
    Entry* next = nullptr;
    Value value{};
  };

  [[nodiscard]] std::size_t bucket(std::string_view name) const {
    return static_cast<std::size_t>(fnv1a64(name) % buckets_.size());
  }
  [[nodiscard]] Value* in(std::size_t which, std::string_view name) const {
    for (Entry* entry = buckets_[which]; entry != nullptr; entry = entry->next) {
      if (entry->name == name) return &entry->value;
    }
    return nullptr;
  }

  std::vector<Entry*> buckets_;
  std::deque<Entry> entries_;
};

}  // namespace muster::failover
