// A compact string map for the labels or annotations of an alert.
//
// Core. The entries are sorted by name and stored in one memory block, which copying shares. A
// master holds tens of thousands of these maps, and std::map would need three times the memory. A
// lookup is linear and a change allocates a new block, so the class suits a few dozen entries. A
// view into the block stays valid as long as some AlertTexts holds the block unchanged.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <initializer_list>
#include <iterator>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace muster {

class AlertTexts {
 public:
  using value_type = std::pair<std::string_view, std::string_view>;  // name, value

  class const_iterator {
   public:
    // The current entry is stored inside the iterator.
    using iterator_category = std::input_iterator_tag;
    using value_type = AlertTexts::value_type;
    using difference_type = std::ptrdiff_t;
    using pointer = const value_type*;
    using reference = value_type;

    const_iterator() = default;
    reference operator*() const { return entry_; }
    pointer operator->() const { return &entry_; }
    const_iterator& operator++() {
      return *this = {entry_.second.data() + entry_.second.size(), left_ - 1};
    }
    const_iterator operator++(int) { return std::exchange(*this, std::next(*this)); }
    bool operator==(const const_iterator& other) const { return left_ == other.left_; }

   private:
    friend class AlertTexts;
    const_iterator(const char* at, std::uint32_t left) : left_(left) {
      if (left == 0) return;
      const Lengths of = lengths_at(at);
      entry_ = {{at + sizeof of, of.first}, {at + sizeof of + of.first, of.second}};
    }
    value_type entry_;
    std::uint32_t left_ = 0;  // remaining entries, including the current one
  };
  using iterator = const_iterator;

  AlertTexts() = default;
  // Sorts `entries`. If a name occurs several times, the first entry wins. Pre: the entries total
  // less than 4 GiB.
  explicit AlertTexts(std::span<value_type> entries);
  AlertTexts(std::initializer_list<value_type> entries);
  [[nodiscard]] static AlertTexts of(const std::map<std::string, std::string>& map);
  [[nodiscard]] std::map<std::string, std::string> to_map() const;

  [[nodiscard]] std::size_t size() const { return head().first; }
  // The size of the block: the texts, 8 bytes for each entry, and 8 for the header. 0 if empty.
  [[nodiscard]] std::size_t bytes() const { return head().second; }
  [[nodiscard]] bool empty() const { return !bytes_; }
  [[nodiscard]] const_iterator begin() const {
    return bytes_ ? const_iterator(bytes_.get() + sizeof(Lengths), head().first) : end();
  }
  [[nodiscard]] const_iterator end() const { return {}; }
  [[nodiscard]] const_iterator find(std::string_view name) const;
  [[nodiscard]] bool contains(std::string_view name) const { return find(name) != end(); }
  [[nodiscard]] std::string_view at(std::string_view name) const;  // Pre: contains(name)

  void set(std::string_view name, std::string_view value);
  void erase(std::string_view name) {
    erase_if([&](const value_type& entry) { return entry.first == name; });
  }
  template <class Predicate>
  void erase_if(const Predicate& matches) {
    auto first = begin();
    while (first != end() && !matches(*first)) ++first;
    if (first == end()) return;
    std::vector<value_type> rest(begin(), end());
    std::erase_if(rest, matches);
    *this = AlertTexts(rest);
  }
  void clear() { bytes_.reset(); }

  friend bool operator==(const AlertTexts& a, const AlertTexts& b) {
    return a.bytes_ == b.bytes_ || a.all() == b.all();
  }
  // For nlohmann::json, which would otherwise produce a list of pairs.
  template <class Json>
  friend void to_json(Json& object, const AlertTexts& texts) {
    object = texts.to_map();
  }

 private:
  // At the start of the block: the number of entries, and the total size including all Lengths.
  // Before each entry: the lengths of its name and its value.
  struct Lengths {
    std::uint32_t first = 0;
    std::uint32_t second = 0;
  };
  static Lengths lengths_at(const char* at) {
    Lengths lengths;
    std::memcpy(&lengths, at, sizeof lengths);
    return lengths;
  }
  [[nodiscard]] Lengths head() const { return bytes_ ? lengths_at(bytes_.get()) : Lengths{}; }
  [[nodiscard]] std::string_view all() const { return {bytes_.get(), head().second}; }

  std::shared_ptr<const char[]> bytes_;  // NOLINT(*-avoid-c-arrays); null: empty
};

}  // namespace muster
