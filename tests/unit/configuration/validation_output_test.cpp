#include "configuration/validation_output.h"

#include <gtest/gtest.h>

namespace muster::configuration {
namespace {

TEST(ValidationOutput, KeepsTheLastLinesWithoutTheTemporaryDirectory) {
  EXPECT_EQ(summary_of_output("one\ntwo\r\n\nbad in /run/7/a:3\n\x1b[0mfailed\n", "/run/7", {}),
            "two; bad in $(MUSTER_FILES)/a:3;  [0mfailed");
}

TEST(ValidationOutput, HidesSecretsAndPartsOfSecrets) {
  EXPECT_EQ(summary_of_output("unknown \"horse\", abc, line2", "/d",
                              {"correct horse", "abc\n", "line1\nline2"}),
            "unknown \"<secret>\", <secret>, <secret>");
  EXPECT_EQ(summary_of_output("passwords", "/d", {"pass", "password"}), "<secret>s");
}

}  // namespace
}  // namespace muster::configuration
