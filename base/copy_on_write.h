// Copy-on-write: objects are shared when their owner is copied, and copied before they are changed.
//
// Pure. Other threads may read a shared object. A reference for writing must not be used after its
// owner was copied, because it would change both. A reference for reading that was taken before a
// write may still point to the old object.
#pragma once

#include <memory>
#include <utility>

namespace muster {

// Whether the object has another owner.
//
// The temporary copy makes the count reliable across threads. shared_ptr changes its count with
// acquire and release ordering, so if the count shows no other owner, all former owners have
// finished reading.
template <class Part>
[[nodiscard]] bool is_shared(const std::shared_ptr<Part>& part) {
  return std::shared_ptr<Part>(part).use_count() > 2;
}

// Returns the object for writing. It is first copied if it has another owner, or created if `part`
// is null.
template <class Part>
Part& unshare(std::shared_ptr<Part>& part) {
  if (!part) {
    part = std::make_shared<Part>();
  } else if (is_shared(part)) {
    part = std::make_shared<Part>(*part);
  }
  return *part;
}

// An optional for large values that are rarely present and are replaced as a whole. It costs one
// pointer, and copying it shares the value. It compares by value.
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
