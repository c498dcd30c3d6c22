// A hash table keyed by name, which finds one of ten thousand names with few string comparisons.
//
// Core. The table cannot be iterated, so that no decision depends on the order of hashes. Values
// have stable addresses.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"

namespace muster::failover {

template <class Value>
class ByName {
 public:
  // Returns null if the name is not in the table.
  [[nodiscard]] const Value* find(std::string_view name) const {
    const Slot& slot = slots_[slot_index(name, hash_of(name))];
    return slot.entry ? &slot.entry->value : nullptr;
  }
  [[nodiscard]] const Value& at(std::string_view name) const {
    const Value* value = find(name);
    CHECK(value != nullptr);
    return *value;
  }
  Value& operator[](std::string_view name) {
    if (2 * size_ >= slots_.size()) grow();
    const std::size_t hash = hash_of(name);
    Slot& slot = slots_[slot_index(name, hash)];
    if (!slot.entry) {
      slot = {hash, std::make_unique<Entry>(Entry{std::string(name)})};
      ++size_;
    }
    return slot.entry->value;
  }
  void erase(std::string_view name) {
    std::size_t at = slot_index(name, hash_of(name));
    if (!slots_[at].entry) return;
    slots_[at] = {};
    --size_;
    for (at = wrapped(at + 1); slots_[at].entry; at = wrapped(at + 1)) {
      insert_slot(
          std::exchange(slots_[at], {}));  // This entry may have been displaced by the erased one.
    }
  }

 private:
  struct Entry {
    std::string name;
    Value value{};
  };
  // A slot stores the hash, so that neither a search nor growing reads the entries of other names.
  struct Slot {
    std::size_t hash = 0;
    std::unique_ptr<Entry> entry;  // null if the slot is free
  };

  static std::size_t hash_of(std::string_view name) { return std::hash<std::string_view>()(name); }
  [[nodiscard]] std::size_t wrapped(std::size_t at) const { return at & (slots_.size() - 1); }
  // Returns the slot of `name`, or the free slot that it would get: linear probing (Knuth, 6.4, L).
  [[nodiscard]] std::size_t slot_index(std::string_view name, std::size_t hash) const {
    std::size_t at = wrapped(hash);
    while (slots_[at].entry && (slots_[at].hash != hash || slots_[at].entry->name != name)) {
      at = wrapped(at + 1);
    }
    return at;
  }
  void insert_slot(Slot slot) {
    std::size_t at = wrapped(slot.hash);
    while (slots_[at].entry) at = wrapped(at + 1);
    slots_[at] = std::move(slot);
  }
  void grow() {
    for (Slot& old : std::exchange(slots_, std::vector<Slot>(2 * slots_.size()))) {
      if (old.entry) insert_slot(std::move(old));
    }
  }

  // The size is a power of 2, and at least half of the slots are free.
  std::vector<Slot> slots_ = std::vector<Slot>(16);
  std::size_t size_ = 0;
};

}  // namespace muster::failover
