#include "workloads/logs/posix_log_reader.h"

#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>
#include <sys/stat.h>

#include "tests/driver/temp_dir.h"
#include "workloads/logs/posix_logs.h"

namespace muster::workloads {
namespace {

constexpr std::size_t kEnough = 1 << 20;

class LogReader : public testing::Test {
 protected:
  TempDir dir_;
  std::string path_ = dir_.file("3.log");

  void print(const std::string& text) const { std::ofstream(path_, std::ios::app) << text; }
  // Rotates the files as the writer does: each is renamed to the next higher number.
  void rename_files(int keep = 3) const {
    std::filesystem::remove(path_ + "." + std::to_string(keep));
    for (int age = keep; age > 1; --age) {
      const std::string from = path_ + "." + std::to_string(age - 1);
      if (std::filesystem::exists(from)) {
        std::filesystem::rename(from, path_ + "." + std::to_string(age));
      }
    }
    std::filesystem::rename(path_, path_ + ".1");
  }
  [[nodiscard]] LogPiece read(const LogWanted& wanted, std::size_t bytes_max = kEnough) const {
    const auto piece = read_log(path_, wanted, bytes_max);
    EXPECT_TRUE(piece) << piece.error().text;
    return piece.value_or(LogPiece{});
  }
  [[nodiscard]] std::string tail(std::size_t lines, std::size_t bytes_max = kEnough) const {
    return read({"", lines}, bytes_max).text;
  }
};

TEST_F(LogReader, TailSpansRotatedFiles) {
  print("one\ntwo\n");
  rename_files();
  print("three\n");
  rename_files();
  print("four\nfi");
  EXPECT_EQ(tail(1), "fi");
  EXPECT_EQ(tail(3), "three\nfour\nfi");
  EXPECT_EQ(tail(4), "two\nthree\nfour\nfi");
  EXPECT_EQ(tail(100), "one\ntwo\nthree\nfour\nfi");
  EXPECT_EQ(tail(0), "");
}

TEST_F(LogReader, ALongTailIsReadInGrowingChunks) {
  std::string all;
  for (int i = 0; i < 50'000; ++i) all += "line " + std::to_string(i) + "\n";
  print(all);
  EXPECT_EQ(tail(50'000), all);
  EXPECT_EQ(tail(20'000), all.substr(all.find("line 30000\n")));
}

TEST_F(LogReader, ATailOverTheByteLimitStartsAtALineBoundary) {
  print("first\nsecond\nthird\n");
  EXPECT_EQ(tail(10, 14), "second\nthird\n");
  EXPECT_EQ(tail(10, 13), "third\n");
  print(std::string(100, 'x'));
  EXPECT_EQ(tail(1, 20), std::string(20, 'x'));
}

TEST_F(LogReader, APositionSurvivesRotationWithoutLossOrRepetition) {
  print("a1\na2\n");
  LogPiece piece = read({"", 1});
  EXPECT_EQ(piece.text, "a2\n");
  EXPECT_EQ(read({piece.position, std::nullopt}).text, "");
  print("a3\n");
  rename_files();
  EXPECT_EQ(read({piece.position, std::nullopt}).text, "a3\n");  // no new file exists yet
  print("b1\n");
  rename_files();
  print("c1\n");
  piece = read({piece.position, std::nullopt});
  EXPECT_EQ(piece.text, "a3\nb1\nc1\n");
  EXPECT_EQ(read({piece.position, std::nullopt}).text, "");
  print("c2\n");
  EXPECT_EQ(read({piece.position, std::nullopt}).text, "c2\n");
}

TEST_F(LogReader, APositionSurvivesCopyAndTruncate) {
  print("a1\n");
  const LogPiece piece = read({"", 10});
  print("a2 is longer\n");
  ASSERT_TRUE(rotate_if_larger(path_, 1, 2));
  print("b");
  EXPECT_EQ(read({piece.position, std::nullopt}).text, "a2 is longer\nb");
}

TEST_F(LogReader, BytesOverTheLimitComeWithTheNextRead) {
  print("123456");
  rename_files();
  print("789");
  std::string all;
  std::string position = read({"", 0}).position;
  print("abcdef");
  for (int i = 0; i < 3; ++i) {
    const LogPiece piece = read({position, std::nullopt}, 2);
    all += piece.text;
    position = piece.position;
  }
  EXPECT_EQ(all, "abcdef");
}

TEST_F(LogReader, AReaderThatFallsBehindResumesAtTheOldestFile) {
  print("a");
  const std::string position = read({"", 10}).position;
  for (const char* text : {"b", "c", "d", "e"}) {
    rename_files();
    print(text);
  }
  const LogPiece rest = read({position, std::nullopt});
  EXPECT_EQ(rest.text, "bcde");
  EXPECT_TRUE(rest.skipped) << "there may have been more in the file that is gone";
  EXPECT_FALSE(read({rest.position, std::nullopt}).skipped);
}

TEST_F(LogReader, RejectsAMissingFileAnInvalidPositionAndANonRegularFile) {
  EXPECT_EQ(read_log(path_, {}, kEnough).error().code, Code::NotFound);
  print("a");
  for (const char* wrong : {"x", "1", "1-", "-1", "1-2-3", "1-x", "99999999999999999999-1"}) {
    const auto piece = read_log(path_, {wrong, std::nullopt}, kEnough);
    ASSERT_FALSE(piece) << wrong;
    EXPECT_EQ(piece.error().code, Code::InvalidArgument);
  }
  const std::string pipe = dir_.file("4.log");
  ASSERT_EQ(::mkfifo(pipe.c_str(), 0600), 0);
  EXPECT_EQ(read_log(pipe, {}, kEnough).error().code, Code::PermissionDenied);
}

TEST_F(LogReader, MarksMapATimeToAPosition) {
  const auto at = [](int s) { return Instant{} + std::chrono::seconds(s); };
  LogMarks marks;
  marks.note(3, path_, at(0));  // the file does not exist yet
  print("old\n");
  marks.note(3, path_, at(10));
  marks.note(3, path_, at(20));
  print("new\n");
  marks.note(3, path_, at(30));
  EXPECT_EQ(marks.position(3, at(5)), "");
  EXPECT_EQ(marks.position(4, at(50)), "");
  EXPECT_EQ(read({marks.position(3, at(10)), std::nullopt}).text, "new\n");
  EXPECT_EQ(read({marks.position(3, at(29)), std::nullopt}).text, "new\n");
  EXPECT_EQ(read({marks.position(3, at(30)), std::nullopt}).text, "");
  marks.keep_only([](InstanceId id) { return id != 3; });
  EXPECT_EQ(marks.position(3, at(30)), "");
}

TEST_F(LogReader, OldMarksAreThinnedOut) {
  LogMarks marks;
  for (int i = 0; i < 3000; ++i) {
    print("x");
    marks.note(3, path_, Instant{} + std::chrono::seconds(i));
  }
  const auto printed_since = [&](int second) {
    return read({marks.position(3, Instant{} + std::chrono::seconds(second)), std::nullopt})
        .text.size();
  };
  EXPECT_EQ(printed_since(2999), 0U);
  EXPECT_EQ(printed_since(2900), 99U);
  // The oldest marks were thinned several times. The mark used is never later than the given time.
  EXPECT_GE(printed_since(100), 2899U);
}

}  // namespace
}  // namespace muster::workloads
