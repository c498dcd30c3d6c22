#include "api/redaction.h"

#include <cctype>
#include <string>

#include <gtest/gtest.h>

#include "identity/token.h"

namespace muster::agent {
namespace {

const std::string kRandom = "an id" + std::string("and a secret of 20 b");
const identity::ApiToken kApi = identity::api_token(kRandom);
const identity::JoinToken kJoin =
    identity::join_token(NodeRole::Master, std::string(64, 'a'), kRandom);

TEST(Redaction, KeepsTheKindAndIdOfAToken) {
  EXPECT_EQ(without_secrets("no \"" + identity::text_of(kApi) + "\" here"),
            "no \"MUSTER-1-api-" + kApi.id + "-...\" here");
  EXPECT_EQ(without_secrets(identity::text_of(kJoin)), "MUSTER-1-master-" + kJoin.id + "-...");
  for (const std::string text : {"", "web-1", "MUSTER", "muster-1", "100%", "%4"}) {
    EXPECT_EQ(without_secrets(text), text);
  }
}

TEST(Redaction, RemovesTheSecretOfATruncatedOrEncodedToken) {
  const std::string whole = identity::text_of(kApi);
  const std::string until_id = "MUSTER-1-api-" + kApi.id + "-";
  for (std::size_t size = until_id.size() + 1; size <= whole.size(); ++size) {
    EXPECT_EQ(without_secrets(whole.substr(0, size)), until_id + "...");
  }
  EXPECT_EQ(without_secrets("/x?" + whole + "&" + whole),
            "/x?" + until_id + "...&" + until_id + "...");
  std::string lower, encoded;
  for (const char c : whole) {
    lower += static_cast<char>(std::tolower(c));
    encoded += c == '-' ? "%2D" : c == 'M' ? "%4d" : std::string(1, c);
  }
  for (const std::string& text : {lower, encoded}) {
    EXPECT_EQ(without_secrets(text).find(kApi.secret.substr(0, 4)), std::string::npos) << text;
    EXPECT_EQ(without_secrets(lower).size(), until_id.size() + 3);
  }
  // It is unknown which part of these tokens is missing, so the rest is redacted.
  EXPECT_EQ(without_secrets("MUSTER-1-" + kApi.secret), "MUSTER-1-...");
  EXPECT_EQ(without_secrets("MUSTER-1-api-" + kApi.secret), "MUSTER-1-api-...");
}

TEST(Redaction, KeepsOnlyTheNamesOfUnknownParameters) {
  EXPECT_EQ(redacted_target("/v1/kv", "prefix=a/&access_token=x&limit=1&b&=c", "prefix,limit"),
            "/v1/kv?prefix=a/&access_token=...&limit=1&b&=...");
  EXPECT_EQ(redacted_target("/v1/kv", "", "prefix"), "/v1/kv");
  const std::string whole = identity::text_of(kApi);
  const std::string shown = "MUSTER-1-api-" + kApi.id + "-...";
  EXPECT_EQ(redacted_target("/v1/tokens/" + whole, whole + "&prefix=" + whole, "prefix"),
            "/v1/tokens/" + shown + "?" + shown + "&prefix=" + shown);
}

}  // namespace
}  // namespace muster::agent
