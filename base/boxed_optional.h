// An optional value on the heap: it costs one pointer while it is empty.
//
// Pure. For large members that most objects lack. It is copied, changed and compared like a
// std::optional. A value that never changes is cheaper in a base/shared_optional.h.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "base/error.h"

namespace muster {

template <class T>
class BoxedOptional {
 public:
  using value_type = T;

  BoxedOptional() = default;
  BoxedOptional(std::nullopt_t /*none*/) {}  // NOLINT(*-explicit-*): as std::optional
  // NOLINTNEXTLINE(*-explicit-*): likewise
  BoxedOptional(T value) : value_(std::make_unique<T>(std::move(value))) {}
  BoxedOptional(const BoxedOptional& other)
      : value_(other ? std::make_unique<T>(*other) : nullptr) {}
  BoxedOptional(BoxedOptional&&) noexcept = default;
  BoxedOptional& operator=(const BoxedOptional& other) {
    if (this != &other) *this = BoxedOptional(other);
    return *this;
  }
  // In place where both have a value, so that references to it stay valid.
  BoxedOptional& operator=(BoxedOptional&& other) noexcept {
    if (value_ && other.value_) {
      *value_ = std::move(*other.value_);
    } else {
      value_ = std::move(other.value_);
    }
    return *this;
  }
  ~BoxedOptional() = default;

  [[nodiscard]] bool has_value() const { return value_ != nullptr; }
  explicit operator bool() const { return has_value(); }
  // These five: Pre: has_value().
  [[nodiscard]] const T& value() const {
    CHECK(has_value());
    return *value_;
  }
  const T& operator*() const { return value(); }
  const T* operator->() const { return &value(); }
  T& operator*() {
    CHECK(has_value());
    return *value_;
  }
  T* operator->() { return &**this; }
  [[nodiscard]] T value_or(T other) const { return value_ ? *value_ : std::move(other); }

  T& emplace() { return *(*this = T{}); }
  void reset() { value_.reset(); }

  bool operator==(const BoxedOptional& other) const {
    return value_ && other.value_ ? *value_ == *other.value_ : value_ == other.value_;
  }

 private:
  std::unique_ptr<T> value_;
};

}  // namespace muster
