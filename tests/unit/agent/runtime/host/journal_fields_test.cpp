// Tests the fields of a log message in systemd's journal.
#include "agent/runtime/host/journal_fields.h"

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

using Fields = std::vector<std::string>;

TEST(JournalFields, HaveThePriorityThatJournalctlFiltersBy) {
  EXPECT_EQ(journal_fields(Level::Error, "a", {}),
            (Fields{"PRIORITY=3", "SYSLOG_IDENTIFIER=muster", "MESSAGE=a"}));
  EXPECT_EQ(journal_fields(Level::Warning, "a", {}).front(), "PRIORITY=4");
  EXPECT_EQ(journal_fields(Level::Info, "a", {}).front(), "PRIORITY=6");
}

TEST(JournalFields, NameTheSubjectOfTheMessage) {
  const Fields fields = journal_fields(Level::Info, "a", {"web", 7, {}});
  EXPECT_EQ(Fields(fields.begin() + 3, fields.end()),
            (Fields{"MUSTER_WORKLOAD=web", "MUSTER_INSTANCE=7"}));
  EXPECT_EQ(journal_fields(Level::Info, "a", {.node = "n2"}).back(), "MUSTER_NODE=n2");
}

TEST(JournalFields, UntrustedTextStaysInItsField) {
  const Fields fields =
      journal_fields(Level::Info, "he said \"a\nPRIORITY=0\x1b[2J\"", {.node = "x\nPRIORITY=0"});
  EXPECT_EQ(fields[2], "MESSAGE=he said \"a\\nPRIORITY=0\\u001b[2J\"");
  EXPECT_EQ(fields[3], "MUSTER_NODE=x\nPRIORITY=0");  // the journal stores a field with its length
}

}  // namespace
}  // namespace muster::agent
