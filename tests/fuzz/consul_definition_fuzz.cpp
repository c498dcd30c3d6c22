// Fuzzes the parsers of Consul service and check definitions. An accepted definition must also pass
// the coordinator's validation, and a request body of the API must never run a program.
#include <cstddef>
#include <cstdint>

#include "workloads/spec/check_rules.h"
#include "workloads/spec/consul_definition.h"
#include "workloads/spec/registration_rules.h"

namespace {

void require_valid(const muster::CheckSpec& check, bool may_run_programs) {
  CHECK(muster::workloads::problems(check).empty());
  CHECK(may_run_programs || !is_local(check.probe.kind));
}

void require_valid(const muster::RegisterService& command, bool may_run_programs) {
  CHECK(muster::workloads::problems(command.service).empty());
  for (const muster::CheckSpec& check : command.checks) {
    require_valid(check, may_run_programs);
    CHECK(check.registered->service_id == command.service.id);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster::workloads;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  ConsulProblems of_service;
  const auto service = read_consul_service(text, "n1", of_service);
  if (of_service.all.empty()) require_valid(service, false);
  ConsulProblems of_check;
  const auto check = read_consul_check(text, "n1", of_check);
  if (of_check.all.empty()) require_valid(check, false);
  if (!is_consul_file(text)) return 0;
  const auto file = read_consul_file(text, "file", "n1");
  if (!file) return 0;
  for (const auto& one : file->services) require_valid(one, true);
  for (const auto& one : file->checks) require_valid(one, true);
  return 0;
}
