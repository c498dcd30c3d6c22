// Types and functions that the `muster alerts` subcommands share.
//
// A driver (files, stdout), only for cli_*.cpp.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "agent/cli/cli_groups.h"
#include "alerting/document.h"

namespace muster::agent {

struct AlertFile {
  std::string text;  // with its template files attached
  std::shared_ptr<const alerting::Document> document;
  std::vector<std::string> advice;  // likely mistakes, each with its position
};
// Reads an alerting configuration from a file, or from standard input for `-`. Errors name the
// file, line and column.
[[nodiscard]] Result<AlertFile> read_alert_file(const std::string& path);

// Formats a response of GET /v1/alerts/ID for the terminal.
[[nodiscard]] std::string alert_text(const nlohmann::json& alert);

// These add subcommands to `muster alerts`.
void add_alert_document(CLI::App& alerts, Chosen& chosen);  // cli_alert_document.cpp
void add_alert_render(CLI::App& alerts, Chosen& chosen);    // cli_alert_render.cpp
void add_preview(CLI::App& alerts, Chosen& chosen);         // cli_preview.cpp

}  // namespace muster::agent
