#include "configuration/openssl_vault.h"

#include <gtest/gtest.h>

namespace muster::configuration {
namespace {

TEST(Vault, DecryptionNeedsTheRightKeyTheRightNameAndUnchangedBytes) {
  const VaultKey old{"old", {1}};
  const VaultKey next{"new", {2}};
  const Blob plaintext = std::make_shared<const std::string>("hunter2");
  const EncryptedValue encrypted = make_vault({old}).encrypt("secret db", plaintext).value();
  EXPECT_EQ(encrypted.bytes->find(*plaintext), std::string::npos);
  EXPECT_NE(encrypted, make_vault({old}).encrypt("secret db", plaintext).value());
  const Vault both = make_vault({next, old});
  EXPECT_EQ(*both.decrypt("secret db", encrypted).value(), *plaintext);
  EXPECT_EQ(both.encrypt("secret db", plaintext).value().key, "new");
  EXPECT_EQ(both.decrypt("secret other", encrypted).error().code, Code::DataLoss);
  EXPECT_EQ(make_vault({next}).decrypt("secret db", encrypted).error().code, Code::Unavailable);
  for (std::size_t size = 0; size < encrypted.bytes->size(); ++size) {
    const EncryptedValue cut{"old",
                             std::make_shared<const std::string>(encrypted.bytes->substr(0, size))};
    EXPECT_EQ(both.decrypt("secret db", cut).error().code, Code::DataLoss);
  }
}

}  // namespace
}  // namespace muster::configuration
