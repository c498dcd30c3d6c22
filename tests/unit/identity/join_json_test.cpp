#include "identity/join_json.h"

#include <gtest/gtest.h>

namespace muster::identity {
namespace {

TEST(JoinError, AdviceIsAddedOnlyIfARetryMayHelp) {
  constexpr const char* kProblem = R"({"title": "t", "detail": "d", "next": "retry"})";
  EXPECT_EQ(join_error(409, kProblem).code, Code::Conflict);
  EXPECT_EQ(join_error(409, kProblem).text, "d");
  EXPECT_EQ(join_error(503, kProblem).code, Code::Unavailable);
  EXPECT_EQ(join_error(503, kProblem).text, "d; retry");
}

TEST(JoinError, ABodyThatIsNoProblemIsNotShown) {
  EXPECT_EQ(join_error(502, "<html>").text, "the master answered 502");
}

}  // namespace
}  // namespace muster::identity
