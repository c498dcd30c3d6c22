#include "agent/http/answer_budget.h"

#include <array>
#include <vector>

#include <gtest/gtest.h>

namespace muster::agent {
namespace {

using namespace std::chrono_literals;

TEST(AnswerBudget, EvictsStalledClientsButNotReadingClients) {
  AnswerBudget budget;
  std::array<int, 4> answers{};
  std::vector<std::size_t> evicted;
  const auto claim = [&](std::size_t answer, Instant now) {
    return budget.claim({&answers.at(answer), std::size_t{1} << 30,
                         [&evicted, answer] { evicted.push_back(answer); }},
                        now);
  };
  const Instant began{1h};
  auto reading = claim(0, began);
  const auto stalled = claim(1, began);
  const auto shares_its_answer = claim(1, began);
  ASSERT_TRUE(reading && stalled && shares_its_answer);
  EXPECT_FALSE(claim(2, began + 500ms));
  EXPECT_TRUE(budget.claim({&answers[3], AnswerBudget::kSmallAnswerMax, [] {}}, began + 500ms));
  reading->on_read(began + 900ms);
  const auto next = claim(2, began + 1s);
  EXPECT_TRUE(next);
  EXPECT_EQ(evicted, (std::vector<std::size_t>{1, 1}));
  EXPECT_FALSE(claim(3, began + 1s));
  reading.reset();
  EXPECT_TRUE(claim(3, began + 1s));
}

}  // namespace
}  // namespace muster::agent
