// Fuzzes Go templates. The input is used as a template and as a data file. Rendering must end
// within its limits, every error must have a position, and no value may become a tag in HTML.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "alerting/gotemplate/re2_environment.h"
#include "tests/unit/alerting/gotemplate/rendering.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  using namespace muster::alerting::gotemplate;
  static const Data notification = Data::of(example::notification());
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const Environment environment = environment_at(example::kStart);
  const auto is_located = [](const Error& error) {
    return error.text.starts_with("t:") || error.text.starts_with("default templates:");
  };
  Templates templates;
  if (const auto read = Data::from_json(text))
    CHECK(templates.render("t", "{{ . }}{{ toJson . }}", *read, environment));
  for (const Format format : {Format::Text, Format::Html}) {
    const Status checked = templates.check("t", text, environment, format);
    CHECK(checked || is_located(checked.error()));
    const auto output = templates.render("t", text, notification, environment, format);
    CHECK(output ? output->size() <= kOutputBytesMax : is_located(output.error()));
    const auto has = [&](std::string_view part) {
      return text.find(part) != std::string_view::npos;
    };
    if (output && format == Format::Html && !has("<") && !has("safeHtml") && !has("template") &&
        !has("block"))
      CHECK(output->find('<') == std::string::npos);
  }
  return 0;
}
