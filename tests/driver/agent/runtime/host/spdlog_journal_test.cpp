// Tests that the log is readable, and that untrusted text cannot forge log lines.
#include "agent/runtime/host/spdlog_journal.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string>

#include <gtest/gtest.h>

#include "agent/config/posix_file_stamp.h"
#include "agent/runtime/host/sd_journal.h"

namespace muster::agent {
namespace {

std::string logged(const std::string& format, const std::string& text) {
  testing::internal::CaptureStderr();
  open_journal("info", format, "n1");
  say(Level::Warning, text);
  const std::string line = testing::internal::GetCapturedStderr();
  return line.substr(line.find(format == "json" ? "\"text\"" : " W "));
}

TEST(JournalTest, EscapesControlCharactersButNotQuotes) {
  EXPECT_EQ(logged("text", "a cluster called \"prod\""), " W n1: a cluster called \"prod\"\n");
  EXPECT_EQ(logged("text", "a\nb\x1b[2J \\\" \\n"), " W n1: a\\nb\\u001b[2J \\\\\" \\\\n\n");
  EXPECT_EQ(logged("json", "called \"prod\""), "\"text\":\"called \\\"prod\\\"\"}\n");
}

TEST(JournalTest, ANewLevelAppliesAtOnce) {
  testing::internal::CaptureStderr();
  open_journal("error", "text", "n1");
  say(Level::Info, "one");
  set_journal("info", "text");
  say(Level::Info, "two");
  set_journal("error", "text");
  say(Level::Warning, "three");
  const std::string lines = testing::internal::GetCapturedStderr();
  EXPECT_TRUE(lines.ends_with(" I n1: two\n")) << lines;
  EXPECT_EQ(lines.find("one"), std::string::npos);
}

TEST(JournalTest, ABlockedLogQueuesUpToALimitAndCountsDroppedLines) {
  testing::internal::CaptureStderr();
  open_journal("info", "text", "n1");
  {
    const JournalThread thread;
    ::flockfile(stderr);
    for (int i = 0; i < 100; ++i) say(Level::Info, std::string(100'000, 'x'));
    EXPECT_FALSE(JournalThread::flush(std::chrono::milliseconds(1)));
    ::funlockfile(stderr);
  }
  const std::string lines = testing::internal::GetCapturedStderr();
  const auto written = std::ranges::count(lines, 'x') / 100'000;
  long missing = 0;
  for (auto at = lines.find(" E n1: "); at != lines.npos; at = lines.find(" E n1: ", at + 1))
    missing += std::stol(lines.substr(at + 7, 3));
  EXPECT_LE(written, 84);  // a full queue, and another that the writer thread has taken
  EXPECT_EQ(written + missing, 100);
}

TEST(JournalTest, StderrIsTheJournalOnlyIfJournalStreamMatchesIt) {
  const auto own = stamp_of("/proc/self/fd/2");
  ASSERT_TRUE(own);
  const std::string name = std::to_string(own->device) + ":" + std::to_string(own->number);
  ::unsetenv("JOURNAL_STREAM");
  EXPECT_FALSE(stderr_is_journal());
  ::setenv("JOURNAL_STREAM", name.c_str(), 1);
  EXPECT_TRUE(stderr_is_journal());
  ::setenv("JOURNAL_STREAM", (name + "1").c_str(), 1);
  EXPECT_FALSE(stderr_is_journal());
  ::unsetenv("JOURNAL_STREAM");
}

}  // namespace
}  // namespace muster::agent
