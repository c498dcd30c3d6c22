// How does a workload's YAML say what is measured, and what is tolerated?
//
// A driver (base/io/yaml_reader.h); a part of workloads/spec/yaml_workload.cpp.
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
// "gpu=yes:NoSchedule", or {key, operator, value, effect} as Kubernetes has it.
void read_tolerations(const YamlNode& from, std::vector<Toleration>& out);
void read_zone(const YamlNode& from, std::string& out);

// Before the keys of a workload are read: what other tools call those of these parts.
void name_foreign_rules(const YamlNode& document);
// After: what `job` says of the others.
void complete_job(const YamlNode& document, WorkloadSpec& spec);

}  // namespace muster::workloads
