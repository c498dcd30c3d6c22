// An optional value that is stored on the heap, so it costs only one pointer while it is empty.
//
// Pure. Use it for large members that most objects lack. It is copied, changed and compared like a
// std::optional. It is never shared, so a reference to the value stays valid when the optional is
// copied. For a value that never changes, SharedOptional (base/copy_on_write.h) is cheaper.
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
  // Assigns in place if both sides have a value, so that references to the value stay valid.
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
  // Pre, for the next five functions: has_value().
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
