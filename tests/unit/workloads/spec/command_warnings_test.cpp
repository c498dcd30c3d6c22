#include "workloads/spec/command_warnings.h"

#include <gtest/gtest.h>

namespace muster::workloads {
namespace {

std::size_t warnings_of(std::vector<std::string> command) {
  WorkloadSpec spec;
  spec.command = std::move(command);
  return command_warnings(spec).size();
}

TEST(CommandWarnings, ShellSyntaxIsFound) {
  EXPECT_EQ(warnings_of({"/bin/echo", "rows", ">", "/tmp/dump", "2>&1"}), 1U);
  EXPECT_EQ(warnings_of({"/bin/echo", ">/dev/null"}), 1U);
  EXPECT_EQ(warnings_of({"/bin/a", "&&", "/bin/b"}), 1U);
  EXPECT_EQ(warnings_of({"cd /srv && ./backup"}), 1U);
  EXPECT_EQ(warnings_of({"/usr/bin/nginx -g daemon"}), 1U);
}

TEST(CommandWarnings, OrdinaryCommandsHaveNone) {
  EXPECT_EQ(warnings_of({}), 0U);
  EXPECT_EQ(warnings_of({"/bin/sh", "-c", "a > b 2>&1"}), 0U);
  EXPECT_EQ(warnings_of({"/opt/my app/run", "--filter", ">5"}), 0U);
  EXPECT_EQ(warnings_of({"/usr/bin/find", "/tmp", "-exec", "rm", "{}", ";"}), 0U);
  EXPECT_EQ(warnings_of({"/usr/bin/ssh", "host", "a", "|", "b"}), 0U);
}

TEST(CommandWarnings, AWarningNamesTheKey) {
  WorkloadSpec spec;
  spec.name = "web";
  spec.readiness.emplace().command = {"/bin/check", "|", "grep", "ok"};
  ASSERT_EQ(command_warnings(spec).size(), 1U);
  EXPECT_TRUE(command_warnings(spec).front().starts_with("readiness.exec.command of web "));
}

TEST(CommandWarnings, MemoryWithoutAUnitIsNamed) {
  WorkloadSpec spec;
  spec.name = "web";
  spec.resources.memory_bytes = 512;
  EXPECT_EQ(command_warnings(spec),
            std::vector<std::string>{
                "resources.memory of web is only 512 bytes: write a unit, such as 512MiB"});
  spec.resources.memory_bytes <<= 20;
  EXPECT_TRUE(command_warnings(spec).empty());
}

}  // namespace
}  // namespace muster::workloads
