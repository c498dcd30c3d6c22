// A short list whose items are packed into one allocation.
//
// Pure. For histories that are kept for a long time and rarely read. Every read unpacks the item
// into a new object, and finding an item by its index takes linear time.
//
// T needs `void pack(const T&, Packer&)` and `void unpack(Unpacker&, T&)`. Equal values must give
// equal bytes.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/packing.h"

namespace muster {

template <class T>
class PackedList {
 public:
  using value_type = T;

  class const_iterator {
   public:
    using iterator_category = std::input_iterator_tag;
    using value_type = T;
    using difference_type = std::ptrdiff_t;
    using pointer = void;
    using reference = T;

    const_iterator() = default;
    T operator*() const {
      Unpacker item(Unpacker(rest_).text());
      T value;
      unpack(item, value);
      return value;
    }
    const_iterator& operator++() {
      Unpacker items(rest_);
      items.text();
      rest_ = items.rest();
      return *this;
    }
    const_iterator operator++(int) {
      const const_iterator before = *this;
      ++*this;
      return before;
    }
    bool operator==(const const_iterator& other) const {
      return rest_.size() == other.rest_.size();
    }

   private:
    friend class PackedList;
    explicit const_iterator(std::string_view rest) : rest_(rest) {}
    std::string_view rest_;
  };

  PackedList() = default;
  PackedList(std::initializer_list<T> items) {
    for (const T& item : items) push_back(item);
  }

  [[nodiscard]] std::size_t size() const { return bytes_.empty() ? 0 : size_; }
  [[nodiscard]] bool empty() const { return bytes_.empty(); }
  [[nodiscard]] const_iterator begin() const { return const_iterator(bytes_); }
  [[nodiscard]] const_iterator end() const { return {}; }
  [[nodiscard]] T at(std::size_t index) const { return *seek(index); }  // Pre: index < size()
  [[nodiscard]] T back() const { return at(size() - 1); }               // Pre: not empty
  template <class Test>
  [[nodiscard]] std::optional<T> find_last(const Test& test) const {
    for (std::size_t left = size(); left > 0; --left) {
      if (T item = at(left - 1); test(item)) return item;
    }
    return std::nullopt;
  }

  void push_back(const T& value) {
    Packer item;
    pack(value, item);
    Packer framed;
    framed.text(item.bytes());
    size_ = size() + 1;
    const std::size_t needed = bytes_.size() + framed.bytes().size();
    if (needed > bytes_.capacity()) {  // std::string would double the capacity
      std::string larger;
      larger.reserve(needed + bytes_.size() / 8);
      larger += bytes_;
      bytes_.swap(larger);
    }
    bytes_ += framed.bytes();
  }
  void erase(std::size_t index) {  // Pre: index < size()
    const_iterator item = seek(index);
    const std::size_t from = offset_of(item);
    bytes_.erase(from, offset_of(++item) - from);
    --size_;
  }

  bool operator==(const PackedList& other) const { return bytes_ == other.bytes_; }

 private:
  [[nodiscard]] const_iterator seek(std::size_t index) const {
    CHECK(index < size());
    return std::next(begin(), static_cast<std::ptrdiff_t>(index));
  }
  [[nodiscard]] std::size_t offset_of(const const_iterator& item) const {
    return bytes_.size() - item.rest_.size();
  }

  std::string bytes_;     // each item, preceded by its length
  std::size_t size_ = 0;  // valid only if bytes_ is not empty, because a move does not reset it
};

}  // namespace muster
