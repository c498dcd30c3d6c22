// How does a map of a million keys stay cheap to copy while it changes?
//
// Core. An ordered map whose copies share their nodes (base/cow_tree.h). A copy costs one pointer;
// a change costs O(log n) and never moves what other copies see, so one thread may change its map
// while others read their own copies of it.
#pragma once

#include <cstddef>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "base/copy_on_write.h"
#include "base/cow_tree.h"
#include "base/error.h"

namespace muster {

// Key is std::string, which a std::string_view finds as well, or std::uint64_t. Iterators end with
// the next change of their map. A value stays where it is for as long as some copy has it
// unchanged.
template <class Key, class Value>
class CowMap {
  using Tree = CowTree<Key>;
  using KeyView = typename Tree::KeyView;

 public:
  using key_type = Key;
  using mapped_type = Value;
  using value_type = std::pair<const Key, Value>;

  class const_iterator {
   public:
    using iterator_category = std::bidirectional_iterator_tag;
    using value_type = CowMap::value_type;
    using difference_type = std::ptrdiff_t;
    using pointer = const value_type*;
    using reference = const value_type&;

    const_iterator() = default;
    reference operator*() const { return *pair_of(position_.key()); }
    pointer operator->() const { return pair_of(position_.key()); }
    const_iterator& operator++() {
      position_ = tree_->next(position_);
      return *this;
    }
    const_iterator operator++(int) {
      const_iterator before = *this;
      ++*this;
      return before;
    }
    const_iterator& operator--() {  // of end() too
      position_ = tree_->previous(position_);
      return *this;
    }
    const_iterator operator--(int) {
      const_iterator before = *this;
      --*this;
      return before;
    }
    bool operator==(const const_iterator& other) const { return position_ == other.position_; }

   private:
    friend class CowMap;
    const_iterator(const Tree* tree, typename Tree::Position position)
        : tree_(tree), position_(position) {}
    const Tree* tree_ = nullptr;
    typename Tree::Position position_;
  };
  using iterator = const_iterator;
  using const_reverse_iterator = std::reverse_iterator<const_iterator>;

  [[nodiscard]] std::size_t size() const { return tree_.size(); }
  [[nodiscard]] bool empty() const { return size() == 0; }
  [[nodiscard]] const_iterator begin() const { return {&tree_, tree_.first()}; }
  [[nodiscard]] const_iterator end() const { return {&tree_, {}}; }
  [[nodiscard]] auto rbegin() const { return const_reverse_iterator(end()); }
  [[nodiscard]] auto rend() const { return const_reverse_iterator(begin()); }

  [[nodiscard]] const_iterator find(KeyView key) const { return {&tree_, tree_.find(key)}; }
  [[nodiscard]] bool contains(KeyView key) const { return tree_.find(key).leaf != nullptr; }
  [[nodiscard]] const Value& at(KeyView key) const {  // Pre: contains(key)
    const const_iterator found = find(key);
    CHECK(found != end());
    return found->second;
  }
  // The first whose key is not less.
  [[nodiscard]] const_iterator lower_bound(KeyView key) const {
    return {&tree_, tree_.lower_bound(key)};
  }

  // Puts `value` in the place of the one that there is. True: the key is new.
  bool put(Key key, Value value) { return tree_.put(make_entry(std::move(key), std::move(value))); }
  // The same; the entry may be changed as after edit().
  value_type& put_and_edit(Key key, Value value) {
    typename Tree::Entry entry = make_entry(std::move(key), std::move(value));
    value_type& made = *pair_of(entry.get());
    tree_.put(std::move(entry));
    return made;
  }
  // The value, to be changed before the map is copied again; null: there is none.
  [[nodiscard]] Value* edit(KeyView key) {
    typename Tree::Entry* const entry = tree_.edit(key);
    if (entry == nullptr) return nullptr;
    if (is_shared(*entry)) *entry = make_entry(std::as_const(*pair_of(entry->get())));
    return &pair_of(entry->get())->second;
  }
  Value& operator[](const Key& key) {  // likewise; one that is missing is made
    Value* const found = edit(key);
    return found != nullptr ? *found : put_and_edit(key, Value{}).second;
  }
  // Lets `change` have the values of which `concerns` says true. The others stay shared.
  template <class Concerns, class Change>
  void edit_if(const Concerns& concerns, const Change& change) {
    std::vector<Key> keys;
    for (const auto& [key, value] : *this) {
      if (concerns(value)) keys.push_back(key);
    }
    for (const Key& key : keys) change(*edit(key));
  }
  bool erase(KeyView key) { return tree_.erase(key); }  // true: it was there
  void clear() { tree_.clear(); }

  // True: nothing changed since one was copied from the other. Costs one comparison.
  [[nodiscard]] bool shares_all_with(const CowMap& other) const {
    return tree_.shares_all_with(other.tree_);
  }

  // Calls visit(was, is) in the order of the keys, with the entries that are not the very same in
  // `before` and here; null: it has none. They may be equal. A subtree that both share costs one
  // comparison.
  template <class Visit>
  void changes_since(const CowMap& before, const Visit& visit) const {
    if (shares_all_with(before)) return;
    typename Tree::Difference difference(before.tree_, tree_);
    while (true) {
      const auto change = difference.next();
      const value_type* const was = pair_of(change.was);
      const value_type* const is = pair_of(change.is);
      if (was == nullptr && is == nullptr) return;
      visit(was, is);
    }
  }

  bool operator==(const CowMap& other) const {
    if (size() != other.size()) return false;
    bool same = true;
    changes_since(other, [&](const value_type* was, const value_type* is) {
      same = same && was != nullptr && is != nullptr && *was == *is;
    });
    return same;
  }

 private:
  // An entry of the tree owns a pair and points to its key, which has the pair's address.
  template <class... Arguments>
  static typename Tree::Entry make_entry(Arguments&&... arguments) {
    auto pair = std::make_shared<value_type>(std::forward<Arguments>(arguments)...);
    const Key* const key = &pair->first;
    CHECK(pair_of(key) == pair.get());
    return {std::move(pair), key};
  }
  static value_type* pair_of(const Key* key) {
    return static_cast<value_type*>(static_cast<void*>(const_cast<Key*>(key)));
  }

  Tree tree_;
};

}  // namespace muster
