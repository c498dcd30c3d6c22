#include "base/packed_list.h"

#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

namespace muster {
namespace {

struct PackedNote {
  std::uint64_t number = 0;
  std::string text{};
  bool operator==(const PackedNote&) const = default;
};
void pack(const PackedNote& note, Packer& out) {
  out.number(note.number);
  out.text(note.text);
}
void unpack(Unpacker& in, PackedNote& note) {
  note.number = in.number();
  note.text = in.text();
}

std::vector<PackedNote> notes_in(const PackedList<PackedNote>& list) {
  return {list.begin(), list.end()};
}

TEST(PackedList, ReturnsItsItemsInOrderWhateverTheirSize) {
  const std::vector<PackedNote> notes{{0, ""},
                                      {127, std::string("a\0b", 3)},
                                      {128, std::string(70'000, '\xff')},
                                      {std::numeric_limits<std::uint64_t>::max(), "last"}};
  PackedList<PackedNote> list;
  EXPECT_TRUE(list.empty());
  for (const PackedNote& note : notes) list.push_back(note);
  EXPECT_EQ(list.size(), notes.size());
  EXPECT_EQ(notes_in(list), notes);
  EXPECT_EQ(list.at(2), notes[2]);
  EXPECT_EQ(list.back(), notes.back());
}

TEST(PackedList, ErasesOneItemWithoutChangingTheOriginalList) {
  const PackedList<PackedNote> all{{1, "a"}, {2, "bb"}, {3, "ccc"}};
  for (std::size_t index = 0; index < all.size(); ++index) {
    PackedList<PackedNote> list = all;
    list.erase(index);
    std::vector<PackedNote> expected = notes_in(all);
    expected.erase(expected.begin() + static_cast<std::ptrdiff_t>(index));
    EXPECT_EQ(notes_in(list), expected);
    EXPECT_EQ(list.size(), 2U);
    EXPECT_NE(list, all);
  }
}

TEST(PackedList, FindsTheLastMatch) {
  const PackedList<PackedNote> list{{1, "a"}, {2, "a"}, {3, "b"}};
  const auto last_with = [&](const std::string& text) {
    return list.find_last([&](const PackedNote& note) { return note.text == text; });
  };
  EXPECT_EQ(last_with("a"), (PackedNote{2, "a"}));
  EXPECT_EQ(last_with("c"), std::nullopt);
}

}  // namespace
}  // namespace muster
