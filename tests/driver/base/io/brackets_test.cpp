// Compares the bracket scanner with yaml-cpp: both must agree on which brackets are syntax and
// which are text.
#include "base/io/brackets.h"

#include <algorithm>
#include <array>
#include <sstream>
#include <string>

#include <gtest/gtest.h>
#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/parser.h>

#include "base/rng.h"

namespace muster {
namespace {

constexpr std::size_t kAny = 1'000'000;

// Measures the nesting depth of lists and mappings in brackets.
class Depth final : public YAML::EventHandler {
 public:
  std::size_t most = 0;

  void OnDocumentStart(const YAML::Mark& mark) override {
    // After a leading comma, yaml-cpp reports empty documents forever.
    if (++documents_ > 100) throw YAML::ParserException(mark, "no end");
  }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark&, YAML::anchor_t) override {}
  void OnAlias(const YAML::Mark&, YAML::anchor_t) override {}
  void OnScalar(const YAML::Mark&, const std::string&, YAML::anchor_t,
                const std::string&) override {}
  void OnSequenceStart(const YAML::Mark&, const std::string&, YAML::anchor_t,
                       YAML::EmitterStyle::value style) override {
    open(style);
  }
  void OnSequenceEnd() override { close(); }
  void OnMapStart(const YAML::Mark&, const std::string&, YAML::anchor_t,
                  YAML::EmitterStyle::value style) override {
    open(style);
  }
  void OnMapEnd() override { close(); }

 private:
  void open(YAML::EmitterStyle::value style) {
    // Within brackets, a bare `a: b` is a mapping too, although it has no brackets of its own.
    flow_.push_back(style == YAML::EmitterStyle::Flow);
    most = std::max(most, static_cast<std::size_t>(std::count(flow_.begin(), flow_.end(), true)));
  }
  void close() { flow_.pop_back(); }
  std::vector<bool> flow_;
  int documents_ = 0;
};

std::optional<std::size_t> depth_by_parser(const std::string& text) {
  std::istringstream in(text);
  Depth depth;
  try {
    YAML::Parser parser(in);
    while (parser.HandleNextDocument(depth)) {
    }
  } catch (const YAML::Exception&) {
    return std::nullopt;
  }
  return depth.most;
}

std::size_t depth_by_scanner(const std::string& text) {
  std::size_t depth = 0;
  while (find_bracket_excess(text, {depth, kAny, kAny})) ++depth;
  return depth;
}

TEST(Brackets, AreDistinguishedFromTextAsInTheParser) {
  constexpr std::array kPieces{"[",
                               "]",
                               "{",
                               "}",
                               "[]",
                               "{a: b}",
                               ", ",
                               "a",
                               "b c",
                               ": ",
                               "a: ",
                               "- ",
                               "\n",
                               "\n  ",
                               "\n    ",
                               "\"",
                               "'",
                               "\"[\"",
                               "'{'",
                               "|\n",
                               ">-\n  [",
                               " # [\n",
                               "#",
                               "---\n",
                               "\"k\":[",
                               "\\\"",
                               "''",
                               "it's [",
                               "k: |\n  [{\n",
                               "- [x, \"y]\"]\n",
                               "k: [1,\n  2]\n",
                               "\n\n"};
  Rng rng(7);
  int with_any = 0;
  int found = 0;
  for (int round = 0; round < 300'000; ++round) {
    std::string text;
    for (std::uint64_t i = 0, pieces = 1 + rng.below(9); i < pieces; ++i) {
      text += kPieces[rng.below(kPieces.size())];
    }
    const auto depth = depth_by_parser(text);
    if (!depth) continue;
    const std::size_t scanned = depth_by_scanner(text);
    ASSERT_LE(scanned, *depth) << text;  // otherwise valid text would be refused
    with_any += *depth > 0 ? 1 : 0;
    found += scanned > 0 ? 1 : 0;
  }
  EXPECT_GT(with_any, 10'000);
  EXPECT_GT(found, with_any * 9 / 10);  // yaml-cpp accepts some invalid YAML
}

TEST(Brackets, AreMeasuredInEveryPosition) {
  const std::string many(50, '[');
  for (const std::string begin :
       {"", "a: ", "- ", "- - a: ", "a:\n  ", "a: |\n  text\nb: ", "a: text\n  more\nb: ",
        "\"a\": ", "a: \"x\ny\"\nb: ", "--- ", "x: y\n---\n", "a: [1, '['] # '\nb: ", "&a ",
        "{\"a\":", "[\"a\", ", "[a'b, ", "[ # \"\n"}) {
    const auto excess = find_bracket_excess(begin + many, {32, kAny, kAny});
    ASSERT_TRUE(excess) << begin;
    EXPECT_EQ(excess->of, BracketExcess::Of::Depth);
  }
  for (const std::string begin :
       {"a: |\n  ", "a: >-\n\n  x\n   ", "- |2\n     x\n   ", "a: 'it''s ", "a: \"\\\" ", "a: b ",
        "a: b\n  ", "# ", "a: b # "}) {
    EXPECT_FALSE(find_bracket_excess(begin + many, {32, kAny, kAny})) << begin;
  }
}

TEST(Brackets, KeysAndMarksAreCountedPerPair) {
  const BracketLimits limits{32, 3, 10};
  EXPECT_FALSE(find_bracket_excess("{a: 1, b: 2, c: 3,}", limits));
  EXPECT_EQ(find_bracket_excess("{a: 1, b: 2, c: 3, d: 4, e: 5}", limits)->of,
            BracketExcess::Of::Keys);
  EXPECT_FALSE(find_bracket_excess("[1,2,3,4,5,6,7,8,9]\n", limits));
  EXPECT_FALSE(find_bracket_excess("- [1,2,3,4,5,6]\n- [1,2,3,4,5,6]\n", limits));
  const auto marks = find_bracket_excess("- [1,2,3,4,5,6,7,8,9,10,11]\n", limits);
  ASSERT_TRUE(marks);
  EXPECT_EQ(marks->of, BracketExcess::Of::Marks);
  EXPECT_EQ(marks->at, 23U);
}

}  // namespace
}  // namespace muster
