#include "alerting/gotemplate/templates.h"

#include <utility>

#include "alerting/gotemplate/checker.h"
#include "alerting/gotemplate/default_templates.h"
#include "alerting/gotemplate/parser.h"
#include "alerting/gotemplate/renderer.h"
#include "alerting/gotemplate/slack_text.h"

namespace muster::alerting::gotemplate {
namespace {

std::shared_ptr<const Definitions> merged(std::shared_ptr<const Definitions> earlier,
                                          const Definitions& later) {
  if (later.by_name.empty()) return earlier;
  auto all = std::make_shared<Definitions>(*earlier);
  all->merge(later);
  return all;
}

std::shared_ptr<const Definitions> default_definitions() {
  static const auto definitions = [] {
    auto parsed = parse("default templates", default_templates());
    CHECK(parsed);
    return std::make_shared<const Definitions>(std::move(parsed->defined));
  }();
  return definitions;
}

}  // namespace

Templates::Templates() : definitions_(default_definitions()) {}

Status Templates::add(std::string_view name, std::string_view text) {
  auto parsed = parse(name, text);
  if (!parsed) return tl::unexpected(parsed.error());
  // As in Go, the text outside of every `define` is a template with the name of the file.
  if (!parsed->main->is_blank())
    parsed->defined.by_name.emplace(name.substr(name.rfind('/') + 1), parsed->main);
  definitions_ = merged(definitions_, parsed->defined);
  return {};
}

Status Templates::check(std::string_view name, std::string_view text,
                        const Environment& environment, Format format) const {
  const auto parsed = parse(name, text);
  if (!parsed) return tl::unexpected(parsed.error());
  Workspace work(environment);
  return check_types(*parsed->main, *merged(definitions_, parsed->defined), format, work);
}

Result<std::string> Templates::render(std::string_view name, std::string_view text,
                                      const Data& data, const Environment& environment,
                                      Format format) const {
  const auto parsed = parse(name, text);
  if (!parsed) return tl::unexpected(parsed.error());
  const auto definitions = merged(definitions_, parsed->defined);
  const auto run = [&](const Data& with, Format as) {
    Workspace work(environment);
    return render_template(*parsed->main, *definitions, *with.root_, as, work);
  };
  if (format != Format::Slack) return run(data, format);
  Result<std::string> plain = run(data, Format::Text);
  if (!plain || slack_masked(*plain) == *plain) return plain;
  return run(data.masked_for_slack(), format).map([&](const std::string& masked) {
    return slack_escaped(*plain, masked);
  });
}

std::vector<std::string> Templates::names() const {
  std::vector<std::string> all;
  all.reserve(definitions_->by_name.size());
  for (const auto& entry : definitions_->by_name) all.push_back(entry.first);
  return all;
}

}  // namespace muster::alerting::gotemplate
