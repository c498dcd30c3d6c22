#include "agent/api/consul.h"

#include <algorithm>
#include <array>
#include <limits>
#include <set>
#include <utility>

#include <nlohmann/json.hpp>

#include "agent/api/changes.h"
#include "agent/api/json.h"
#include "base/problem.h"

namespace muster::agent {
namespace {

using nlohmann::json;
using Of = ConsulRead::Of;

// One that ends with a slash is followed by the name of a service.
constexpr std::array<std::pair<std::string_view, Of>, 6> kConsulPaths{{
    {"/v1/agent/self", Of::Self},
    {"/v1/status/leader", Of::Leader},
    {"/v1/catalog/datacenters", Of::Datacenters},
    {"/v1/catalog/services", Of::Services},
    {"/v1/catalog/service/", Of::Catalog},
    {"/v1/health/service/", Of::Health},
}};

constexpr std::string_view kNo = "0,f,false";  // as Go reads truth
constexpr std::string_view kYes = "1,t,true";

std::uint64_t index_for(const ConsulRead& read, const View& view) {
  return read.service.empty() ? view.services.index : view.services.index_of(read.service);
}

json tags_json(const View& view) {
  json all = json::object();
  for (const auto& [name, service] : view.services.services) {
    std::set<std::string_view> tags;
    for (const auto& [id, one] : service.endpoints) tags.insert(one.workload);
    all[name] = tags;
  }
  return all;
}

json entry_json(const ConsulRead& read, const View& view, EndpointId id, const Endpoint& one) {
  const EndpointState state = view.services.state_of(one);
  const std::string& host = one.address.host;
  const std::string name = one.node.empty() ? host : one.node;
  const std::string copy =
      one.workload + "-" + (id < kNoCopy ? std::to_string(id) : one.address.text());
  const json none = json::object();
  const json tags = json::array({one.workload});
  const json weights{{"Passing", one.weight}, {"Warning", 1}};
  if (read.of == Of::Catalog) {
    return {{"ID", ""},
            {"Node", name},
            {"Address", host},
            {"Datacenter", view.cluster},
            {"TaggedAddresses", none},
            {"NodeMeta", none},
            {"ServiceID", copy},
            {"ServiceName", read.service},
            {"ServiceTags", tags},
            {"ServiceAddress", host},
            {"ServicePort", one.address.port},
            {"ServiceMeta", none},
            {"ServiceWeights", weights}};
  }
  const json check{{"Node", name},
                   {"CheckID", "service:" + copy},
                   {"Name", "readiness"},
                   {"Status", state == EndpointState::Ready ? "passing" : "critical"},
                   {"Output", to_text(state)},
                   {"ServiceID", copy},
                   {"ServiceName", read.service},
                   {"ServiceTags", tags}};
  return {{"Node",
           {{"ID", ""},
            {"Node", name},
            {"Address", host},
            {"Datacenter", view.cluster},
            {"TaggedAddresses", none},
            {"Meta", none}}},
          {"Service",
           {{"ID", copy},
            {"Service", read.service},
            {"Tags", tags},
            {"Address", host},
            {"Port", one.address.port},
            {"Meta", none},
            {"Weights", weights}}},
          {"Checks", json::array({check})}};
}

json entries_json(const ConsulRead& read, const View& view) {
  json all = json::array();
  const Service* service = view.services.find(read.service);
  if (service == nullptr) return all;
  const bool passing = read.of == Of::Health && read.query.has("passing") &&
                       !listed(kNo, lower_case(read.query.text("passing")));
  const std::vector<std::string> tags = read.query.all("tag");
  for (const auto& [id, one] : service->endpoints) {
    if (passing && view.services.state_of(one) != EndpointState::Ready) continue;
    const auto lacks = [&own = one.workload](const std::string& tag) {
      return lower_case(tag) != own;
    };
    if (std::any_of(tags.begin(), tags.end(), lacks)) continue;
    all.push_back(entry_json(read, view, id, one));
  }
  return all;
}

json body_json(const ConsulRead& read, const View& view) {
  const auto leader = view.members->find(view.coordinator);
  switch (read.of) {
    case Of::Self:
      return {{"Config",
               {{"Datacenter", view.cluster},
                {"NodeName", view.self.name},
                {"Server", view.self.master}}},
              {"Member",
               {{"Name", view.self.name},
                {"Addr", view.self.gossip.host},
                {"Port", view.self.gossip.port}}}};
    case Of::Leader:
      return view.registered && leader != view.members->end() ? leader->second.meta.rpc.text() : "";
    case Of::Datacenters: return json::array({view.cluster});
    case Of::Services: return tags_json(view);
    case Of::Catalog:
    case Of::Health: break;
  }
  return entries_json(read, view);
}

}  // namespace

Result<ConsulRead> parse_consul_read(std::string_view target) {
  const std::string_view path = target.substr(0, target.find('?'));
  const auto* known = std::find_if(kConsulPaths.begin(), kConsulPaths.end(), [&](const auto& one) {
    return one.first.ends_with('/') ? path.starts_with(one.first) && path != one.first
                                    : path == one.first;
  });
  if (known == kConsulPaths.end()) {
    return fail(Code::NotFound,
                "muster answers Consul's catalog and health of services, and no more");
  }
  auto query = Query::parse(target.substr(std::min(target.size(), path.size() + 1)));
  if (!query) return tl::unexpected(query.error());
  // Left unheeded, they would give more than was asked for.
  for (const char* name : {"filter", "node-meta", "peer"}) {
    if (!query->text(name).empty())
      return fail(Code::InvalidArgument, std::string(name) + " is not supported");
  }
  const auto service = percent_decoded(path.substr(known->first.size()));
  const auto index = query->text("index").empty()
                         ? 0
                         : query->number("index", 0, std::numeric_limits<std::uint64_t>::max());
  const auto wait =
      query->text("wait").empty() ? kWaitUsual : query->duration("wait", kWaitUsual, kWaitMax);
  const std::string passing = lower_case(query->text("passing"));
  if (!passing.empty() && !listed(kNo, passing) && !listed(kYes, passing)) {
    return fail(Code::InvalidArgument, "passing is true or false");
  }
  if (!service) return fail(Code::InvalidArgument, "the name of the service cannot be decoded");
  if (!index) return tl::unexpected(index.error());
  if (!wait) return tl::unexpected(wait.error());
  const bool blocks = known->second >= Of::Services;
  return ConsulRead{known->second, lower_case(*service), std::move(*query), blocks ? *index : 0,
                    *wait == Duration{0} ? kWaitUsual : *wait};
}

bool must_wait(const ConsulRead& read, const View& view) {
  return read.index != 0 && read.index >= index_for(read, view) &&
         read.index <= view.services.index;
}

ApiResponse consul_refusal(int status, std::string_view why) {
  return {status, std::string(kTextType), std::string(why) + "\n"};
}

ApiResponse consul_answer(const ConsulRead& read, const View& view) {
  if (const std::string dc = read.query.text("dc"); !dc.empty() && dc != view.cluster) {
    return consul_refusal(500, "No path to datacenter: this one is " + view.cluster);
  }
  if (read.of >= Of::Services && !view.services.known()) {
    return consul_refusal(503, "this agent has not received a service list yet");
  }
  const WallTime contact = std::min(view.now, view.services_stale_since.value_or(view.now));
  return ok_json(body_json(read, view))
      .with("X-Consul-Index", std::to_string(std::max<std::uint64_t>(1, index_for(read, view))))
      .with("X-Consul-KnownLeader", view.services_stale_since ? "false" : "true")
      .with("X-Consul-LastContact", std::to_string((view.now - contact).count()));
}

}  // namespace muster::agent
