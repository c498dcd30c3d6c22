#include "base/cow_tree.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/copy_on_write.h"
#include "base/key_head.h"

namespace muster {
namespace {

constexpr std::size_t kNodeItemsMax = 32;  // entries or children of one node
constexpr std::size_t kNodeItemsFew = 8;   // a node with fewer items is merged with a neighbour

std::uint64_t key_head(std::string_view key) { return head_of(key); }
std::uint64_t key_head(std::uint64_t key) { return key; }

template <class T>
auto iterator_at(std::vector<T>& list, std::size_t at) {
  return list.begin() + static_cast<std::ptrdiff_t>(at);
}

// Grows the list in small steps, because most nodes of a map in use are far from full.
template <class T>
void insert_at(std::vector<T>& list, std::size_t at, T item) {
  if (list.size() == list.capacity()) list.reserve(std::min(list.size() + 8, kNodeItemsMax + 1));
  list.insert(iterator_at(list, at), std::move(item));
}

template <class T>
void move_tail(std::vector<T>& from, std::size_t cut, std::vector<T>& to) {
  const auto begin = iterator_at(from, cut);
  to.insert(to.end(), std::make_move_iterator(begin), std::make_move_iterator(from.end()));
  from.erase(begin, from.end());
}

}  // namespace

// --- Node ---

template <class Key>
CowTree<Key>::Node::Node() = default;

template <class Key>
CowTree<Key>::Node::Node(const Node& other) {
  other.prefetch_counts();
  // Reserves room for one more entry, because a node is usually copied for an insertion.
  if (other.leaf()) entries.reserve(other.entries.size() + 1);
  entries = other.entries;
  children = other.children;
  lows = other.lows;
}

template <class Key>
CowTree<Key>::Node::~Node() {
  prefetch_counts();
}

template <class Key>
std::size_t CowTree<Key>::Node::count() const {
  return leaf() ? entries.size() : children.size();
}

// Copying or destroying a node changes the reference count of everything that the node points to,
// which causes a series of cache misses. This function prefetches all counts at once.
// std::make_shared puts the count just before the object.
template <class Key>
void CowTree<Key>::Node::prefetch_counts() const {
  const auto prefetch = [](const auto& all) {
    for (const auto& one : all) {
      if (one) __builtin_prefetch(reinterpret_cast<const char*>(one.get()) - 8, 1);
    }
  };
  prefetch(entries);
  prefetch(children);
  prefetch(lows);
}

template <class Key>
inline std::size_t CowTree<Key>::Node::child_of(KeyView key) const {
  const std::uint64_t head = key_head(key);
  const auto above = std::partition_point(lows.begin() + 1, lows.end(), [&](const Headed& low) {
    return low.head != head ? low.head < head : !low || !(key < *low);
  });
  return static_cast<std::size_t>(above - lows.begin()) - 1;
}

template <class Key>
inline std::size_t CowTree<Key>::Node::entry_of(KeyView key) const {
  const std::uint64_t head = key_head(key);
  // Without prefetching, the search would wait for each cache line in turn. Two entries are smaller
  // than a cache line.
  for (std::size_t i = 0; i < entries.size(); i += 2) __builtin_prefetch(&entries[i]);
  const auto at = std::partition_point(entries.begin(), entries.end(), [&](const Headed& entry) {
    return entry.head != head ? entry.head < head : *entry < key;
  });
  return static_cast<std::size_t>(at - entries.begin());
}

template <class Key>
inline bool CowTree<Key>::Node::has_at(std::size_t at, KeyView key) const {
  return at < entries.size() && entries[at].head == key_head(key) && !(key < *entries[at]);
}

template <class Key>
auto CowTree<Key>::Node::first_above(KeyView key, bool equal) const -> Position {
  if (leaf()) {
    std::size_t at = entry_of(key);
    if (!equal && has_at(at, key)) ++at;
    return at < entries.size() ? Position{this, at} : Position{};
  }
  for (std::size_t c = child_of(key); c < children.size(); ++c) {
    const Position found = children[c]->first_above(key, equal);
    if (found.leaf != nullptr) return found;
  }
  return {};
}

template <class Key>
auto CowTree<Key>::Node::last_below(KeyView key) const -> Position {
  if (leaf()) {
    const std::size_t at = entry_of(key);
    return at > 0 ? Position{this, at - 1} : Position{};
  }
  for (std::size_t c = child_of(key) + 1; c > 0; --c) {
    const Position found = children[c - 1]->last_below(key);
    if (found.leaf != nullptr) return found;
  }
  return {};
}

template <class Key>
auto CowTree<Key>::Node::put(Headed entry, bool& added) -> Split {
  const KeyView key = *entry;
  if (leaf()) {
    const std::size_t at = entry_of(key);
    const bool at_end = at == entries.size();
    added = !has_at(at, key);
    if (!added) {
      entries[at] = std::move(entry);
      return {};
    }
    insert_at(entries, at, std::move(entry));
    return split(at_end);
  }
  const std::size_t c = child_of(key);
  Split below = unshare(children[c]).put(std::move(entry), added);
  if (!below.right) return {};
  const bool at_end = c + 1 == children.size();
  insert_at(children, c + 1, std::move(below.right));
  insert_at(lows, c + 1, std::move(below.low));
  return split(at_end);
}

// Moves half of an overfull node to a new neighbour. If the new item is the last, only that item
// moves, so that a map that is filled in key order gets full nodes.
template <class Key>
auto CowTree<Key>::Node::split(bool at_end) -> Split {
  if (count() <= kNodeItemsMax) return {};
  const std::size_t cut = at_end ? kNodeItemsMax : count() / 2;
  Split made{std::make_shared<Node>(), {}};
  if (leaf()) {
    move_tail(entries, cut, made.right->entries);
    const Headed& lowest = made.right->entries.front();
    const bool tie = entries.back().head == lowest.head;
    made.low = {tie ? std::make_shared<const Key>(*lowest) : nullptr, lowest.head};
  } else {
    move_tail(children, cut, made.right->children);
    move_tail(lows, cut, made.right->lows);
    made.low = std::move(made.right->lows.front());
  }
  return made;
}

template <class Key>
void CowTree<Key>::Node::erase(KeyView key) {
  if (leaf()) {
    entries.erase(iterator_at(entries, entry_of(key)));
    return;
  }
  const std::size_t c = child_of(key);
  Node& child = unshare(children[c]);
  child.erase(key);
  if (child.count() == 0) return drop_child(c);
  if (child.count() >= kNodeItemsFew) return;
  const std::size_t left = c > 0 ? c - 1 : c;
  if (left + 1 == children.size()) return;
  if (children[left]->count() + children[left + 1]->count() > kNodeItemsMax) return;
  Node& into = unshare(children[left]);
  Node& from = unshare(children[left + 1]);
  if (!from.leaf()) from.lows.front() = lows[left + 1];
  move_tail(from.entries, 0, into.entries);
  move_tail(from.children, 0, into.children);
  move_tail(from.lows, 0, into.lows);
  drop_child(left + 1);
}

template <class Key>
void CowTree<Key>::Node::drop_child(std::size_t at) {
  children.erase(iterator_at(children, at));
  lows.erase(iterator_at(lows, at));
  if (!lows.empty()) lows.front().reset();
}

// --- Difference ---

template <class Key>
CowTree<Key>::Difference::Cursor::Cursor(const Node* root) {
  if (root == nullptr) return;
  for (const Node* node = root; !node->leaf(); node = node->children.front().get()) ++levels_;
  path_.reserve(levels_);
  path_.push_back({root, 0});
}

template <class Key>
inline std::size_t CowTree<Key>::Difference::Cursor::height() const {
  return path_.empty() ? 0 : levels_ - path_.size();
}

template <class Key>
inline const void* CowTree<Key>::Difference::Cursor::item() const {
  if (height() == 0) return key();
  return path_.back().node->children[path_.back().at].get();
}

template <class Key>
inline const Key* CowTree<Key>::Difference::Cursor::key() const {
  return path_.empty() ? nullptr : path_.back().node->entries[path_.back().at].get();
}

template <class Key>
inline std::uint64_t CowTree<Key>::Difference::Cursor::head() const {
  return path_.back().node->entries[path_.back().at].head;
}

template <class Key>
inline void CowTree<Key>::Difference::Cursor::descend() {
  path_.push_back({path_.back().node->children[path_.back().at].get(), 0});
}

template <class Key>
inline void CowTree<Key>::Difference::Cursor::step() {
  while (!path_.empty() && ++path_.back().at == path_.back().node->count()) path_.pop_back();
}

template <class Key>
CowTree<Key>::Difference::Difference(const CowTree& before, const CowTree& after)
    : before_(before.root_.get()), after_(after.root_.get()) {}

template <class Key>
CowTree<Key>::Difference::~Difference() = default;

template <class Key>
auto CowTree<Key>::Difference::next() -> Change {
  while (before_.item() != nullptr || after_.item() != nullptr) {
    if (before_.item() == after_.item()) {
      before_.step();
      after_.step();
      continue;
    }
    if (const std::size_t height = std::max(before_.height(), after_.height()); height != 0) {
      if (before_.height() == height) before_.descend();
      if (after_.height() == height) after_.descend();
      continue;
    }
    Change change{before_.key(), after_.key()};
    if (change.was != nullptr && change.is != nullptr) {
      const bool tie = before_.head() == after_.head();
      if (tie ? *change.was < *change.is : before_.head() < after_.head()) {
        change.is = nullptr;
      } else if (!tie || *change.is < *change.was) {
        change.was = nullptr;
      }
    }
    if (change.was != nullptr) before_.step();
    if (change.is != nullptr) after_.step();
    return change;
  }
  return {};
}

// --- CowTree ---

template <class Key>
auto CowTree<Key>::first() const -> Position {
  const Node* node = root_.get();
  while (node != nullptr && !node->leaf()) node = node->children.front().get();
  return {node, 0};
}

template <class Key>
auto CowTree<Key>::find(KeyView key) const -> Position {
  if (!root_) return {};
  const Node* node = root_.get();
  while (!node->leaf()) node = node->children[node->child_of(key)].get();
  const std::size_t at = node->entry_of(key);
  return node->has_at(at, key) ? Position{node, at} : Position{};
}

template <class Key>
auto CowTree<Key>::lower_bound(KeyView key) const -> Position {
  return root_ ? root_->first_above(key, true) : Position{};
}

template <class Key>
auto CowTree<Key>::above(KeyView key) const -> Position {
  return root_->first_above(key, false);
}

template <class Key>
auto CowTree<Key>::previous(Position position) const -> Position {
  if (position.leaf == nullptr) {
    const Node* node = root_.get();
    while (node != nullptr && !node->leaf()) node = node->children.back().get();
    return {node, node == nullptr ? 0 : node->entries.size() - 1};
  }
  if (position.at == 0) return root_->last_below(*position.key());
  return {position.leaf, position.at - 1};
}

template <class Key>
bool CowTree<Key>::put(Entry entry) {
  const std::uint64_t head = key_head(*entry);
  bool added = false;
  Split split = unshare(root_).put({std::move(entry), head}, added);
  if (split.right) {
    auto root = std::make_shared<Node>();
    root->children.push_back(std::move(root_));
    root->lows.emplace_back();
    root->children.push_back(std::move(split.right));
    root->lows.push_back(std::move(split.low));
    root_ = std::move(root);
  }
  if (added) ++size_;
  return added;
}

template <class Key>
auto CowTree<Key>::edit(KeyView key) -> Entry* {
  const Position found = find(key);
  if (found.leaf == nullptr) return nullptr;  // avoids copying any node
  Node* node = &unshare(root_);
  while (!node->leaf()) node = &unshare(node->children[node->child_of(key)]);
  return &node->entries[found.at];
}

template <class Key>
bool CowTree<Key>::erase(KeyView key) {
  if (find(key).leaf == nullptr) return false;  // avoids copying any node
  unshare(root_).erase(key);
  --size_;
  while (!root_->leaf() && root_->children.size() == 1) {
    Child only = root_->children.front();
    root_ = std::move(only);
  }
  if (size_ == 0) root_.reset();
  return true;
}

template <class Key>
void CowTree<Key>::clear() {
  root_.reset();
  size_ = 0;
}

template class CowTree<std::string>;
template class CowTree<std::uint64_t>;

}  // namespace muster
