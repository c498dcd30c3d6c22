#include "base/copy_on_write.h"

#include <memory>
#include <string>

#include <gtest/gtest.h>

namespace muster {
namespace {

TEST(CopyOnWrite, AnObjectIsCopiedOnlyWhileItHasAnotherOwner) {
  std::shared_ptr<std::string> text;
  unshare(text) = "a";
  const std::string* const first = text.get();
  EXPECT_EQ(&unshare(text), first);

  const std::shared_ptr<const std::string> reader = text;
  unshare(text) += "b";
  EXPECT_EQ(*reader, "a");
  EXPECT_EQ(*text, "ab");
  EXPECT_FALSE(is_shared(text));
}

TEST(SharedOptional, TheValueIsSharedUntilItIsReplaced) {
  const SharedOptional<std::string> first = std::string("a");
  SharedOptional<std::string> second = first;
  EXPECT_EQ(&*first, &*second);
  second.emplace() = "b";
  EXPECT_EQ(*first, "a");
  EXPECT_FALSE(first == second);
  second.emplace() = "a";
  EXPECT_TRUE(first == second);
}

}  // namespace
}  // namespace muster
