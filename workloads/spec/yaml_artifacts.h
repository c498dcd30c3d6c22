// Reads the key `artifacts` of a workload.
//
// A driver (base/io/yaml_reader.h); used by workloads/spec/yaml_workload.cpp.
#pragma once

#include "base/io/yaml_reader.h"
#include "base/model/artifact.h"

namespace muster::workloads {

void read_artifacts(const YamlNode& from, Artifacts& out);

}  // namespace muster::workloads
