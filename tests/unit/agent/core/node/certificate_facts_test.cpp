#include "agent/core/node/certificate_facts.h"

#include <gtest/gtest.h>

#include "tests/unit/agent/core/node/node_parts_fixture.h"

namespace muster::agent {
namespace {

struct CertificateFactsTest : NodePartsFixture {
  CertificateFacts facts{self, OwnCertificate{"a1", wall.wall, wall.wall + 1000h}, wall, session,
                         effects};
};

TEST_F(CertificateFactsTest, IgnoresOlderFacts) {
  rpc::Facts update;
  update.revision = 7;
  EXPECT_TRUE(facts.accept(update));
  update.revision = 6;
  EXPECT_FALSE(facts.accept(update));
  facts.install();
  EXPECT_EQ(emitted<InstallFacts>().at(0).facts.revision, 7U);
}

TEST_F(CertificateFactsTest, ReportsARefusedCaAndRetriesEveryMinute) {
  connect();
  const FactsStored refused{7, 0, "", {}, false, "the CA is not valid yet"};
  facts.on(refused, now);
  EXPECT_EQ(emitted<Notice>().size(), 1U);
  EXPECT_EQ(sent<rpc::FactsInstalled>().at(0).refused, refused.refused);

  facts.tick(now + 59s);
  EXPECT_TRUE(emitted<InstallFacts>().empty());
  facts.tick(now + 60s);
  EXPECT_EQ(emitted<InstallFacts>().size(), 1U);
  facts.on(refused, now + 60s);
  EXPECT_TRUE(emitted<Notice>().empty());
  facts.on_clock_set(now + 61s);
  EXPECT_EQ(emitted<InstallFacts>().size(), 1U);
}

TEST_F(CertificateFactsTest, RenewsACertificateOfAnOutdatedCa) {
  connect();
  facts.on(FactsStored{7, 0, "", {}, true}, now);
  EXPECT_FALSE(facts.renew(now));
  EXPECT_EQ(emitted<MakeCertificateRequest>().size(), 1U);
  facts.on(CertificateRequestMade{std::string("request")}, now);
  ASSERT_TRUE(facts.renew(now));
  facts.send_request(3, now);
  EXPECT_EQ(sent<rpc::Renew>().size(), 1U);
  ASSERT_TRUE(facts.waits_for(3));

  rpc::WriteReply reply;
  reply.ok = true;
  reply.outcome.text = "certificate";
  facts.on_renewed(reply, now);
  EXPECT_FALSE(facts.renew(now));
  EXPECT_EQ(emitted<StoreCertificate>().at(0).certificate, "certificate");
  facts.on(CertificateStored{OwnCertificate{"b2", wall.wall, wall.wall + 2000h}}, now);
  EXPECT_EQ(sent<rpc::FactsInstalled>().at(0).serial, "b2");
}

}  // namespace
}  // namespace muster::agent
