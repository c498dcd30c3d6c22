// Finds the texts of an integration that change because a template file redefines a default
// template.
//
// Pure. In Alertmanager, an omitted key calls a template such as slack.default.title. muster has
// its own default texts, and calls that template only if the operator has redefined it.
#pragma once

#include <set>
#include <span>
#include <string>
#include <string_view>

#include "alerting/alerting_config.h"

namespace muster::alerting {

struct DefaultText {
  const char* key;
  const char* name;  // the name of the default template
};

class RedefinedDefaults {
 public:
  void add_file(std::string_view text);
  // Makes the texts that `to` omits call the redefined templates.
  void apply(std::span<const DefaultText> defaults, Integration& to) const;

 private:
  std::set<std::string, std::less<>> names_;
};

}  // namespace muster::alerting
