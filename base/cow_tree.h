// The B+ tree behind CowMap (base/cow_map.h).
//
// Core. The tree knows only keys. Each entry is a shared pointer to a key, and the pointer also
// owns the value that CowMap stores beside the key. The tree is therefore compiled once for each
// key type, in cow_tree.cpp, and not again for every value type.
//
// A copied tree shares its nodes with the original. A node is copied only when it is about to
// change and another tree still holds it ("path copying", Driscoll et al. 1989; B+ trees: Comer
// 1979).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

namespace muster {

template <class Key>
class CowTree {
  static_assert(std::is_same_v<Key, std::string> || std::is_same_v<Key, std::uint64_t>,
                "cow_tree.cpp compiles the tree for these keys only");
  struct Node;

 public:
  using KeyView = std::conditional_t<std::is_same_v<Key, std::string>, std::string_view, Key>;
  using Entry = std::shared_ptr<const Key>;

  // Points to an entry. Valid until the next change of the tree.
  struct Position {
    const Node* leaf = nullptr;  // null at the end of the tree
    std::size_t at = 0;
    [[nodiscard]] const Key* key() const { return leaf->entries[at].get(); }
    bool operator==(const Position&) const = default;
  };

  // Finds the entries that two trees do not share, in the order of their keys. A subtree that both
  // share costs one comparison.
  class Difference {
   public:
    struct Change {
      const Key* was = nullptr;  // null if the old tree lacks the key
      const Key* is = nullptr;   // null if the new tree lacks the key
    };
    Difference(const CowTree& before, const CowTree& after);
    ~Difference();
    [[nodiscard]] Change next();  // both pointers are null after the last change

   private:
    // Points to an entry or to a whole subtree.
    class Cursor {
     public:
      explicit Cursor(const Node* root);
      [[nodiscard]] std::size_t height() const;  // 0 at an entry and at the end
      [[nodiscard]] const void* item() const;    // null at the end
      [[nodiscard]] const Key* key() const;      // Pre: height() == 0
      [[nodiscard]] std::uint64_t head() const;
      void descend();
      void step();

     private:
      struct Step {
        const Node* node;
        std::size_t at;
      };
      std::vector<Step> path_;  // from the root
      std::size_t levels_ = 1;
    };
    Cursor before_;
    Cursor after_;
  };

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool shares_all_with(const CowTree& other) const { return root_ == other.root_; }

  [[nodiscard]] Position first() const;
  [[nodiscard]] Position find(KeyView key) const;
  [[nodiscard]] Position lower_bound(KeyView key) const;
  [[nodiscard]] Position next(Position position) const {
    if (position.at + 1 == position.leaf->entries.size()) return above(*position.key());
    return {position.leaf, position.at + 1};
  }
  [[nodiscard]] Position previous(Position position) const;  // also accepts the end

  // Inserts the entry, or replaces the entry with the same key. Returns true if the key is new.
  bool put(Entry entry);
  // Returns the entry for writing, in a leaf that no other tree holds. Null if the key is missing.
  [[nodiscard]] Entry* edit(KeyView key);
  bool erase(KeyView key);  // false if the key is missing
  void clear();

 private:
  struct Headed : Entry {
    std::uint64_t head = 0;  // the first bytes of the key (base/key_head.h)
  };
  using Child = std::shared_ptr<Node>;
  struct Split {
    Child right;  // null if the node had room and was not split
    Headed low;
  };
  struct Node {
    Node();
    Node(const Node& other);
    Node& operator=(const Node&) = delete;
    ~Node();

    [[nodiscard]] bool leaf() const { return children.empty(); }
    [[nodiscard]] std::size_t count() const;
    void prefetch_counts() const;
    [[nodiscard]] std::size_t child_of(KeyView key) const;
    [[nodiscard]] std::size_t entry_of(KeyView key) const;
    [[nodiscard]] bool has_at(std::size_t at, KeyView key) const;  // Pre: at == entry_of(key)
    // The first entry whose key is greater, or not less if `equal` is set.
    [[nodiscard]] Position first_above(KeyView key, bool equal) const;
    [[nodiscard]] Position last_below(KeyView key) const;
    Split put(Headed entry, bool& added);
    Split split(bool at_end);
    void erase(KeyView key);
    void drop_child(std::size_t at);

    std::vector<Headed> entries;  // only in a leaf; empty only during a change
    std::vector<Child> children;  // only in an inner node
    // Lower bounds: no key under children[i] is less than lows[i]. The first bound is never read. A
    // bound has no key if its head alone separates the two nodes, so that copying it changes no
    // reference count (a shortest separator: Bayer and Unterauer 1977).
    std::vector<Headed> lows;
  };

  [[nodiscard]] Position above(KeyView key) const;

  Child root_;  // null when the tree is empty
  std::size_t size_ = 0;
};

extern template class CowTree<std::string>;
extern template class CowTree<std::uint64_t>;

}  // namespace muster
