#include "base/env_template.h"

#include <algorithm>
#include <vector>

#include "base/ids.h"
#include "base/percent.h"
#include "base/problem.h"
#include "base/text.h"

namespace muster {
namespace {

struct TemplatePart {
  std::string_view literal;
  std::string secret{};  // follows the literal text; empty in the last part
  bool is_for_url = false;
};

Result<std::vector<TemplatePart>> template_parts(std::string_view text) {
  constexpr std::string_view kWord = "secret ";
  std::vector<TemplatePart> parts;
  for (std::size_t open = 0; (open = text.find("{{")) != std::string_view::npos;) {
    const std::size_t close = text.find("}}", open);
    if (close == std::string_view::npos)
      return fail(Code::InvalidArgument, "a tag is never closed: }} is missing");
    const std::string_view tag = trim(text.substr(open + 2, close - open - 2), " ");
    const std::string_view rest = tag.starts_with(kWord) ? tag.substr(kWord.size()) : "";
    const std::size_t bar = rest.find('|');
    const std::string_view name = trim(rest.substr(0, bar), " ");
    const bool has_filter = bar != std::string_view::npos;
    if (!valid_name(name) || (has_filter && trim(rest.substr(bar + 1), " ") != "url")) {
      return fail(Code::InvalidArgument,
                  in_quotes(tag) + " is not known: write {{secret NAME}} or {{secret NAME | url}}");
    }
    parts.push_back({text.substr(0, open), std::string(name), has_filter});
    text.remove_prefix(close + 2);
  }
  parts.push_back({text});
  return parts;
}

}  // namespace

Status check_env_template(std::string_view text) {
  const auto parts = template_parts(text);
  if (!parts) return tl::unexpected(parts.error());
  if (parts->size() > 1) return {};
  return fail(Code::InvalidArgument, "has no {{secret NAME}}: write the value as plain text");
}

std::set<std::string> secrets_in_template(std::string_view text) {
  std::set<std::string> names;
  for (const TemplatePart& part : template_parts(text).value_or(std::vector<TemplatePart>())) {
    if (!part.secret.empty()) names.insert(part.secret);
  }
  return names;
}

Result<std::string> render_env_template(std::string_view text, const FindSecret& find,
                                        std::size_t bytes_max) {
  const auto parts = template_parts(text);
  if (!parts) return tl::unexpected(parts.error());
  std::string value;
  for (const TemplatePart& part : *parts) {
    value += part.literal;
    if (!part.secret.empty()) {
      const std::string* whole = find(part.secret);
      if (whole == nullptr) return fail(Code::NotFound, "there is no secret " + part.secret);
      const std::string secret(trim_end(*whole, "\r\n"));
      value += part.is_for_url ? url_component(secret) : secret;
    }
    if (value.size() > bytes_max)
      return fail(Code::Exhausted, "has more than " + std::to_string(bytes_max) + " bytes");
  }
  return value;
}

}  // namespace muster
