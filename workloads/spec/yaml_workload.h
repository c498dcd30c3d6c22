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

struct Manifest {
  std::vector<WorkloadSpec> workloads;
  std::vector<CheckSpec> checks;     // the documents with `kind: Check`
  std::vector<std::string> origins;  // "FILE:LINE:COLUMN" of each workload, then of each check
  std::vector<std::string> empty_files{};
};

struct ManifestFile {
  std::string name;
  std::string text;
};
// One workload or check for each document, or for each item of a document that is a list; at least
// one in all. Fails with InvalidArgument, a line of text for each problem of all files, each
// `FILE:LINE:COLUMN: KEY: ...`. On success problems() of each is empty.
[[nodiscard]] Result<Manifest> parse_manifest(const std::vector<ManifestFile>& files);
[[nodiscard]] Result<Manifest> parse_manifest(std::string_view text, const std::string& file);
// The body of a request. A comment line names each file, so that errors can. Exhausted: it would
// have more than kYamlBytesMax.
[[nodiscard]] Result<std::string> join_files(const std::vector<ManifestFile>& files);
// The reverse. Text before the first such line is the file "body".
[[nodiscard]] std::vector<ManifestFile> split_files(std::string_view body);

// The same for a file without checks.
[[nodiscard]] Result<std::vector<WorkloadSpec>> parse_workloads(std::string_view text,
                                                                const std::string& file);

// Problems are recorded in the file.
[[nodiscard]] WorkloadSpec read_workload(const YamlNode& document);
// A list such as ["zone == a"].
void read_constraints(const YamlNode& from, std::vector<Constraint>& out);

}  // namespace muster::workloads
