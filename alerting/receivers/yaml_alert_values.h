// Reads the kinds of values that receivers have: secrets, paths, URLs and templates.
//
// Driver (YAML, templates), for alerting/config/yaml_alerts.h. As in Alertmanager, an empty value
// counts as absent. An error message never quotes a secret.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>

#include "alerting/alerting_config.h"
#include "alerting/gotemplate/templates.h"
#include "alerting/receivers/redefined_defaults.h"
#include "base/io/yaml_reader.h"

namespace muster::alerting {

inline constexpr std::size_t kAlertHeadersMax = 16;
inline constexpr std::size_t kListItemsMax = 64;  // details, fields, responders and the like

class AlertValues {
 public:
  using Format = gotemplate::Format;

  // Both arguments must outlive this object.
  AlertValues(const ConfigReadOptions& reading, AlertingConfig& config)
      : reading_(reading), config_(config) {}

  // Reads the key `templates`, and the attachment: a second YAML document with the template files
  // and the configuration's directory (agent/config/posix_alert_attachment.h). Call this function
  // before reading any path or template.
  void read_attachment(const YamlNode& templates, const YamlNode& attachment);
  // Gives `to` the template files, and the default texts that they redefine. Call this function
  // after reading the integration's own templates.
  void add_template_files(std::span<const DefaultText> defaults, Integration& to) const;

  // Warns about a value that Alertmanager accepts, but that is probably a mistake.
  void warn(const YamlNode& at, std::string_view what);

  // Returns the node of `key`. An empty value is returned as absent.
  [[nodiscard]] YamlNode given(const YamlNode& from, std::string_view key);

  // These functions return whether a value is present.
  bool path(const YamlNode& from, std::string& out);
  bool secret_value(const YamlNode& from, Secret& out);  // inline, or {secret: NAME}
  // Reads the secret from `key` or from KEY_file.
  bool secret(const YamlNode& from, const std::string& key, Secret& out);
  bool url(const YamlNode& from, const std::string& key, Secret& out);
  // Reads a template.
  bool text(const YamlNode& from, std::string& out, Format format = Format::Text);
  void texts(const YamlNode& from, std::initializer_list<const char*> keys, Texts& out,
             Format format = Format::Text);
  // Sets out[key] if the value is true.
  void flag(const YamlNode& from, const char* key, Texts& out);

  // Validates a secret that may be a Go template. Returns false if it is not a Go template.
  bool secret_template(const YamlNode& at, const Secret& secret);
  void check_url(const YamlNode& at, std::string& url);

 private:
  [[nodiscard]] Status examine(const std::string& text, Format format) const;

  const ConfigReadOptions& reading_;
  AlertingConfig& config_;
  TemplateFiles templates_;
  RedefinedDefaults redefined_;
  std::string directory_;  // directory of the configuration file; empty if unknown
};

// Reports that KEY or KEY_file is required, unless `has` is true.
void require_secret(const YamlNode& from, const std::string& key, bool has);
// Reports an error with the hint `how` if the key is absent or empty.
void require_value(const YamlNode& from, std::string_view key, std::string_view how);

// Reads a duration, and reports an error if it is outside the limits.
bool read_between(const YamlNode& from, Duration& out, Duration least, Duration most);
// Reads a mapping of templates into Integration::details.
void read_details(const YamlNode& from, AlertValues& values, Integration& out);
// Reads a list of mappings whose values are templates. `more` reads the other keys of an item.
void read_list(const YamlNode& from, const char* key, std::initializer_list<const char*> keys,
               AlertValues& values, Integration& out,
               const std::function<void(const YamlNode&, Texts&)>& more = {});
// Reads a required secret, which may be a Go template.
void read_key(const YamlNode& from, const std::string& key, AlertValues& values, Secret& out);

}  // namespace muster::alerting
