#include "alerting/alert_outbox.h"

#include <gtest/gtest.h>

namespace muster::alerting {
namespace {

using namespace std::chrono_literals;

struct AlertOutboxTest : testing::Test {
  using Flows = std::vector<std::uint64_t>;

  void add_note(NotificationStep what, std::size_t alerts) {
    outbox.hold(7);
    outbox.add_in_parts(
        {.what = what, .flow = 7, .fingerprints = std::vector<std::string>(alerts, "a")});
  }

  AlertOutbox outbox;
  Instant now = Instant() + 1h;
};

TEST_F(AlertOutboxTest, AFlowIsReadyOnceItsCommandsAreWritten) {
  add_note(NotificationStep::Started, 1);
  outbox.add(ChangeAlerts{.ended = {"b"}});
  outbox.release_if_empty();
  EXPECT_EQ(outbox.start_write(now).size(), 2U);
  EXPECT_FALSE(outbox.may_write(now));
  EXPECT_FALSE(outbox.has_unproposed());
  EXPECT_FALSE(outbox.has_ready());
  EXPECT_EQ(outbox.finish_write(true, now + 1s), now);
  EXPECT_EQ(outbox.take_ready(), Flows{7});
  EXPECT_EQ(outbox.take_resolved(), std::vector<std::string>{"b"});
  EXPECT_EQ(outbox.deadline(), kNever);
}

TEST_F(AlertOutboxTest, AFailedWriteIsRepeatedAfterADelay) {
  add_note(NotificationStep::Started, 1);
  EXPECT_EQ(outbox.start_write(now).size(), 1U);
  EXPECT_FALSE(outbox.finish_write(false, now));
  EXPECT_TRUE(outbox.last_write_failed());
  EXPECT_FALSE(outbox.has_ready());
  EXPECT_FALSE(outbox.may_write(now));
  now += AlertOutbox::kWriteAgain;
  EXPECT_EQ(outbox.deadline(), now);
  EXPECT_EQ(outbox.start_write(now).size(), 1U);
  EXPECT_TRUE(outbox.finish_write(true, now));
  EXPECT_EQ(outbox.take_ready(), Flows{7});
}

TEST_F(AlertOutboxTest, ALargeNoteTakesSeveralWritesUnlessItIsAboutResolvedAlerts) {
  add_note(NotificationStep::Started, AlertOutbox::kNotedAtOnceMax + 1);
  for (int part = 0; part < 2; ++part) {
    EXPECT_FALSE(outbox.has_ready());
    EXPECT_EQ(outbox.start_write(now).size(), 1U);
    EXPECT_TRUE(outbox.finish_write(true, now));
  }
  EXPECT_TRUE(outbox.has_ready());
  add_note(NotificationStep::Finished, AlertOutbox::kNotedAtOnceMax + 1);
  EXPECT_EQ(outbox.size(), 1U);
}

TEST_F(AlertOutboxTest, AFlowThatIsReleasedEarlyIsReadyOnlyOnce) {
  add_note(NotificationStep::Started, 1);
  EXPECT_EQ(outbox.start_write(now).size(), 1U);
  outbox.hold(8);
  outbox.release_unwritten(now);
  EXPECT_EQ(outbox.take_ready(), (Flows{7, 8}));
  EXPECT_TRUE(outbox.finish_write(true, now));
  EXPECT_FALSE(outbox.has_ready());
}

}  // namespace
}  // namespace muster::alerting
