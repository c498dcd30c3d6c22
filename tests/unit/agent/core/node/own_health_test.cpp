#include "agent/core/node/own_health.h"

#include <gtest/gtest.h>

#include "tests/unit/agent/core/node/node_parts_fixture.h"

namespace muster::agent {
namespace {

struct OwnHealthTest : NodePartsFixture {
  OwnHealth own{wall, membership.swim(), session, effects};
};

TEST_F(OwnHealthTest, LogsAComponentsFaultOnceAndItsEnd) {
  own.on(ComponentChanged{"dns", "port in use"}, now);
  own.on(ComponentChanged{"dns", "port in use"}, now);
  own.on(ComponentChanged{"dns", ""}, now);
  const auto lines = emitted<Notice>();
  ASSERT_EQ(lines.size(), 2U);
  EXPECT_EQ(lines[0].text, "dns: port in use");
  EXPECT_EQ(lines[1].text, "dns works");
}

TEST_F(OwnHealthTest, PassesFaultsToTheSessionAndToViews) {
  own.on(ComponentChanged{"dns", "port in use"}, now);
  own.report(supervisor.cache(), self, now);
  EXPECT_EQ(session.health().components.size(), 1U);
  View view;
  own.describe(view);
  EXPECT_EQ(view.components.at("dns").trouble, "port in use");
}

}  // namespace
}  // namespace muster::agent
