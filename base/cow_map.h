// How does a map of a million keys stay cheap to copy while it changes?
//
// Core. An ordered map whose copies share their nodes: a B+ tree (Comer 1979) in which a node is
// copied only when it is about to change and somebody else still holds it ("path copying", Driscoll
// et al. 1989). A copy costs one pointer; a change costs O(log n) and never moves what other copies
// see, so one thread may change its map while others read their own copies of it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <iterator>
#include <memory>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/copy_on_write.h"
#include "base/error.h"
#include "base/key_head.h"

namespace muster {

// Key is ordered by std::less<>: for texts a std::string_view finds as well. Iterators end with the
// next change of their map. A value stays where it is for as long as some copy has it unchanged.
template <class Key, class Value>
class CowMap {
  struct Node;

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
    reference operator*() const { return *leaf_->entries[at_]; }
    pointer operator->() const { return leaf_->entries[at_].get(); }
    const_iterator& operator++() {
      if (++at_ == leaf_->entries.size()) *this = map_->above(leaf_->entries.back()->first);
      return *this;
    }
    const_iterator operator++(int) {
      const_iterator before = *this;
      ++*this;
      return before;
    }
    const_iterator& operator--() {  // of end() too
      if (leaf_ == nullptr) return *this = map_->last();
      if (at_ == 0) return *this = map_->below(leaf_->entries.front()->first);
      --at_;
      return *this;
    }
    const_iterator operator--(int) {
      const_iterator before = *this;
      --*this;
      return before;
    }
    bool operator==(const const_iterator& other) const {
      return leaf_ == other.leaf_ && at_ == other.at_;
    }

