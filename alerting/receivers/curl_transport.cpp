#include "alerting/receivers/curl_transport.h"

#include <algorithm>
#include <string_view>

#include "base/io/curl_proxy.h"
#include "base/percent.h"

namespace muster::alerting {
namespace {

// libcurl sends and verifies the host name in the URL. So `name` replaces the URL's host, and the
// original host becomes the address to connect to.
void use_server_name(const std::string& name, HttpRequest& request) {
  constexpr std::string_view kScheme = "https://";
  if (!request.url.starts_with(kScheme)) return;
  std::string& url = request.url;
  const std::size_t end = std::min(url.find_first_of("/?#", kScheme.size()), url.size());
  const std::size_t user = url.rfind('@', end);
  const std::size_t begin = user == std::string::npos ? kScheme.size() : user + 1;
  const std::string authority = url.substr(begin, end - begin);
  const std::size_t colon = authority.ends_with(']') ? std::string::npos : authority.rfind(':');
  const std::string host = authority.substr(0, colon);
  request.connect_to = name + "::" + host + ":";
  request.headers.emplace_back("Host", authority);
  url.replace(begin, host.size(), name);
}

}  // namespace

void use_transport(const Transport& transport, HttpRequest& request) {
  request.verify_tls = transport.verify_tls;
  request.ca_file = transport.ca_file;
  request.certificate_file = transport.certificate_file;
  request.key_file = transport.key_file;
  request.tls_min = transport.tls_min;
  request.tls_max = transport.tls_max;
  request.offers_http2 = transport.http2;
  use_proxy(transport.proxy_from_environment
                ? environment_proxy(request.url)
                : ProxySettings{transport.proxy.text, transport.no_proxy},
            request);
  for (const auto& [name, value] : transport.proxy_headers)
    request.proxy_headers.emplace_back(name, value.text);
  if (!transport.server_name.empty()) use_server_name(transport.server_name, request);
}

std::string form_encoded(const FormFields& fields) {
  std::string text;
  for (const auto& [name, value] : fields) {
    text.append(text.empty() ? "" : "&").append(percent_encoded(name)).append("=");
    text += percent_encoded(value);
  }
  return text;
}

}  // namespace muster::alerting
