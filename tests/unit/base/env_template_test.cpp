#include "base/env_template.h"

#include <gtest/gtest.h>

namespace muster {
namespace {

Result<std::string> render(std::string_view text, std::size_t bytes_max = 100) {
  static const std::string kPassword = "p@ss/{{secret other}}\r\n";
  return render_env_template(
      text, [](const std::string& name) { return name == "db" ? &kPassword : nullptr; }, bytes_max);
}

TEST(EnvTemplate, ASecretIsInsertedOnceAndWithoutItsLineBreak) {
  EXPECT_EQ(render("a:{{secret db}}:b").value(), "a:p@ss/{{secret other}}:b");
  EXPECT_EQ(render("{{ secret db | url }}").value(), "p%40ss%2F%7B%7Bsecret%20other%7D%7D");
}

TEST(EnvTemplate, NoErrorContainsTheSecret) {
  const auto missing = render("{{secret db}}{{secret gone}}");
  EXPECT_EQ(missing.error().code, Code::NotFound);
  const auto too_long = render("{{secret db}}", 5);
  EXPECT_EQ(too_long.error().code, Code::Exhausted);
  EXPECT_EQ((missing.error().text + too_long.error().text).find("p@ss"), std::string::npos);
}

TEST(EnvTemplate, OnlySecretTagsAreAccepted) {
  for (const char* text : {"plain", "{{key a}}", "{{secret}}", "{{secret a | b}}", "{{secret a"})
    EXPECT_FALSE(check_env_template(text)) << text;
  EXPECT_EQ(secrets_in_template("{{secret a}}:{{secret b | url}}"),
            (std::set<std::string>{"a", "b"}));
}

}  // namespace
}  // namespace muster
