#include "configuration/openssl_vault.h"

#include <gtest/gtest.h>

namespace muster::configuration {
namespace {

TEST(Vault, AValueOpensOnlyWithItsKeyUnderItsNameAndUnchanged) {
  const VaultKey old{"old", {1}};
  const VaultKey next{"new", {2}};
  const Blob clear = std::make_shared<const std::string>("hunter2");
  const Sealed sealed = make_vault({old}).seal("secret db", clear).value();
  EXPECT_EQ(sealed.bytes->find(*clear), std::string::npos);
  EXPECT_NE(sealed, make_vault({old}).seal("secret db", clear).value());
  const Vault both = make_vault({next, old});
  EXPECT_EQ(*both.open("secret db", sealed).value(), *clear);
  EXPECT_EQ(both.seal("secret db", clear).value().key, "new");
  EXPECT_EQ(both.open("secret other", sealed).error().code, Code::DataLoss);
  EXPECT_EQ(make_vault({next}).open("secret db", sealed).error().code, Code::Unavailable);
  for (std::size_t size = 0; size < sealed.bytes->size(); ++size) {
    const Sealed cut{"old", std::make_shared<const std::string>(sealed.bytes->substr(0, size))};
    EXPECT_EQ(both.open("secret db", cut).error().code, Code::DataLoss);
  }
}

}  // namespace
}  // namespace muster::configuration
