#include "alerting/alerting_config.h"

#include <set>

#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "base/problem.h"
#include "base/text.h"

namespace muster::alerting {
namespace {

// Calls visit(name, text) for each reference to a cluster secret.
void each_secret(AlertingConfig& config,
                 const std::function<void(const std::string&, std::string&)>& visit) {
  const auto of = [&](Integration& integration) {
    for (Secret* one : secrets_of(integration)) {
      if (!one->name.empty()) visit(one->name, one->text);
    }
    for (auto& [header, value] : integration.headers) {
      const auto named = integration.secret_headers.find(header);
      if (named != integration.secret_headers.end()) visit(named->second, value);
    }
  };
  for (Receiver& receiver : config.receivers) {
    for (Integration& integration : receiver.integrations) of(integration);
  }
  for (Integration& integration : config.alertmanagers) of(integration);
  if (config.heartbeat) of(*config.heartbeat);
}

}  // namespace

std::vector<Secret*> secrets_of(Integration& integration) {
  std::vector<Secret*> all{&integration.url, &integration.key, &integration.recipient,
                           &integration.password, &integration.credentials};
  const auto add_headers = [&](SecretHeaders& headers) {
    for (auto& [name, value] : headers) all.push_back(&value);
  };
  const auto add_transport = [&](Transport& transport) {
    all.push_back(&transport.proxy);
    add_headers(transport.proxy_headers);
  };
  add_headers(integration.http_headers);
  add_transport(integration.transport);
  if (!integration.oauth2) return all;
  all.push_back(&integration.oauth2->client_secret);
  all.push_back(&integration.oauth2->token_url);
  add_transport(integration.oauth2->transport);
  return all;
}

std::vector<std::string> secrets_in(AlertingConfig& config) {
  std::set<std::string> names;
  each_secret(config, [&](const std::string& name, std::string& /*text*/) { names.insert(name); });
  return {names.begin(), names.end()};
}

AlertingConfig with_secrets(AlertingConfig config,
                            const std::function<Result<Blob>(const std::string&)>& open) {
  each_secret(config, [&](const std::string& name, std::string& text) {
    const Result<Blob> value = open(name);
    if (value) text = trim_end(**value, "\r\n");
    if (value && one_line_text(text)) return;
    text.clear();
    config.warnings.push_back("a receiver of alerts goes without secret " + name + ": " +
                              (value ? "it is not one line of text" : value.error().text));
  });
  return config;
}

std::string with_node_labels(std::string for_nodes,
                             const std::map<std::string, std::string>& labels) {
  if (for_nodes.size() <= 2) return for_nodes;  // "{}": there are no rules
  return for_nodes.insert(1, R"("node_labels": )" + write_json(nlohmann::json(labels)) + ", ");
}

}  // namespace muster::alerting
