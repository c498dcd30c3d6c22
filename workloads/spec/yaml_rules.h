// Reads the values under a workload's `update`, `scale`, `job` and `tolerations`.
//
// A driver (base/io/yaml_reader.h); used by workloads/spec/yaml_workload.cpp.
#pragma once

#include <string>
#include <vector>

#include "base/io/yaml_reader.h"
#include "base/model/workload.h"

namespace muster::workloads {

void read_threshold(const YamlNode& from, Threshold& out);  // 20% or off
void read_portion(const YamlNode& from, Portion& out);      // 3 or 25%
void read_gates(const YamlNode& from, std::vector<Gate>& out);
void read_targets(const YamlNode& from, std::vector<ScaleTarget>& out);
// Accepts "gpu=yes:NoSchedule", or {key, operator, value, effect} as in Kubernetes.
void read_tolerations(const YamlNode& from, std::vector<Toleration>& out);
void read_zone(const YamlNode& from, std::string& out);

// Registers hints for the names that other tools give these keys. Call it before reading the keys.
void add_foreign_key_hints(const YamlNode& document);
// Applies what `job` implies for the other keys. Call it after reading the keys.
void complete_job(const YamlNode& document, WorkloadSpec& spec);

}  // namespace muster::workloads
