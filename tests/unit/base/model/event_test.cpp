#include "base/model/event.h"

#include <array>
#include <set>

#include <gtest/gtest.h>

#include "base/model/legacy_texts.h"

namespace muster {
namespace {

std::string rendered(std::string_view wording, const EventFields& fields) {
  const std::array messages{EventMessage{"kind", wording}};
  return render_event(messages, "kind", fields);
}

TEST(EventText, ASectionIsShownOnlyWithAllItsFields) {
  EXPECT_EQ(rendered("a[ {x}-{y}] b[{?flag}!]", {{"x", "1"}}), "a b");
  EXPECT_EQ(rendered("a[ {x}-{y}] b[{?flag}!]", {{"x", "1"}, {"y", "2"}, {"flag", "true"}}),
            "a 1-2 b!");
}

TEST(EventText, RendersPluralsAndTheActor) {
  EXPECT_EQ(rendered("{n} {n|move|moves}{actor}", {{"n", "1"}}), "1 move");
  EXPECT_EQ(rendered("{n} {n|move|moves}{actor}", {{"n", "2"}, {"by", "ann"}, {"from", "ip"}}),
            "2 moves by ann from ip");
}

TEST(EventText, AValueIsNeverReadAsATemplate) {
  EXPECT_EQ(rendered("{a}[: {b}]", {{"a", "{b}["}, {"b", "]{a}"}}), "{b}[: ]{a}");
}

TEST(EventText, AnEventOfANewerMasterShowsItsFields) {
  const EventRecord event{1, {}, "new-kind", "node/n1", "", {{"node", "n1"}}};
  EXPECT_EQ(event.text(), "new-kind node=n1");
}

TEST(EventText, EachFrozenMessageHasACurrentMessage) {
  std::set<std::string_view> keys;
  for (const EventMessage& message : event_messages())
    EXPECT_TRUE(keys.insert(message.key).second) << message.key;
  for (const EventMessage& message : frozen_event_messages())
    EXPECT_TRUE(keys.contains(message.key)) << message.key;
}

TEST(LegacyEvent, GetsTheFieldsThatCodeReads) {
  const EventRecord placed{
      1, {}, "placed", "instance/9", "instance 9 of on on n2 placed: fewest; replaces instance 4"};
  EXPECT_EQ(
      placed.fields(),
      (EventFields{{"instance", "9"}, {"workload", "on"}, {"node", "n2"}, {"replaces", "4"}}));
  const EventRecord backoff{2,
                            {},
                            "instance-backoff",
                            "instance/9",
                            "instance 9 of web on n2 is backoff: exit 3, next start after 2s"};
  EXPECT_EQ(backoff.reason(), "exit 3");
  const EventRecord activated{
      3,
      {},
      "activated",
      "instance/2",
      "instance 2 of db on n2 is to be the active one: instance 1 on n1 is lost with its node"};
  EXPECT_EQ(activated.replaces(), 1U);
  EXPECT_EQ(activated.field("lost_node"), "n1");
  const EventRecord elected{4,
                            {},
                            "coordinator-elected",
                            "node/n2",
                            "n2 is coordinator in term 7, after n1 (it asked this one)"};
  EXPECT_EQ(elected.fields(),
            (EventFields{{"node", "n2"}, {"previous", "n1"}, {"handed_over", "true"}}));
}

TEST(LegacyEvent, ATruncatedSentenceStillYieldsItsInstance) {
  const std::string whole = "instance 9 of web on n2 is backoff: exit 3, next start after 2s";
  for (std::size_t size = 0; size <= whole.size(); ++size) {
    const EventRecord event{1, {}, "instance-backoff", "instance/9", whole.substr(0, size)};
    EXPECT_EQ(event.instance(), 9U) << size;
  }
}

}  // namespace
}  // namespace muster
