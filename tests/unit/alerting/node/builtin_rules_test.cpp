#include "alerting/node/builtin_rules.h"

#include <gtest/gtest.h>

namespace muster::alerting {
namespace {

TEST(BuiltinNodeRules, ADescriptionIsNeitherAQuestionNorAdvice) {
  for (const NodeRule& rule : builtin_rules()) {
    if (rule.alert == "NodeRebooted") continue;
    const std::string_view description = rule.annotations.at("description");
    EXPECT_EQ(description.find_first_of("?`"), description.npos) << description;
    EXPECT_FALSE(description.starts_with("Check ")) << description;
  }
}

}  // namespace
}  // namespace muster::alerting
