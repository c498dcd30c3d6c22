#include "workloads/spec/consul_definition.h"

#include <algorithm>
#include <set>
#include <utility>

#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "base/hosts.h"
#include "base/json_text.h"
#include "base/percent.h"
#include "base/text_list.h"
#include "workloads/spec/probe_validation.h"
#include "workloads/spec/registration_rules.h"

namespace muster::workloads {
namespace {

using nlohmann::json;
using std::chrono::seconds;

constexpr std::size_t kDefinitionsMax = 1000;  // services or checks in one file
constexpr std::size_t kMetaPairsMax = 64;
constexpr std::uint32_t kPortMax = 65'535;
constexpr std::uint32_t kInRowMax = 1000;
constexpr std::string_view kNoMesh = "muster has no service mesh";

struct DefinitionSource {
  const NodeName& node;
  bool is_file = false;
};

void read_scope(ConsulObject& from) {
  static_cast<void>(from.text("token"));  // ignored: muster has no per-service tokens
  for (const char* key : {"namespace", "partition"}) {
    if (from.text(key) != "default") from.refuse(key, "muster has no namespaces or partitions");
  }
}

void read_host_and_port(ConsulObject& from, const char* key, const std::string& target,
                        ProbeSpec& probe) {
  const bool has_no_host = target.starts_with(':') && target.rfind(':') == 0;
  const Result<Address> address = parse_address(has_no_host ? "localhost" + target : target);
  if (!address) return from.wrong(key, in_quotes(target) + " is not host:port");
  probe.host = address->host;
  probe.port = address->port;
}

void read_url(ConsulObject& from, std::string url, ProbeSpec& probe) {
  const std::size_t start = url.find("://") == url.npos ? 0 : url.find("://") + 3;
  const std::size_t at = url.substr(0, url.find_first_of("/?#", start)).rfind('@');
  if (at != url.npos && at >= start) {
    std::string user = url.substr(start, at - start);
    if (user.find(':') == user.npos) user += ':';
    probe.headers.emplace_back("Authorization",
                               "Basic " + base64(percent_decoded(user).value_or(user)));
    url.erase(start, at + 1 - start);
  }
  if (start != 0 && url.compare(start, 1, ":") == 0) url.insert(start, "localhost");
  if (const Status ok = parse_probe_url(url, probe); !ok) from.wrong("http", ok.error().text);
}

void read_headers(ConsulObject& from, ProbeSpec& probe) {
  for (const auto& [name, values] : from.entries("header")) {
    const auto is_text = [](const json& one) { return one.is_string(); };
    if (!values->is_array() || !std::all_of(values->begin(), values->end(), is_text)) {
      from.wrong("header", in_quotes(name) + " needs a list of strings");
      continue;
    }
    for (const json& value : *values) probe.headers.emplace_back(name, value.get<std::string>());
  }
}

// Clients send the settings of all kinds of checks, so those of other kinds are read and ignored.
void read_options(ConsulObject& from, ProbeSpec& probe) {
  ProbeOptions http;
  http.payload = from.text("body");
  http.method = from.text("method");
  if (http.method.empty() && !http.payload.empty()) http.method = "GET";
  if (from.flag("disable_redirects")) http.follow_redirects = Switch::Off;
  const bool grpc_tls = from.flag("grpc_use_tls");
  const bool tcp_tls = from.flag("tcp_use_tls");
  const bool skips_verify = from.flag("tls_skip_verify");
  const std::string server_name = from.text("tls_server_name");
  ProbeOptions options = probe.kind == ProbeKind::Http ? http : ProbeOptions{};
  options.tls =
      (probe.kind == ProbeKind::Grpc && grpc_tls) || (probe.kind == ProbeKind::Tcp && tcp_tls);
  if (options.tls || probe.scheme == "https") {
    if (skips_verify) options.verify_certificate = Switch::Off;
    options.server_name = server_name;
  }
  if (options != ProbeOptions{}) probe.options = std::move(options);
  read_headers(from, probe);
  if (probe.kind != ProbeKind::Http) probe.headers.clear();
}

// Returns false if the definition names no kind of check that muster supports.
bool read_kind(ConsulObject& from, const DefinitionSource& source, ProbeSpec& probe) {
  const std::size_t problems_before = from.problem_count();
  for (const char* key : {"docker_container_id", "shell"})
    from.refuse(key, "muster has no Docker checks");
  for (const char* key : {"alias_service", "alias_node", "udp", "h2ping", "os_service"})
    from.refuse(key, "muster has no such check: use ttl, http, tcp or grpc");
  static_cast<void>(from.flag("h2ping_use_tls"));
  from.refuse("script", source.is_file ? "write args, with the program and its arguments"
                                       : "script checks cannot be registered over HTTP");
  if (source.is_file) probe.command = from.texts("args");
  for (const char* key : {"args", "script_args"}) {
    if (probe.command.empty())
      from.refuse(key, "script checks cannot be registered over HTTP: use `muster apply`");
  }
  const std::string http = from.text("http");
  const std::string tcp = from.text("tcp");
  const std::string grpc = from.text("grpc");
  const Duration ttl = from.duration("ttl");
  const int kinds = static_cast<int>(!http.empty()) + static_cast<int>(!tcp.empty()) +
                    static_cast<int>(!grpc.empty()) + static_cast<int>(ttl != Duration{0}) +
                    static_cast<int>(!probe.command.empty());
  if (from.problem_count() != problems_before) return false;
  if (kinds != 1) {
    from.wrong("", "a check needs exactly one of ttl, http, tcp and grpc");
    return false;
  }
  probe.kind = !http.empty()        ? ProbeKind::Http
               : !tcp.empty()       ? ProbeKind::Tcp
               : !grpc.empty()      ? ProbeKind::Grpc
               : ttl != Duration{0} ? ProbeKind::Heartbeat
                                    : ProbeKind::Exec;
  probe.period = ttl;
  if (!http.empty()) read_url(from, http, probe);
  if (!tcp.empty()) read_host_and_port(from, "tcp", tcp, probe);
  if (!grpc.empty()) {
    const std::size_t slash = std::min(grpc.find('/'), grpc.size());
    read_host_and_port(from, "grpc", grpc.substr(0, slash), probe);
    probe.service = grpc.substr(std::min(slash + 1, grpc.size()));
  }
  return true;
}

// The defaults and the shortest interval are Consul's.
void read_timing(ConsulObject& from, bool has_kind, ProbeSpec& probe, CheckRegistration& own) {
  const std::size_t problems_before = from.problem_count();
  const Duration interval = from.duration("interval");
  const bool lacks_interval = interval == Duration{0} && from.problem_count() == problems_before;
  const Duration timeout = from.duration("timeout");
  const std::uint32_t successes = std::max(from.number("success_before_passing", kInRowMax), 1U);
  const std::uint32_t failures = std::max(from.number("failures_before_critical", kInRowMax), 1U);
  const std::uint32_t warn_after = from.number("failures_before_warning", kInRowMax);
  probe.failure_threshold = 1;
  if (!has_kind) return;
  if (probe.kind == ProbeKind::Heartbeat) {
    if (interval != Duration{0}) from.wrong("interval", "contradicts ttl: remove one of the two");
    if (probe.period < std::chrono::milliseconds(50) || probe.period > std::chrono::hours(24 * 366))
      from.wrong("ttl", "is not between 50ms and 366d");
    return;
  }
  if (lacks_interval) from.wrong("interval", "is missing: write one such as \"10s\"");
  if (interval > std::chrono::hours(24)) from.wrong("interval", "is more than 24h");
  if (warn_after > failures)
    from.wrong("failures_before_warning", "is more than failures_before_critical");
  probe.period = std::max<Duration>(interval, seconds(1));
  probe.timeout =
      timeout != Duration{0}
          ? std::clamp<Duration>(timeout, std::chrono::milliseconds(10), std::chrono::hours(1))
          : seconds(probe.kind == ProbeKind::Exec ? 30 : 10);
  probe.success_threshold = static_cast<int>(successes);
  probe.failure_threshold = static_cast<int>(failures);
  own.failures_before_warning = warn_after < failures ? warn_after : 0;
}

// `own` holds the defaults for the check's ID, name and service.
CheckSpec read_check_object(ConsulObject& from, const DefinitionSource& source,
                            CheckRegistration own) {
  const std::size_t problems_before = from.problem_count();
  if (const std::string name = from.text("name"); !name.empty()) own.name = name;
  for (const char* key : {"id", "check_id"}) {
    if (const std::string id = from.text(key); !id.empty()) own.id = id;
  }
  if (own.id.empty()) own.id = own.name;
  if (own.name.empty()) own.name = own.id;
  if (own.id == "serfHealth" || own.is_maintenance())
    from.wrong("id", in_quotes(own.id) + " is reserved");
  // Consul ignores this key inside a service, where some programs set it to the service's name.
  if (const std::string service = from.text("service_id"); own.service_id.empty())
    own.service_id = service;
  own.notes = from.text("notes");
  const std::string status = from.text("status");
  if (status == "passing") own.initial = Health::Passing;
  if (status == "warning") own.initial = Health::Warning;
  if (!status.empty() && status != to_text(own.initial))
    from.wrong("status", in_quotes(status) + " is not passing, warning or critical");
  own.deregister_after = from.duration("deregister_critical_service_after");
  // ignored: muster's limit is below any usual value
  static_cast<void>(from.find("output_max_size"));
  read_scope(from);
  ProbeSpec probe;
  const bool has_kind = read_kind(from, source, probe);
  read_options(from, probe);
  read_timing(from, has_kind, probe, own);
  from.finish();
  CheckSpec spec = registered_check(std::move(own), std::move(probe));
  if (from.problem_count() == problems_before) from.add(registered_check_problems(spec));
  return spec;
}

std::string read_meta(ConsulObject& from) {
  std::map<std::string, std::string> meta;
  for (const auto& [key, value] : from.entries("meta")) {
    if (key.empty() || !value->is_string() || !one_line_text(key + value->get<std::string>())) {
      from.wrong("meta", in_quotes(key) + " needs a name, and a string of one line as its value");
    } else {
      meta.emplace(key, value->get<std::string>());
    }
  }
  if (meta.size() > kMetaPairsMax) from.wrong("meta", "more than " + std::to_string(kMetaPairsMax));
  return pack_pairs(meta);
}

std::string read_tagged_addresses(ConsulObject& from) {
  std::map<std::string, std::string> addresses;
  for (const auto& [name, value] : from.entries("tagged_addresses")) {
    ConsulObject one = from.inner("tagged_addresses", *value);
    const std::string host = one.text("address");
    addresses[name] = host + ":" + std::to_string(one.number("port", kPortMax));
    if (!one_line_text(name + host)) one.wrong("", "a name and an address have one line each");
    one.finish();
  }
  return pack_pairs(addresses);
}

RegisterService read_service_object(ConsulObject& from, const DefinitionSource& source) {
  const std::size_t problems_before = from.problem_count();
  RegisterService command{{source.node, from.text("id"), from.text("name")}};
  Registration& service = command.service;
  if (service.id.empty()) service.id = service.name;
  service.host = normalized_host(from.text("address"));
  service.port = static_cast<std::uint16_t>(from.number("port", kPortMax));
  const std::vector<std::string> tags = from.texts("tags");
  from.add(tag_problems("tags", tags));
  service.tags = pack_texts(tags);
  service.meta = read_meta(from);
  service.tagged_addresses = read_tagged_addresses(from);
  service.tag_override = from.flag("enable_tag_override");
  for (ConsulObject& weights : from.objects("weights", 1)) {
    if (weights.find("passing") != nullptr)
      service.passing_weight = weights.number("passing", kPortMax);
    if (weights.find("warning") != nullptr)
      service.warning_weight = weights.number("warning", kPortMax);
    weights.finish();
  }
  for (const char* key : {"kind", "proxy", "connect", "proxy_destination", "locality"})
    from.refuse(key, kNoMesh);
  for (const char* key : {"socket_path", "ports"})
    from.refuse(key, "a registered service has one address and one port");
  read_scope(from);
  std::vector<ConsulObject> checks = from.objects("check", kOwnerChecksMax);
  for (ConsulObject& one : from.objects("checks", kOwnerChecksMax))
    checks.push_back(std::move(one));
  from.finish();
  if (from.problem_count() == problems_before) from.add(problems(service));
  // The default IDs and names of the checks include those of the service. Leave them out if the
  // service is invalid, or its problem would be reported again.
  const bool is_valid = from.problem_count() == problems_before;
  std::set<std::string> ids;
  for (std::size_t i = 0; i < checks.size(); ++i) {
    const std::string number = checks.size() == 1 ? "" : ":" + std::to_string(i + 1);
    const CheckSpec& check = command.checks.emplace_back(
        read_check_object(checks[i], source,
                          {.node = source.node,
                           .id = "service:" + (is_valid ? service.id : "") + number,
                           .name = "Service '" + (is_valid ? service.name : "") + "' check",
                           .service_id = is_valid ? service.id : ""}));
    if (!ids.insert(check.name).second) checks[i].wrong("id", "is that of another check");
  }
  return command;
}

bool is_definitions_key(std::string_view key) {
  return key == "service" || key == "services" || key == "check" || key == "checks";
}

// Whether the text, after leading comments, starts like an HCL definition of a service or a check.
bool begins_with_hcl_block(std::string_view text) {
  for (;;) {
    text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
    if (!text.starts_with('#') && !text.starts_with("//")) break;
    text.remove_prefix(std::min(text.find('\n'), text.size()));
  }
  const std::size_t end = std::min(text.find_first_of(" \t={"), text.size());
  const std::string_view word = text.substr(0, end);
  const std::size_t next = text.find_first_not_of(" \t", end);
  return is_definitions_key(word) && next != text.npos && (text[next] == '{' || text[next] == '=');
}

json read_body(std::string_view body, ConsulProblems& problems) {
  json value = read_json(body);
  if (value.is_discarded()) problems.all.push_back({"", "the body is not JSON"});
  return value;
}

}  // namespace

RegisterService read_consul_service(std::string_view body, const NodeName& node,
                                    ConsulProblems& problems) {
  const json value = read_body(body, problems);
  ConsulObject from(value, "", problems);
  return value.is_object() ? read_service_object(from, {node}) : RegisterService{};
}

CheckSpec read_consul_check(std::string_view body, const NodeName& node, ConsulProblems& problems) {
  const json value = read_body(body, problems);
  ConsulObject from(value, "", problems);
  return value.is_object() ? read_check_object(from, {node}, {.node = node, .id = ""})
                           : CheckSpec{};
}

bool is_consul_file(std::string_view text) {
  if (begins_with_hcl_block(text)) return true;
  const json value = read_json(text);
  if (!value.is_object()) return false;
  bool has_definitions = false;
  for (const auto& [written, inner] : value.get_ref<const json::object_t&>()) {
    const std::string key = consul_key(written);
    // These keys indicate a workload, a muster check, or muster.yaml.
    if (key == "name" || key == "kind" || key == "command" || key == "node" || key == "masters" ||
        (key == "services" && inner.contains("range")))
      return false;
    has_definitions = has_definitions || is_definitions_key(key);
  }
  return has_definitions;
}

Result<ConsulFile> read_consul_file(std::string_view text, const std::string& file,
                                    const NodeName& node) {
  const json value = read_json(text);
  if (!value.is_object())
    return fail(Code::InvalidArgument,
                file + ": muster reads Consul's definitions as JSON, not as HCL: convert the file");
  ConsulProblems problems;
  ConsulObject from(value, "", problems);
  const DefinitionSource source{node, true};
  ConsulFile read;
  std::set<std::string> service_ids;
  std::set<std::string> check_names;
  const auto note_check = [&](ConsulObject& owner, const CheckSpec& check) {
    if (!check_names.insert(check.name).second && problems.all.empty())
      owner.wrong("", "the check ID " + in_quotes(check.registered->id) + " is in this file twice");
  };
  for (const char* key : {"service", "services"}) {
    for (ConsulObject& one : from.objects(key, kDefinitionsMax)) {
      RegisterService& command = read.services.emplace_back(read_service_object(one, source));
      command.replace_checks = true;
      if (!service_ids.insert(command.service.id).second && problems.all.empty())
        one.wrong("id", in_quotes(command.service.id) + " is in this file twice");
      for (const CheckSpec& check : command.checks) note_check(one, check);
    }
  }
  for (const char* key : {"check", "checks"}) {
    for (ConsulObject& one : from.objects(key, kDefinitionsMax)) {
      CheckSpec check = read_check_object(one, source, {.node = node, .id = ""});
      note_check(one, check);
      // Attach the check to its service. Otherwise each `apply` of the file would delete the check
      // and register it again.
      const auto owner = std::ranges::find_if(read.services, [&](const RegisterService& command) {
        return command.service.id == check.registered->service_id;
      });
      (owner != read.services.end() ? owner->checks : read.checks).push_back(std::move(check));
    }
  }
  from.finish("is a setting of Consul's agent: keep only service, services, check and checks");
  if (read.services.empty() && read.checks.empty() && problems.all.empty())
    from.wrong("", "it defines no service and no check");
  if (problems.all.empty()) return read;
  std::string lines;
  for (const Problem& problem : problems.all)
    lines += (lines.empty() ? "" : "\n") + file + ": " + to_error(problem).text;
  return fail(Code::InvalidArgument, std::move(lines));
}

}  // namespace muster::workloads
