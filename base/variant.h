// A variant for many alternatives that compiles quickly.
//
// Pure. std::variant nests one union in another for each alternative, so the compiler's work grows
// with the square of their number, and every source repeats it. Variant stores its value in flat
// bytes. Use std::variant for up to about ten alternatives.
//
// get, get_if, holds_alternative and visit work as for std::variant; call them without `std::`.
// Unlike std::variant, Variant converts only from the exact type of an alternative, and always has
// a value. get and visit treat an rvalue as const.
//
// Copying, moving, comparing and destroying can be compiled in a single source:
//
//   using CommandBody = Variant<...>;
//   extern template struct muster::VariantOperations<CommandBody>;  // at the end of the header
//   template struct muster::VariantOperations<CommandBody>;         // in one source
#pragma once

#include <algorithm>
#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <new>
#include <type_traits>
#include <utility>

#include "base/error.h"

namespace muster {

template <class... Ts>
class Variant;

namespace variant_detail {

// Overload resolution over base classes finds a type or an index without recursion.
template <std::size_t i, class T>
struct Alternative {
  using Type = T;
  static constexpr std::uint8_t kIndex = i;
};
template <class Indices, class... Ts>
struct Alternatives;
template <std::size_t... i, class... Ts>
struct Alternatives<std::index_sequence<i...>, Ts...> : Alternative<i, Ts>... {};
template <class T, std::size_t i>
Alternative<i, T> with_type(const Alternative<i, T>*);
template <std::size_t i, class T>
Alternative<i, T> with_index(const Alternative<i, T>*);

template <class T>
T& value_at(void* bytes) {
  return *std::launder(static_cast<T*>(bytes));
}
template <class T>
const T& value_at(const void* bytes) {
  return *std::launder(static_cast<const T*>(bytes));
}
template <class T>
void copy_one(void* to, const void* from) {
  new (to) T(value_at<T>(from));
}
template <class T>
void move_one(void* to, void* from) {
  new (to) T(std::move(value_at<T>(from)));
}
template <class T>
void destroy_one(void* bytes) {
  value_at<T>(bytes).~T();
}
template <class T>
bool equal_one(const void* one, const void* other) {
  return value_at<T>(one) == value_at<T>(other);
}
template <class T, class Visitor, class Bytes>
decltype(auto) visit_one(Visitor& visitor, Bytes* bytes) {
  return visitor(value_at<T>(bytes));
}

}  // namespace variant_detail

// The operations of a Variant that need code for every alternative. `index` selects one.
template <class V>
struct VariantOperations;
template <class... Ts>
struct VariantOperations<Variant<Ts...>> {
  static void copy(std::size_t index, void* to, const void* from);
  static void move(std::size_t index, void* to, void* from) noexcept;
  static void destroy(std::size_t index, void* bytes) noexcept;
  static bool equal(std::size_t index, const void* one, const void* other);
};

template <class... Ts>
class Variant {
  using Table = variant_detail::Alternatives<std::index_sequence_for<Ts...>, Ts...>;
  using Operations = VariantOperations<Variant>;
  template <class T>
  using Of = decltype(variant_detail::with_type<std::remove_cvref_t<T>>(std::declval<Table*>()));

 public:
  static constexpr std::size_t kSize = sizeof...(Ts);
  static_assert(kSize <= 256, "the index is one byte");
  template <std::size_t i>
  using At = typename decltype(variant_detail::with_index<i>(std::declval<Table*>()))::Type;

  Variant() { new (bytes_) At<0>(); }
  template <class T, std::uint8_t i = Of<T>::kIndex>
  // NOLINTNEXTLINE(google-explicit-constructor,bugprone-forwarding-reference-overload)
  Variant(T&& value) : index_(i) {
    new (bytes_) std::remove_cvref_t<T>(std::forward<T>(value));
  }
  Variant(const Variant& other) : index_(other.index_) {
    Operations::copy(index_, bytes_, other.bytes_);
  }
  Variant(Variant&& other) noexcept : index_(other.index_) {
    Operations::move(index_, bytes_, other.bytes_);
  }
  // `other` is passed by value, so it may be constructed from a part of the old value.
  Variant& operator=(Variant other) noexcept {
    Operations::destroy(index_, bytes_);
    index_ = other.index_;
    Operations::move(index_, bytes_, other.bytes_);
    return *this;
  }
  ~Variant() { Operations::destroy(index_, bytes_); }

