#include "base/json_text.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

namespace muster {
namespace {

using nlohmann::json;

TEST(JsonText, InvalidJsonIsDiscarded) {
  EXPECT_TRUE(read_json("").is_discarded());
  EXPECT_TRUE(read_json("{\"a\":").is_discarded());
  EXPECT_EQ(read_json(" [1] "), json::array({1}));
}

// A name from a user may contain any bytes.
TEST(JsonText, InvalidUtf8BecomesTheReplacementCharacter) {
  const json value{{"holder", "caf\xe9"}};
  EXPECT_EQ(write_json(value), "{\"holder\":\"caf\xef\xbf\xbd\"}");
  EXPECT_EQ(write_ascii_json(value), "{\"holder\":\"caf\\ufffd\"}");
}

TEST(JsonText, IsOneLineOrIndented) {
  const json value{{"name", "münster"}, {"nodes", {1, 2}}};
  EXPECT_EQ(write_json(value), "{\"name\":\"münster\",\"nodes\":[1,2]}");
  EXPECT_EQ(write_ascii_json(json{{"a", 1}}, 2), "{\n  \"a\": 1\n}");
}

}  // namespace
}  // namespace muster
