#include "alerting/receivers/redefined_defaults.h"

#include <algorithm>

#include "alerting/gotemplate/templates.h"

namespace muster::alerting {

void RedefinedDefaults::add_file(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r\n";
  constexpr std::string_view kDefine = "define";
  const std::vector<std::string> defaults = gotemplate::Templates().names();
  for (std::size_t at = text.find("{{"); at != text.npos; at = text.find("{{", at + 2)) {
    std::string_view rest = text.substr(at + 2);
    if (rest.starts_with('-')) rest.remove_prefix(1);
    rest.remove_prefix(std::min(rest.find_first_not_of(kBlanks), rest.size()));
    if (!rest.starts_with(kDefine)) continue;
    rest.remove_prefix(std::min(rest.find_first_not_of(kBlanks, kDefine.size()), rest.size()));
    if (!rest.starts_with('"') && !rest.starts_with('`')) continue;
    const std::string_view name = rest.substr(1, rest.find(rest.front(), 1) - 1);
    if (std::ranges::find(defaults, name) != defaults.end()) names_.emplace(name);
  }
}

void RedefinedDefaults::apply(std::span<const DefaultText> defaults, Integration& to) const {
  if (names_.empty()) return;
  // The other default templates are built from those that start with __, such as __subject.
  const bool changes_all =
      std::ranges::any_of(names_, [](const std::string& name) { return name.starts_with("__"); });
  for (const DefaultText& one : defaults) {
    if (!changes_all && !names_.contains(one.name)) continue;
    Texts& texts = std::string_view(one.key) == "Subject" ? to.details : to.texts;
    texts.try_emplace(one.key, std::string("{{ template \"") + one.name + "\" . }}");
  }
}

}  // namespace muster::alerting
