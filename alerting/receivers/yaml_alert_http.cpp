#include "alerting/receivers/yaml_alert_http.h"

#include <algorithm>
#include <array>

#include "base/problem.h"
#include "workloads/spec/workload_check.h"

namespace muster::alerting {
namespace {

void read_tls_version(const YamlNode& from, int& out) {
  constexpr std::array<std::string_view, 4> kNames{"TLS10", "TLS11", "TLS12", "TLS13"};
  std::string name;
  if (!from.read(name)) return;
  const auto* const found = std::ranges::find(kNames, name);
  if (found == kNames.end()) return from.wrong("expected TLS10, TLS11, TLS12 or TLS13");
  out = 10 + static_cast<int>(found - kNames.begin());
}

void read_header_values(const YamlNode& from, const std::string& name, bool are_files,
                        AlertValues& values, SecretHeaders& out) {
  if (!from.is_list()) from.conceal();
  for (const YamlNode& item : from.items(kAlertHeadersMax, "a list")) {
    Secret& value = out.emplace_back(name, Secret()).second;
    const bool has = are_files ? values.path(item, value.file) : values.secret_value(item, value);
    if (has && !workloads::valid_header(name, value.text))
      item.wrong("is not a header that HTTP can carry");
  }
}

void read_proxy(const YamlNode& from, AlertValues& values, Transport& out) {
  const YamlNode url = values.given(from, "proxy_url");
  values.secret_value(url, out.proxy);
  const std::string& text = out.proxy.text;
  const std::string scheme = text.substr(0, text.find("://"));
  const bool is_known =
      scheme == "http" || scheme == "https" || scheme == "socks5" || scheme == "socks5h";
  if (!text.empty() && !is_known)
    url.wrong("expected a URL that begins with http://, https:// or socks5://");
  const YamlNode environment = values.given(from, "proxy_from_environment");
  if (environment.read(out.proxy_from_environment) && out.proxy_from_environment && url.present())
    environment.wrong("write either this or proxy_url");
  const YamlNode exceptions = values.given(from, "no_proxy");
  if (exceptions.read(out.no_proxy) && !url.present()) exceptions.wrong("needs proxy_url");
  const YamlNode headers = from.key("proxy_connect_header");
  for (const auto& [name, node] : headers.entries(kAlertHeadersMax))
    read_header_values(node, name, false, values, out.proxy_headers);
  if (!out.proxy_headers.empty() && !url.present() && !out.proxy_from_environment)
    headers.wrong("needs proxy_url or proxy_from_environment");
}

void read_oauth2(const YamlNode& from, AlertValues& values, OAuth2& out) {
  constexpr std::size_t kScopesMax = 64;
  require_value(from, "client_id",
                "write the ID that the authorization server has given to muster");
  values.given(from, "client_id").read(out.client_id);
  values.secret(from, "client_secret", out.client_secret);
  const YamlNode url = values.given(from, "token_url");
  url.require("write the URL that issues tokens");
  if (values.secret_value(url, out.token_url) && !out.token_url.text.empty())
    values.check_url(url, out.token_url.text);
  std::string scopes;
  for (const YamlNode& item : from.key("scopes").items(kScopesMax, "a list of scopes")) {
    if (std::string one; item.read(one)) scopes += (scopes.empty() ? "" : " ") + one;
  }
  if (!scopes.empty()) out.parameters.emplace_back("scope", scopes);
  for (const auto& [name, node] : from.key("endpoint_params").entries(kAlertHeadersMax)) {
    node.conceal();
    node.read(out.parameters.emplace_back(name, "").second);
  }
  read_tls_config(from.key("tls_config"), values, out.transport);
  read_proxy(from, values, out.transport);
}

void read_authentication(const YamlNode& from, AlertValues& values, Integration& out) {
  const YamlNode basic = values.given(from, "basic_auth");
  const YamlNode authorization = values.given(from, "authorization");
  const YamlNode oauth2 = values.given(from, "oauth2");
  const bool has_username = values.given(basic, "username").read(out.username);
  values.secret(basic, "password", out.password);
  if (basic.present() && !has_username) values.warn(basic, "has no username");
  const YamlNode type = values.given(authorization, "type");
  if (type.read(out.scheme) && !workloads::valid_header(out.scheme, ""))
    type.wrong("expected a word such as Bearer");
  if (!values.secret(authorization, "credentials", out.credentials) && authorization.present())
    values.warn(authorization, "has no credentials, so none are sent");
  const bool has_token = values.secret(from, "bearer_token", out.credentials);
  if (oauth2.present()) read_oauth2(oauth2, values, out.oauth2.emplace());
  const std::array methods{basic.present(), authorization.present(), oauth2.present(), has_token};
  if (std::ranges::count(methods, true) > 1)
    from.wrong("write only one of basic_auth, authorization, bearer_token and oauth2");
}

}  // namespace

void read_tls_config(const YamlNode& from, AlertValues& values, Transport& out) {
  values.path(values.given(from, "ca_file"), out.ca_file);
  values.path(values.given(from, "cert_file"), out.certificate_file);
  values.path(values.given(from, "key_file"), out.key_file);
  bool skip = false;
  if (values.given(from, "insecure_skip_verify").read(skip)) out.verify_tls = !skip;
  const YamlNode name = values.given(from, "server_name");
  if (name.read(out.server_name) && !parse_address(out.server_name + ":443")) {
    values.warn(name, "is not a valid host name, so the server's own name is verified");
    out.server_name.clear();
  }
  read_tls_version(values.given(from, "min_version"), out.tls_min);
  read_tls_version(values.given(from, "max_version"), out.tls_max);
  if (out.tls_max != 0 && out.tls_max < out.tls_min)
    from.key("max_version").wrong("is below min_version");
}

void read_http_config(const YamlNode& from, AlertValues& values, Integration& out) {
  read_authentication(from, values, out);
  read_tls_config(from.key("tls_config"), values, out.transport);
  read_proxy(from, values, out.transport);
  values.given(from, "follow_redirects").read(out.follow_redirects);
  values.given(from, "enable_http2").read(out.transport.http2);
  for (const auto& [name, node] : from.key("http_headers").entries(kAlertHeadersMax)) {
    read_header_values(node.key("values"), name, false, values, out.http_headers);
    read_header_values(node.key("secrets"), name, false, values, out.http_headers);
    read_header_values(node.key("files"), name, true, values, out.http_headers);
  }
}

}  // namespace muster::alerting
