// Types and functions that the `muster alerts` subcommands share.
//
// A driver (files, stdout), only for cli_*.cpp.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "alerting/alerting_config.h"
#include "cli/cli_groups.h"

namespace muster::agent {

struct AlertFile {
  std::string text;  // with its template files attached
  std::shared_ptr<const alerting::AlertingConfig> config;
  std::vector<std::string> advice;  // likely mistakes, each with its position
};
// Reads an alerting configuration from a file, or from standard input for `-`. Errors name the
// file, line and column.
[[nodiscard]] Result<AlertFile> read_alert_file(const std::string& path);

// Formats a response of GET /v1/alerts/ID for the terminal.
[[nodiscard]] std::string alert_text(const nlohmann::json& alert);

// These add subcommands to `muster alerts`.
void add_alerting_config_commands(CLI::App& alerts, Chosen& chosen);  // cli_alerting_config.cpp
void add_alert_render(CLI::App& alerts, Chosen& chosen);              // cli_alert_render.cpp
void add_preview(CLI::App& alerts, Chosen& chosen);                   // cli_preview.cpp

}  // namespace muster::agent
