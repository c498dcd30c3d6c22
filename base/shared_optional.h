// An optional for large values that are rarely present. It costs one pointer, and copying it shares
// the value.
//
// Pure. It compares by value.
#pragma once

#include <memory>
#include <utility>

namespace muster {

template <class T>
class SharedOptional {
 public:
  using value_type = T;

  SharedOptional() = default;
  // NOLINTNEXTLINE(*-explicit-*): as std::optional
  SharedOptional(T value) : value_(std::make_shared<const T>(std::move(value))) {}

  [[nodiscard]] bool has_value() const { return value_ != nullptr; }
  explicit operator bool() const { return has_value(); }
  const T& operator*() const { return *value_; }
  const T* operator->() const { return value_.get(); }
  void reset() { value_.reset(); }

  // Creates a default value. The caller may change the value until this object is copied.
  T& emplace() {
    const auto made = std::make_shared<T>();
    value_ = made;
    return *made;
  }

  bool operator==(const SharedOptional& other) const {
    return value_ == other.value_ || (value_ && other.value_ && *value_ == *other.value_);
  }

 private:
  std::shared_ptr<const T> value_;
};

}  // namespace muster
