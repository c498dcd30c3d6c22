#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include "identity/json_fields.h"

namespace muster::identity {
namespace {

using nlohmann::json;

// Returns why `text` is rejected, or an empty string if it is accepted.
std::string refused(const std::string& text) {
  std::string why;
  const json parsed = parse_json<json>(text, &why);
  EXPECT_EQ(parsed.is_discarded(), !why.empty()) << text;
  if (why.empty()) {
    EXPECT_EQ(parsed, json::parse(text)) << text;
  }
  return why;
}

TEST(JsonGate, AcceptsUnambiguousJson) {
  for (const char* text :
       {"{}", "[]", "1", "null", R"({"a": {"a": [1, -2, 3.5, true, "a"]}, "b": {}})",
        R"([{"a": 1}, {"a": 2}])"}) {
    EXPECT_EQ(refused(text), "") << text;
  }
}

TEST(JsonGate, RejectsDuplicateKeys) {
  EXPECT_EQ(refused(R"({"role": "viewer", "role": "admin"})"), "\"role\" stands there twice");
  EXPECT_EQ(refused(R"({"role": "viewer", "r\u006fle": "admin"})"), "\"role\" stands there twice");
  EXPECT_EQ(refused(R"([{"a": {"b": 1, "c": 2, "b": 1}}])"), "\"b\" stands there twice");
}

TEST(JsonGate, RejectsInvalidOrOversizedJsonWithAReason) {
  EXPECT_EQ(refused(R"({"a": 1)"), "no JSON at byte 8");
  EXPECT_NE(refused("").find("no JSON"), std::string::npos);
  EXPECT_EQ(refused(std::string(500'000, '[')), "nested deeper than 16 levels");
  std::string many = "[0";
  for (std::size_t i = 0; i < kJsonValuesMax; ++i) many += ",0";
  EXPECT_EQ(refused(many + "]"), "more than 16384 values");
  EXPECT_EQ(refused(std::string(kJsonDepthMax, '[') + std::string(kJsonDepthMax, ']')), "");
}

}  // namespace
}  // namespace muster::identity
