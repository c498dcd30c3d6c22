// How does a file of workloads become specs?
//
// A driver (yaml-cpp through base/io/yaml_reader.h). Keys are in camelCase as in Kubernetes, whose
// probe fields they are (systemd/examples/web.yaml shows all). Any thread. It runs in the command
// line tool; the coordinator checks a spec again with workloads/spec/workload_check.h.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/io/yaml_reader.h"
#include "base/model/check.h"
#include "base/model/workload.h"

namespace muster::workloads {

inline constexpr std::size_t kDocumentsMax = 1000;  // workloads and checks in one file

struct Manifest {
  std::vector<WorkloadSpec> workloads;
  std::vector<CheckSpec> checks;  // the documents with `kind: Check`
};

// One workload or check a document, at least one. Fails with InvalidArgument, a line of text for
// each problem of all documents, each `FILE:LINE:COLUMN: KEY: ...`. On success problems() of each
// is empty.
[[nodiscard]] Result<Manifest> parse_manifest(std::string_view text, const std::string& file);
// The same for a file without checks.
[[nodiscard]] Result<std::vector<WorkloadSpec>> parse_workloads(std::string_view text,
                                                                const std::string& file);
// The same for the file at `path`; fails also as read_yaml_text() does.
[[nodiscard]] Result<std::vector<WorkloadSpec>> load_workloads(const std::string& path);

// A list such as ["zone == a"].
void read_constraints(const YamlNode& from, std::vector<Constraint>& out);

}  // namespace muster::workloads
