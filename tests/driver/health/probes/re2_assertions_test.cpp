#include "health/probes/re2_assertions.h"

#include <gtest/gtest.h>

#include "base/query/assertion.h"

namespace muster::health {
namespace {

constexpr std::string_view kAssertedBody = R"({"status": "UP", "count": 7, "load": 0.50, "ok": true,
  "id": 9007199254740993, "text": "7", "a.b": [{"c": null}, {"c": "für"}],
  "apiToken": "short", "note": "a value that is too long to be shown"})";

ProbeResult asserted(const std::string& assertion, std::string_view body = kAssertedBody) {
  ProbeResult result{CheckState::Passing, ""};
  judge_json({assertion}, body, result);
  return result;
}

TEST(Assertions, TrueAssertionsPass) {
  for (const char* one :
       {".status == UP", R"(.status == "UP")", ".status != DOWN", ".count == 7", ".count >= 7",
        ".count < 7.5", ".load == 0.5", ".ok == true", ".text > 6", ".status =~ ^U", ".status !~ N",
        R"(len(["a.b"]) == 2)", R"(["a.b"][0].c == null)", R"(len(["a.b"][-1].c) == 3)",
        R"(.note != "a \"b\"")", "has(.error) == false", "[BODY].status == UP",
        ".id == 9007199254740993"})
    EXPECT_EQ(asserted(one).state, CheckState::Passing) << one << ": " << asserted(one).message;
}

TEST(Assertions, FalseAssertionsReportWhatWasFound) {
  for (const auto& [one, found] : {std::pair{".status == DOWN", R"(it is "UP")"},
                                   {R"(.count == "7")", "it is 7"},
                                   {".status > 1", R"(it is "UP")"},
                                   {".id == 9007199254740992", "it is 9007199254740993"},
                                   {".error != x", "it is missing"},
                                   {R"(["a.b"][2].c == null)", "it is missing"},
                                   {"len(.count) > 0", "it has no length"},
                                   {"has(.ok) == false", "it is there"},
                                   {".note == x", "it is another string"},
                                   {".apiToken == x", "it is another string"}}) {
    EXPECT_EQ(asserted(one).state, CheckState::Failing) << one;
    EXPECT_EQ(asserted(one).message, std::string("expected ") + one + ", but " + found);
  }
}

TEST(Assertions, NullIsNotThere) {
  constexpr std::string_view kBody = R"({"data": null, "list": [null], "zero": 0, "no": false})";
  EXPECT_EQ(asserted("has([BODY].data) == true", kBody).message,
            "expected has([BODY].data) == true, but it is null");
  for (const char* one : {"has(.data) == false", "has(.data.id) == false", "has(.list[0]) == false",
                          "has(.zero) == true", "has(.no) == true", ".data == null"})
    EXPECT_EQ(asserted(one, kBody).state, CheckState::Passing) << one;
}

TEST(Assertions, ABodyMustBeJsonOfBoundedDepth) {
  const auto nested = [](std::size_t depth) {
    return std::string(depth, '[') + std::string(depth, ']');
  };
  EXPECT_EQ(asserted("has([0]) == true", nested(kJsonDepthMax)).state, CheckState::Passing);
  EXPECT_EQ(asserted("has([0]) == true", nested(500'000)).message,
            "the body is nested deeper than 64");
  EXPECT_EQ(asserted("has(.error) == false", "<html>").message, "the body is not JSON");
  EXPECT_EQ(asserted("has(.a) == false", std::string("{}\0x", 4)).message, "the body is not JSON");
  EXPECT_EQ(asserted("[0] =~ a", "[\"" + std::string(40'000, 'a') + "\"]").state,
            CheckState::Failing);
}

TEST(Assertions, HeadersIgnoreCaseAndAreJoined) {
  ProbeResult result{CheckState::Passing, ""};
  judge_headers({"vary == Accept, Origin", "has(Server) == false", "Age < 60"},
                {{"Vary", "Accept"}, {"VARY", "Origin"}, {"age", "61"}}, result);
  EXPECT_EQ(result.message, R"(expected Age < 60, but it is "61")");
}

TEST(Assertions, MalformedAssertionsAreRefused) {
  for (const char* one : {"", ".a", ".a = 1", ".a ==", ".a[ == 1", ".a[x] == 1", ".a < many",
                          "len(.a == 1", "has(.a) > 1", R"(.a != "x" && .b != "x")",
                          ".a != x and .b != x", ".a != [BODY].b", ".a !~ x && .b !~ x"})
    EXPECT_FALSE(parse_assertion(one, Asserted::Json)) << one;
}

}  // namespace
}  // namespace muster::health