   private:
    friend class CowMap;
    const_iterator(const CowMap* map, const Node* leaf, std::size_t at)
        : map_(map), leaf_(leaf), at_(at) {}
    const CowMap* map_ = nullptr;
    const Node* leaf_ = nullptr;  // null: the end
    std::size_t at_ = 0;
  };
  using iterator = const_iterator;
  using const_reverse_iterator = std::reverse_iterator<const_iterator>;

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] const_iterator begin() const {
    const Node* node = root_.get();
    while (node != nullptr && !node->leaf()) node = node->children.front().get();
    return {this, node, 0};
  }
  [[nodiscard]] const_iterator end() const { return {this, nullptr, 0}; }
  [[nodiscard]] const_reverse_iterator rbegin() const { return const_reverse_iterator(end()); }
  [[nodiscard]] const_reverse_iterator rend() const { return const_reverse_iterator(begin()); }

  template <class K>
  [[nodiscard]] const_iterator find(const K& key) const {
    if (!root_) return end();
    const Node* node = root_.get();
    while (!node->leaf()) node = node->children[child_of(*node, key)].get();
    const std::size_t at = entry_of(*node, key);
    if (!has_at(*node, at, key)) return end();
    return {this, node, at};
  }
  template <class K>
  [[nodiscard]] bool contains(const K& key) const {
    return find(key) != end();
  }
  template <class K>
  [[nodiscard]] const Value& at(const K& key) const {  // Pre: contains(key)
    const const_iterator found = find(key);
    CHECK(found != end());
    return found->second;
  }
  // The first whose key is not less.
  template <class K>
  [[nodiscard]] const_iterator lower_bound(const K& key) const {
    return root_ ? first(*root_, key, true) : end();
  }

  // Puts `value` in the place of the one that there is. True: the key is new.
  bool put(Key key, Value value) {
    const std::uint64_t head = head_for(key);
    return place({std::make_shared<value_type>(std::move(key), std::move(value)), head});
  }
  // The same; the entry may be changed as after edit().
  value_type& put_and_edit(Key key, Value value) {
    const std::uint64_t head = head_for(key);
    auto entry = std::make_shared<value_type>(std::move(key), std::move(value));
    value_type& made = *entry;
    place({std::move(entry), head});
    return made;
  }
  // The value, to be changed before the map is copied again; null: there is none.
  template <class K>
  [[nodiscard]] Value* edit(const K& key) {
    const const_iterator found = find(key);
    if (found == end()) return nullptr;  // and nothing is copied for it
    Node* node = &unshare(root_);
    while (!node->leaf()) node = &unshare(node->children[child_of(*node, key)]);
    return &unshare<value_type>(node->entries[found.at_]).second;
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
  // True: it was there.
  template <class K>
  bool erase(const K& key) {
    if (!contains(key)) return false;  // and nothing is copied for it
    erase_from(unshare(root_), key);
    --size_;
    while (!root_->leaf() && root_->children.size() == 1) {
      Child only = root_->children.front();
      root_ = std::move(only);
    }
    if (size_ == 0) root_.reset();
    return true;
  }
  void clear() {
    root_.reset();
    size_ = 0;
  }

  // True: nothing changed since one was copied from the other. Costs one comparison.
  [[nodiscard]] bool shares_all_with(const CowMap& other) const { return root_ == other.root_; }

  // Calls visit(was, is) in the order of the keys, with the entries that are not the very same in
  // `before` and here; null: it has none. They may be equal. A subtree that both share costs one
  // comparison.
  template <class Visit>
  void changes_since(const CowMap& before, const Visit& visit) const {
    if (root_ == before.root_) return;
    Cursor old(before);
    Cursor now(*this);
    while (old.item() != nullptr || now.item() != nullptr) {
      if (old.item() == now.item()) {
        old.step();
        now.step();
        continue;
      }
      if (const std::size_t height = std::max(old.height(), now.height()); height != 0) {
        if (old.height() == height) old.descend();
        if (now.height() == height) now.descend();
        continue;
      }
      const value_type* was = old.entry();
      const value_type* is = now.entry();
      if (was != nullptr && is != nullptr) {
        const bool tie = old.head() == now.head();
        if (tie ? was->first < is->first : old.head() < now.head()) {
          is = nullptr;
        } else if (!tie || is->first < was->first) {
          was = nullptr;
        }
      }
      if (was != nullptr) old.step();
      if (is != nullptr) now.step();
      visit(was, is);
    }
  }

  bool operator==(const CowMap& other) const {
    if (size_ != other.size_) return false;
    bool same = true;
    changes_since(other, [&](const value_type* was, const value_type* is) {
      same = same && was != nullptr && is != nullptr && *was == *is;
    });
    return same;
  }

 private:
  static constexpr std::size_t kMost = 32;  // entries or children of one node
  static constexpr std::size_t kFew = 8;    // fewer are put together with a neighbour's

  template <class Part>
  struct Headed : std::shared_ptr<Part> {
    std::uint64_t head = 0;  // of its key
  };
  using Entry = Headed<value_type>;
  using Child = std::shared_ptr<Node>;
  // Without a key where the head alone parts two nodes: there is nothing to count when it is copied
  // (a shortest separator: Bayer and Unterauer 1977).
  using Low = Headed<const Key>;
  struct Node {
    Node() = default;
    Node(const Node& other) {
      other.fetch_counts();
      // With room for one more: that is what most copies are made for.
      if (other.leaf()) entries.reserve(other.entries.size() + 1);
      entries = other.entries;
      children = other.children;
      lows = other.lows;
    }
    Node& operator=(const Node&) = delete;
    ~Node() { fetch_counts(); }
    // To copy or end a node counts all that it points to up or down, one wait for memory after the
    // other: here they are asked for all at once. The count lies just before what std::make_shared
    // has made.
    void fetch_counts() const {
      const auto fetch = [](const auto& all) {
        for (const auto& one : all) {
          if (one) __builtin_prefetch(reinterpret_cast<const char*>(one.get()) - 8, 1);
        }
      };
      fetch(entries);
      fetch(children);
      fetch(lows);
    }

    std::vector<Entry> entries;   // of a leaf; never empty but while it changes
    std::vector<Child> children;  // of any other node
    std::vector<Low> lows;        // no key below children[i] is less; the first is not read
    [[nodiscard]] bool leaf() const { return children.empty(); }
    [[nodiscard]] std::size_t count() const { return leaf() ? entries.size() : children.size(); }
  };
  struct Split {
    Child right;  // null: there was room
    Low low;
  };

  // Goes through a map in the order of its keys. It stands at an entry or at a whole subtree.
  class Cursor {
   public:
    explicit Cursor(const CowMap& map) {
      if (!map.root_) return;
      for (const Node* node = map.root_.get(); !node->leaf(); node = node->children.front().get())
        ++levels_;
      path_.reserve(levels_);
      path_.push_back({map.root_.get(), 0});
    }
    [[nodiscard]] std::size_t height() const {  // 0: an entry, or the end
      return path_.empty() ? 0 : levels_ - path_.size();
    }
    [[nodiscard]] const void* item() const {  // null: the end
      if (height() == 0) return entry();
      return path_.back().node->children[path_.back().at].get();
    }
    [[nodiscard]] const value_type* entry() const {  // Pre: height() == 0
      return path_.empty() ? nullptr : path_.back().node->entries[path_.back().at].get();
    }
    [[nodiscard]] std::uint64_t head() const {
      return path_.back().node->entries[path_.back().at].head;
    }
    void descend() { path_.push_back({path_.back().node->children[path_.back().at].get(), 0}); }
    void step() {
      while (!path_.empty() && ++path_.back().at == path_.back().node->count()) path_.pop_back();
    }

   private:
    struct Position {
      const Node* node;
      std::size_t at;
    };
    std::vector<Position> path_;  // from the root
    std::size_t levels_ = 1;
  };

  // True: its key is new.
  bool place(Entry entry) {
    bool fresh = false;
    Split split = put_into(unshare(root_), std::move(entry), fresh);
    if (split.right) {
      auto root = std::make_shared<Node>();
      root->children.push_back(std::move(root_));
      root->lows.emplace_back();
      root->children.push_back(std::move(split.right));
      root->lows.push_back(std::move(split.low));
      root_ = std::move(root);
    }
    if (fresh) ++size_;
    return fresh;
  }

  template <class K>
  static std::uint64_t head_for(const K& key) {
    if constexpr (std::is_unsigned_v<Key>) {
      return static_cast<Key>(key);
    } else if constexpr (std::is_convertible_v<const Key&, std::string_view>) {
      return head_of(key);
    } else {
      return 0;
    }
  }
  template <class K>
  static std::size_t child_of(const Node& node, const K& key) {
    const std::uint64_t head = head_for(key);
    const auto above =
        std::partition_point(node.lows.begin() + 1, node.lows.end(), [&](const Low& low) {
          return low.head != head ? low.head < head : !low || !std::less<>()(key, *low);
        });
    return static_cast<std::size_t>(above - node.lows.begin()) - 1;
  }
  template <class K>
  static std::size_t entry_of(const Node& leaf, const K& key) {
    const std::uint64_t head = head_for(key);
    // A search would wait for one line of the cache after the other; two entries are less than one.
    for (std::size_t i = 0; i < leaf.entries.size(); i += 2) __builtin_prefetch(&leaf.entries[i]);
    const auto at =
        std::partition_point(leaf.entries.begin(), leaf.entries.end(), [&](const Entry& entry) {
          return entry.head != head ? entry.head < head : std::less<>()(entry->first, key);
        });
    return static_cast<std::size_t>(at - leaf.entries.begin());
  }

  // Pre: `at` is entry_of() it.
  template <class K>
  static bool has_at(const Node& leaf, std::size_t at, const K& key) {
    return at < leaf.entries.size() && leaf.entries[at].head == head_for(key) &&
           !std::less<>()(key, leaf.entries[at]->first);
  }

  // The first entry whose key is greater, or not less where `equal`.
  template <class K>
  const_iterator first(const Node& node, const K& key, bool equal) const {
    if (node.leaf()) {
      std::size_t at = entry_of(node, key);
      if (!equal && has_at(node, at, key)) ++at;
      return at < node.entries.size() ? const_iterator(this, &node, at) : end();
    }
    for (std::size_t c = child_of(node, key); c < node.children.size(); ++c) {
      const const_iterator found = first(*node.children[c], key, equal);
      if (found != end()) return found;
    }
    return end();
  }
  const_iterator above(const Key& key) const { return first(*root_, key, false); }
  // The last entry whose key is less; end() when there is none.
  const_iterator below(const Key& key) const { return last_below(*root_, key); }
  const_iterator last_below(const Node& node, const Key& key) const {
    if (node.leaf()) {
      const std::size_t at = entry_of(node, key);
      return at > 0 ? const_iterator(this, &node, at - 1) : end();
    }
    for (std::size_t c = child_of(node, key) + 1; c > 0; --c) {
      const const_iterator found = last_below(*node.children[c - 1], key);
      if (found != end()) return found;
    }
    return end();
  }
  const_iterator last() const {
    const Node* node = root_.get();
    while (node != nullptr && !node->leaf()) node = node->children.back().get();
    return {this, node, node == nullptr ? 0 : node->entries.size() - 1};
  }

  // In small steps: most nodes of a map in use are neither full nor about to be.
  template <class T>
  static void insert_at(std::vector<T>& list, std::size_t at, T item) {
    if (list.size() == list.capacity()) list.reserve(std::min(list.size() + 8, kMost + 1));
    list.insert(list.begin() + static_cast<std::ptrdiff_t>(at), std::move(item));
  }
  template <class T>
  static void move_tail(std::vector<T>& from, std::size_t cut, std::vector<T>& to) {
    const auto begin = from.begin() + static_cast<std::ptrdiff_t>(cut);
    to.insert(to.end(), std::make_move_iterator(begin), std::make_move_iterator(from.end()));
    from.erase(begin, from.end());
  }
  // Half of an overfull node goes to a new neighbour; only the new last one when it came at the
  // end: maps that are filled in order get full nodes.
  static Split split(Node& node, bool at_end) {
    if (node.count() <= kMost) return {};
    const std::size_t cut = at_end ? kMost : node.count() / 2;
    Split split{std::make_shared<Node>(), {}};
    if (node.leaf()) {
      move_tail(node.entries, cut, split.right->entries);
      const Entry& lowest = split.right->entries.front();
      const bool tie = node.entries.back().head == lowest.head;
      split.low = {tie ? std::make_shared<const Key>(lowest->first) : nullptr, lowest.head};
    } else {
      move_tail(node.children, cut, split.right->children);
      move_tail(node.lows, cut, split.right->lows);
      split.low = std::move(split.right->lows.front());
    }
    return split;
  }
  static Split put_into(Node& node, Entry entry, bool& fresh) {
    const Key& key = entry->first;
    if (node.leaf()) {
      const std::size_t at = entry_of(node, key);
      const bool at_end = at == node.entries.size();
      fresh = !has_at(node, at, key);
      if (!fresh) {
        node.entries[at] = std::move(entry);
        return {};
      }
      insert_at(node.entries, at, std::move(entry));
      return split(node, at_end);
    }
    const std::size_t c = child_of(node, key);
    Split below = put_into(unshare(node.children[c]), std::move(entry), fresh);
    if (!below.right) return {};
    const bool at_end = c + 1 == node.children.size();
    insert_at(node.children, c + 1, std::move(below.right));
    insert_at(node.lows, c + 1, std::move(below.low));
    return split(node, at_end);
  }

  template <class K>
  static void erase_from(Node& node, const K& key) {
    if (node.leaf()) {
      node.entries.erase(node.entries.begin() + static_cast<std::ptrdiff_t>(entry_of(node, key)));
      return;
    }
    const std::size_t c = child_of(node, key);
    Node& child = unshare(node.children[c]);
    erase_from(child, key);
    if (child.count() == 0) return drop_child(node, c);
    if (child.count() >= kFew) return;
    const std::size_t left = c > 0 ? c - 1 : c;
    if (left + 1 == node.children.size()) return;
    if (node.children[left]->count() + node.children[left + 1]->count() > kMost) return;
    Node& into = unshare(node.children[left]);
    Node& from = unshare(node.children[left + 1]);
    if (!from.leaf()) from.lows.front() = node.lows[left + 1];
    move_tail(from.entries, 0, into.entries);
    move_tail(from.children, 0, into.children);
    move_tail(from.lows, 0, into.lows);
    drop_child(node, left + 1);
  }
  static void drop_child(Node& node, std::size_t c) {
    node.children.erase(node.children.begin() + static_cast<std::ptrdiff_t>(c));
    node.lows.erase(node.lows.begin() + static_cast<std::ptrdiff_t>(c));
    if (!node.lows.empty()) node.lows.front().reset();
  }

  Child root_;  // null when the map is empty
  std::size_t size_ = 0;
};

}  // namespace muster
