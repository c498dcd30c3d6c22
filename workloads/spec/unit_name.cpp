#include "workloads/spec/unit_name.h"

#include <algorithm>
#include <array>

namespace muster::workloads {
namespace {

constexpr std::string_view kSuffix = ".service";
constexpr std::size_t kNameBytesMax = 255;

bool valid_byte(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
         std::string_view(":-_.\\@").find(c) != std::string_view::npos;
}

// Returns "web" for both "web@blue.service" and "web.service".
std::string_view stem_of(std::string_view unit) {
  unit.remove_suffix(std::min(kSuffix.size(), unit.size()));
  return unit.substr(0, unit.find('@'));
}

}  // namespace

bool valid_service(std::string_view unit) {
  return unit.size() <= kNameBytesMax && unit.ends_with(kSuffix) && !stem_of(unit).empty() &&
         std::all_of(unit.begin(), unit.end(), valid_byte);
}

std::string with_service_suffix(std::string unit) {
  constexpr std::array kTypes{".service", ".socket", ".target", ".device", ".mount", ".automount",
                              ".timer",   ".swap",   ".path",   ".slice",  ".scope"};
  const bool has_type =
      std::ranges::any_of(kTypes, [&](const char* type) { return unit.ends_with(type); });
  if (!unit.empty() && !has_type) unit += kSuffix;
  return unit;
}

bool is_template(std::string_view unit) {
  return unit.ends_with("@.service") && unit.find('@') == unit.size() - kSuffix.size() - 1;
}

std::string unit_of(const WorkloadSpec& spec, std::string_view cluster, InstanceId instance) {
  const std::string number = std::to_string(instance);
  if (spec.unit.empty()) {
    return "muster-" + std::string(cluster) + "-" + spec.name + "-" + number + std::string(kSuffix);
  }
  if (!is_template(spec.unit)) return spec.unit;
  return spec.unit.substr(0, spec.unit.size() - kSuffix.size()) + number + std::string(kSuffix);
}

}  // namespace muster::workloads
