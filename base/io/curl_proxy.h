// Chooses the proxy of an HTTP request, from settings or from the environment.
//
// A driver (libcurl; reads the environment); any thread. The URL of a proxy may hold a password,
// and never appears in an error.
#pragma once

#include <string>

#include "base/io/curl_transfers.h"

namespace muster {

struct ProxySettings {
  std::string url;       // empty: no proxy
  std::string no_proxy;  // in the syntax of Go, which includes that of curl
};

// Reads HTTPS_PROXY or HTTP_PROXY, depending on the scheme of `url`, and NO_PROXY. As in Go, the
// lower-case variable applies if the upper-case variable is unset or empty.
[[nodiscard]] ProxySettings environment_proxy(const std::string& url);

// Pre: the URL of `request` is set.
void use_proxy(const ProxySettings& proxy, HttpRequest& request);

// Like run(), but uses the proxy from the environment, and chooses it again after each redirect. As
// in curl, ALL_PROXY applies to a scheme without its own variable.
[[nodiscard]] HttpOutcome run_with_environment_proxy(HttpRequest request);

}  // namespace muster
