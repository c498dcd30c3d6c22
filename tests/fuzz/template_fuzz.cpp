// Fuzzes the templates of config files. A template that passes the scan must render. It must use
// only names that the scan found, because agents are sent no others.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/env_template.h"
#include "base/error.h"
#include "configuration/mustache_render.h"
#include "configuration/template_scan.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muster;
  using namespace muster::configuration;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const TemplateNames names = scan_template(text).names;
  const auto among = [](const std::vector<std::string>& seen) {
    return [&seen](const std::string& name) {
      CHECK(std::binary_search(seen.begin(), seen.end(), name));
      return name.size() % 3 == 0 ? nullptr : std::make_shared<const std::string>("{{key x}}&");
    };
  };
  const auto instances = [&](const std::string& name) {
    return std::vector<ServiceInstance>(among(names.services)(name) ? 3 : 0,
                                        {{"fd00::1", 80}, "n1"});
  };
  const Result<std::string> rendered = render_template(
      text, {among(names.keys), among(names.secrets), instances, {{"zone", "a"}}, size % 2 == 0});
  CHECK(names.flaw.empty() == (rendered || rendered.error().code != Code::InvalidArgument));
  CHECK(rendered ? rendered->size() <= kRenderedBytesMax : rendered.error().code != Code::Internal);
  if (check_env_template(text)) {
    const std::string secret = "p@ss\n";
    const auto find = [&, named = secrets_in_template(text)](const std::string& name) {
      CHECK(named.contains(name));
      return &secret;
    };
    const Result<std::string> value = render_env_template(text, find, kRenderedBytesMax);
    CHECK(value || value.error().code == Code::Exhausted);
  }
  return 0;
}
