// How is one of ten thousand names found without comparing it with a dozen others?
//
// Core. A hash table that cannot be gone through, so that no order but that of the names decides
// anything. Values stay where they are.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/error.h"

namespace muster::failover {

template <class Value>
class ByName {
 public:
  // Null: there is none.
  [[nodiscard]] const Value* find(std::string_view name) const {
    const auto found = values_.find(name);
    return found == values_.end() ? nullptr : &found->second;
  }
  [[nodiscard]] const Value& at(std::string_view name) const {
    const Value* value = find(name);
    CHECK(value != nullptr);
    return *value;
  }
  Value& operator[](const std::string& name) { return values_[name]; }
  void erase(const std::string& name) { values_.erase(name); }

 private:
  struct Hash : std::hash<std::string_view> {
    using is_transparent = void;
  };
  std::unordered_map<std::string, Value, Hash, std::equal_to<>> values_;
};

}  // namespace muster::failover