  [[nodiscard]] std::size_t index() const { return index_; }
  template <class T>
  [[nodiscard]] bool holds() const {
    return index_ == Of<T>::kIndex;
  }
  // Replaces the value with a default-constructed alternative. Aborts if the constructor throws.
  template <std::size_t i>
  At<i>& emplace() noexcept {
    Operations::destroy(index_, bytes_);
    index_ = i;
    return *new (bytes_) At<i>();
  }

  bool operator==(const Variant& other) const requires(std::equality_comparable<Ts>&&...) {
    return index_ == other.index_ && Operations::equal(index_, bytes_, other.bytes_);
  }

  // The storage, for the functions below.
  [[nodiscard]] void* data() { return bytes_; }
  [[nodiscard]] const void* data() const { return bytes_; }

 private:
  alignas(Ts...) std::byte bytes_[std::max({sizeof(Ts)...})];
  std::uint8_t index_ = 0;
};

template <class T, class... Ts>
[[nodiscard]] bool holds_alternative(const Variant<Ts...>& variant) {
  return variant.template holds<T>();
}

// Null if `variant` is null or holds another alternative.
template <class T, class... Ts>
[[nodiscard]] T* get_if(Variant<Ts...>* variant) {
  if (variant == nullptr || !variant->template holds<T>()) return nullptr;
  return &variant_detail::value_at<T>(variant->data());
}
template <class T, class... Ts>
[[nodiscard]] const T* get_if(const Variant<Ts...>* variant) {
  if (variant == nullptr || !variant->template holds<T>()) return nullptr;
  return &variant_detail::value_at<T>(variant->data());
}

// Aborts if `variant` holds another alternative.
template <class T, class... Ts>
[[nodiscard]] T& get(Variant<Ts...>& variant) {
  CHECK(variant.template holds<T>());
  return variant_detail::value_at<T>(variant.data());
}
template <class T, class... Ts>
[[nodiscard]] const T& get(const Variant<Ts...>& variant) {
  CHECK(variant.template holds<T>());
  return variant_detail::value_at<T>(variant.data());
}

// `visitor` must accept every alternative, and return the same type for all of them.
template <class Visitor, class... Ts>
decltype(auto) visit(Visitor&& visitor, Variant<Ts...>& variant) {
  static constexpr std::array kCalls{&variant_detail::visit_one<Ts, Visitor, void>...};
  return kCalls[variant.index()](visitor, variant.data());
}
template <class Visitor, class... Ts>
decltype(auto) visit(Visitor&& visitor, const Variant<Ts...>& variant) {
  static constexpr std::array kCalls{&variant_detail::visit_one<Ts, Visitor, const void>...};
  return kCalls[variant.index()](visitor, variant.data());
}

template <class... Ts>
void VariantOperations<Variant<Ts...>>::copy(std::size_t index, void* to, const void* from) {
  static constexpr std::array kCalls{&variant_detail::copy_one<Ts>...};
  kCalls[index](to, from);
}
template <class... Ts>
void VariantOperations<Variant<Ts...>>::move(std::size_t index, void* to, void* from) noexcept {
  static constexpr std::array kCalls{&variant_detail::move_one<Ts>...};
  kCalls[index](to, from);
}
template <class... Ts>
void VariantOperations<Variant<Ts...>>::destroy(std::size_t index, void* bytes) noexcept {
  static constexpr std::array kCalls{&variant_detail::destroy_one<Ts>...};
  kCalls[index](bytes);
}
template <class... Ts>
bool VariantOperations<Variant<Ts...>>::equal(std::size_t index, const void* one,
                                              const void* other) {
  if constexpr ((std::equality_comparable<Ts> && ...)) {
    static constexpr std::array kCalls{&variant_detail::equal_one<Ts>...};
    return kCalls[index](one, other);
  }
  return false;  // never called: such a Variant has no operator==
}

}  // namespace muster
