// Reads the keys `env`, `files` and `onFileChange` of a workload.
//
// A driver (base/io/yaml_reader.h); used by workloads/spec/yaml_workload.cpp.
#pragma once

#include <map>
#include <string>

#include "base/io/yaml_reader.h"
#include "base/model/workload.h"

namespace muster::workloads {

// Accepts a mapping of names to values, a list of {name, value} as in Kubernetes, or a list of
// NAME=VALUE as in Compose. A value is text, {secret: NAME} or, with `templates`, {template: TEXT}.
void read_env(const YamlNode& from, std::map<std::string, std::string>& out,
              std::map<std::string, std::string>& secrets,
              std::map<std::string, std::string>* templates = nullptr);
void read_secret_name(const YamlNode& from, std::string& out);  // reads {secret: NAME}
void read_signal(const YamlNode& from, std::string& out);       // quit becomes SIGQUIT
void read_files(const YamlNode& from, std::map<std::string, FileSpec>& out);
void read_reaction(const YamlNode& from, OnFileChange& out);

}  // namespace muster::workloads
