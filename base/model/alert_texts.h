// What are an alert's labels, or its annotations, kept in?
//
// Core. A map of texts, sorted by name, in one piece of memory that its copies share: a master has
// tens of thousands, and a std::map would take three times the room. Looking something up reads the
// names one after the other, and a change makes a new piece: it is for a few dozen. A view into it
// holds for as long as a copy has it unchanged.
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
    using iterator_category = std::input_iterator_tag;  // what it points to lies in itself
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
    std::uint32_t left_ = 0;  // entries, with this one
  };
  using iterator = const_iterator;

  AlertTexts() = default;
  // Sorts `entries`. Of those with one name the first counts. Pre: less than 4 GiB together.
  explicit AlertTexts(std::span<value_type> entries);
  AlertTexts(std::initializer_list<value_type> entries);
  [[nodiscard]] static AlertTexts of(const std::map<std::string, std::string>& map);
  [[nodiscard]] std::map<std::string, std::string> to_map() const;

  [[nodiscard]] std::size_t size() const { return head().first; }
  [[nodiscard]] std::size_t bytes() const { return head().second; }  // texts, and 8 for each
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
  void erase_if(const Predicate& ends) {
    auto first = begin();
    while (first != end() && !ends(*first)) ++first;
    if (first == end()) return;
    std::vector<value_type> rest(begin(), end());
    std::erase_if(rest, ends);
    *this = AlertTexts(rest);
  }
  void clear() { bytes_.reset(); }

  friend bool operator==(const AlertTexts& a, const AlertTexts& b) {
    return a.bytes_ == b.bytes_ || a.all() == b.all();
  }
  // For nlohmann::json, which would make a list of pairs of it.
  template <class Json>
  friend void to_json(Json& object, const AlertTexts& texts) {
    object = texts.to_map();
  }

 private:
  // Before all: how many entries, and how many bytes with these. Before each: of name and value.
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
