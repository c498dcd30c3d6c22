#include "workloads/spec/unit_validation.h"

#include <functional>

#include <gtest/gtest.h>

#include "workloads/spec/workload_check.h"

namespace muster::workloads {
namespace {

WorkloadSpec of_unit(const std::string& unit) {
  WorkloadSpec spec;
  spec.name = "db";
  spec.driver = "systemd";
  spec.unit = unit;
  return spec;
}

WorkloadSpec of_command() {
  WorkloadSpec spec = of_unit("");
  spec.command = {"/usr/bin/web"};
  return spec;
}

TEST(UnitValidation, AcceptsAUnitATemplateAndACommand) {
  EXPECT_TRUE(problems(of_unit("postgresql.service")).empty());
  EXPECT_TRUE(problems(of_unit("web@.service")).empty());
  WorkloadSpec command = of_command();
  command.dynamic_user = command.delegate = true;
  command.env["A"] = "b";
  command.limits.pids = 10;
  EXPECT_TRUE(problems(command).empty());
}

struct BadUnit {
  const char* path;
  const char* what;
  std::function<void(WorkloadSpec&)> change;
};

TEST(UnitValidation, ReportsKeysThatConflictWithAUnit) {
  const BadUnit cases[] = {
      {"unit", "is not the name of a service", [](auto& s) { s.unit = "postgresql"; }},
      {"unit", "is muster itself", [](auto& s) { s.unit = "muster.service"; }},
      {"unit", "needs for itself", [](auto& s) { s.unit = "dbus.service"; }},
      {"command", "beside unit", [](auto& s) { s.command = {"/bin/db"}; }},
      {"env", "in its own file", [](auto& s) { s.env["A"] = "b"; }},
      {"user", "in its own file", [](auto& s) { s.user = "db"; }},
      {"dynamicUser", "in its own file", [](auto& s) { s.dynamic_user = true; }},
      {"delegate", "in its own file", [](auto& s) { s.delegate = true; }},
      {"workingDir", "in its own file", [](auto& s) { s.working_dir = "/srv"; }},
      {"limits", "in its own file", [](auto& s) { s.limits.memory_bytes = 1 << 20; }},
      {"unit", "takes driver: systemd", [](auto& s) { s.driver = "process"; }},
  };
  for (const BadUnit& one : cases) {
    WorkloadSpec spec = of_unit("postgresql.service");
    one.change(spec);
    const std::vector<Problem> found = problems(spec);
    ASSERT_EQ(found.size(), 1U) << one.what;
    EXPECT_EQ(found[0].path, one.path);
    EXPECT_NE(found[0].what.find(one.what), std::string::npos) << found[0].what;
  }
}

TEST(UnitValidation, ACommandHasEitherAUserOrADynamicUser) {
  WorkloadSpec spec = of_command();
  spec.user = "web";
  EXPECT_TRUE(problems(spec).empty());
  spec.dynamic_user = true;
  ASSERT_EQ(problems(spec).size(), 1U);
  EXPECT_EQ(problems(spec)[0].path, "user");
  spec.user.clear();
  spec.driver = "process";
  ASSERT_EQ(problems(spec).size(), 1U);
  EXPECT_EQ(problems(spec)[0].path, "dynamicUser");
}

TEST(UnitValidation, WithoutAUnitThereHasToBeACommand) {
  ASSERT_EQ(problems(of_unit("")).size(), 1U);
  EXPECT_EQ(problems(of_unit(""))[0].path, "command");
}

}  // namespace
}  // namespace muster::workloads
