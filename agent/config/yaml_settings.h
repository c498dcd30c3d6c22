// Reads the value of one setting from a YAML document.
//
// A driver (YAML, RE2); any thread.
#pragma once

#include "agent/config/setting_table.h"
#include "base/io/yaml_reader.h"

namespace muster::agent::setting_table {

// Stores the value in the row's member, and records any problem in the document's file. Returns
// true if the document has the key.
bool read_setting(const YamlNode& document, const Row& row);

}  // namespace muster::agent::setting_table
