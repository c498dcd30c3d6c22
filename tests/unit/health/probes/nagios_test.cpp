#include "health/probes/nagios.h"

#include <gtest/gtest.h>

namespace muster::health {
namespace {

TEST(NagiosPlugin, ItsExitStatusIsTheState) {
  using enum CheckState;
  for (const auto& [code, state] :
       {std::pair{0, Passing}, {1, Warning}, {2, Failing}, {3, Unknown}, {127, Failing}})
    EXPECT_EQ(read_plugin_result(code, "").state, state) << code;
  EXPECT_EQ(read_plugin_result(2, "").message, "exit 2");
  EXPECT_EQ(read_plugin_result(127, "sh: not found\n").message, "exit 127: sh: not found");
}

TEST(NagiosPlugin, PerformanceDataOfAllLinesIsConvertedToBaseUnits) {
  const ProbeResult result =
      read_plugin_result(0,
                         "DISK OK - 3 free | /=2MB;5;6;0;8 'it''s a=b'=1,5ms\nmore text\nlast | "
                         "use=50%;;\nlost=U /=1 n=-3\n");
  EXPECT_EQ(result.message, "DISK OK - 3 free");
  const std::vector<PerformanceValue> expected{{"/", "bytes", 2 << 20},
                                               {"it's a=b", "seconds", 0.0015},
                                               {"use", "ratio", 0.5},
                                               {"n", "", -3}};
  EXPECT_EQ(result.performance, expected);
}

}  // namespace
}  // namespace muster::health
