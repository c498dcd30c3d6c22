// Reads a YAML document with `kind: Check`.
//
// A driver (base/io/yaml_reader.h), for parse_manifest(). Problems are recorded in the YamlFile.
#pragma once

#include "base/io/yaml_reader.h"
#include "base/model/check.h"

namespace muster::workloads {

[[nodiscard]] bool is_check_document(const YamlNode& document);
[[nodiscard]] CheckSpec read_check(const YamlNode& document);

}  // namespace muster::workloads
