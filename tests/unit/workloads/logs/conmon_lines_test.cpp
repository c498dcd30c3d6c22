#include "workloads/logs/conmon_lines.h"

#include <gtest/gtest.h>

namespace muster::workloads {
namespace {

constexpr std::string_view kTime = "2026-12-24T20:55:27.229651852+00:00 ";

std::string line(std::string_view rest) { return std::string(kTime) + std::string(rest); }

TEST(ConmonLines, StripsThePrefix) {
  ConmonLines lines;
  EXPECT_EQ(lines.read(line("stdout F hello\n") + line("stderr F a b \n") + line("stdout F \n")),
            "hello\na b \n\n");
}

TEST(ConmonLines, JoinsPartialLines) {
  ConmonLines lines;
  EXPECT_EQ(lines.read(line("stdout P one \n") + line("stdout P two \n") + line("stdout F end\n")),
            "one two end\n");
}

TEST(ConmonLines, TheResultDoesNotDependOnChunkBoundaries) {
  const std::string all = line("stdout F hello\n") + line("stderr P x") + "\n" +
                          line("stderr F stdout F y\n") + "no head\n" + line("stdout F z\n");
  for (std::size_t size = 1; size < all.size(); ++size) {
    ConmonLines lines;
    std::string out;
    for (std::size_t at = 0; at < all.size(); at += size) out += lines.read(all.substr(at, size));
    ASSERT_EQ(out, "hello\nxstdout F y\nno head\nz\n") << "in pieces of " << size;
  }
}

TEST(ConmonLines, PassesThroughLinesWithoutAValidPrefix) {
  ConmonLines lines;
  EXPECT_EQ(lines.read("lf a line\n" + line("stdout F next\n")), "lf a line\nnext\n");
  EXPECT_EQ(lines.read("word stdout F text\n" + line("stdout X text\n")),
            "word stdout F text\n" + line("stdout X text\n"));
  EXPECT_EQ(lines.read(std::string(100, 'x') + "\n"), std::string(100, 'x') + "\n");
}

}  // namespace
}  // namespace muster::workloads
