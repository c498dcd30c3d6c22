#include "workloads/spec/registration_rules.h"

#include <utility>

#include "base/hosts.h"
#include "base/model/service.h"
#include "base/quantity.h"
#include "base/text_list.h"
#include "workloads/spec/probe_validation.h"
#include "workloads/spec/workload_check.h"

namespace muster::workloads {
namespace {

constexpr std::uint32_t kConsulWeightMax = 65'535;

void require_line(std::string path, std::string_view text, std::size_t most,
                  std::vector<Problem>& out) {
  if (text.size() > most || !one_line_text(text))
    out.push_back(
        {std::move(path), "is not one line of at most " + std::to_string(most) + " bytes"});
}

bool is_packed(std::string_view packed, std::size_t per_entry) {
  const std::vector<std::string_view> texts = unpack_texts(packed);
  return (packed.empty() || packed.ends_with('\n')) && texts.size() % per_entry == 0 &&
         valid_utf8(packed);
}

}  // namespace

std::vector<Problem> tag_problems(const std::string& path, const std::vector<std::string>& tags) {
  if (tags.size() > kServiceTagsMax)
    return {{path, "more than " + std::to_string(kServiceTagsMax)}};
  std::vector<Problem> out;
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < tags.size(); ++i) {
    require_line(path + "[" + std::to_string(i) + "]", tags[i], kServiceTagBytesMax, out);
    bytes += tags[i].size();
  }
  if (out.empty() && bytes > kRegistrationBytesMax)
    out.push_back({path, "have more than " + size_text(kRegistrationBytesMax) + " together"});
  return out;
}

std::vector<Problem> problems(const Registration& service) {
  std::vector<Problem> out;
  const std::string listed = listed_name(service.name);
  if (service.name.empty()) {
    out.push_back({"name", "is missing: a service needs a name"});
  } else if (!valid_name(listed) || listed.find("..") != listed.npos ||
             !one_line_text(service.name)) {
    out.push_back({"name", in_quotes(service.name) +
                               " is not the name of a service: write at most 63 characters, with "
                               "a letter or digit at both ends"});
  } else if (listed == kRouterService) {
    out.push_back({"name", "muster-router is the name of the load balancers' exporters"});
  }
  // Leave room for the prefix that the IDs of the service's checks add.
  require_line("id", service.id, kRegisteredIdBytesMax - kServiceMaintenanceCheck.size(), out);
  if (!service.host.empty() && (!valid_host(service.host) || is_wildcard_host(service.host)))
    out.push_back({"address", in_quotes(service.host) + " is not a host name or numeric address"});
  if (service.passing_weight < 1 || service.passing_weight > kConsulWeightMax ||
      service.warning_weight > kConsulWeightMax)
    out.push_back({"weights", "passing is 1 to 65535, and warning is 0 to 65535"});
  if (service.tags.size() + service.meta.size() + service.tagged_addresses.size() >
      kRegistrationBytesMax) {
    out.push_back({"", "tags, meta and tagged_addresses have more than " +
                           size_text(kRegistrationBytesMax) + " together"});
  } else if (!is_packed(service.tags, 1) || !is_packed(service.meta, 2) ||
             !is_packed(service.tagged_addresses, 2)) {
    out.push_back({"", "tags, meta or tagged_addresses are malformed"});
  }
  return out;
}

std::vector<Problem> registered_check_problems(const CheckSpec& spec) {
  const CheckRegistration& own = *spec.registered;
  std::vector<Problem> out = probe_problems("", spec.probe, ProbeOwner::Check);
  if (own.id.empty()) out.push_back({"name", "is missing: a check needs a name"});
  require_line("id", own.id, kRegisteredIdBytesMax, out);
  require_line("name", own.name, kRegisteredIdBytesMax, out);
  require_line("service_id", own.service_id, kRegisteredIdBytesMax, out);
  if (own.notes.size() > kRegisteredNotesBytesMax || !valid_utf8(own.notes))
    out.push_back({"notes", "is not UTF-8 of at most " + size_text(kRegisteredNotesBytesMax)});
  if (own.deregister_after < Duration{0} || own.deregister_after > std::chrono::hours(24 * 366))
    out.push_back({"deregister_critical_service_after", "is more than 366d"});
  if (own.is_maintenance() && own.id != maintenance_check_id(own.service_id))
    out.push_back({"id", in_quotes(own.id) + " is reserved for maintenance"});
  if (spec != registered_check(own, spec.probe))
    out.push_back({"", "a registered check has only a probe, and is named after its node and ID"});
  return out;
}

}  // namespace muster::workloads
