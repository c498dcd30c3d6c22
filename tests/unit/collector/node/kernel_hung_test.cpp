#include "collector/node/kernel_hung.h"

#include <gtest/gtest.h>

#include "tests/unit/collector/families.h"

namespace muster::collector {
namespace {

TEST(KernelHung, TheNumberOfTasksIsACounter) {
  const auto families = parse_kernel_hung("42\n");
  EXPECT_EQ(samples_text(families), "node_kernel_hung_tasks_total 42\n");
  ASSERT_TRUE(families);
  EXPECT_EQ(families->front().type, MetricType::Counter);
  expect_refusal(parse_kernel_hung("-1\n"), "kernel_hung", "is not a number");
}

}  // namespace
}  // namespace muster::collector
