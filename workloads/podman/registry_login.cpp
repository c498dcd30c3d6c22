#include "workloads/podman/registry_login.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "base/base64.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "base/text.h"

namespace muster::workloads {
namespace {

// Normalizes a key of auth.json. Docker writes a URL; podman writes a host with an optional
// repository path.
std::string scope_of(std::string key) {
  if (const std::size_t scheme = key.find("://"); scheme != key.npos) {
    key.erase(0, scheme + 3);
    key = key.substr(0, key.find('/'));
  }
  return key == "index.docker.io" || key == "registry-1.docker.io" ? "docker.io" : key;
}

// Returns USER:PASSWORD of the entry with the longest scope that matches the image; empty if none.
std::string login_in(const nlohmann::json& entries, const std::string& path) {
  std::string login;
  std::size_t longest = 0;
  for (const auto& [key, entry] : entries.items()) {
    const std::string scope = scope_of(key);
    const bool has_it = path.starts_with(scope + "/") || path.starts_with(scope + "@") ||
                        path == scope ||
                        (scope.find('/') != scope.npos && path.starts_with(scope + ":"));
    if (!has_it || scope.size() <= longest || !entry.is_object()) continue;
    const auto text = [&fields = entry](const char* name) {
      return fields.contains(name) && fields[name].is_string() ? fields[name].get<std::string>()
                                                               : "";
    };
    longest = scope.size();
    login = text("username").empty() ? from_base64(text("auth")).value_or("")
                                     : text("username") + ":" + text("password");
  }
  return login;
}

}  // namespace

Result<std::string> registry_login(const std::string& image, const std::string& name,
                                   const DownloadSecrets& secrets) {
  const auto secret = secrets.find(name);
  if (secret == secrets.end()) return fail(Code::Exhausted, "it waits for secret " + name);
  std::string login(trim_end(secret->second, "\r\n"));
  if (const nlohmann::json file = read_json(login); file.is_object()) {
    const bool has_entries = file.contains("auths") && file["auths"].is_object();
    login = has_entries ? login_in(file["auths"], image) : "";
    if (login.empty())
      return fail(Code::InvalidArgument, "secret " + name + " has no login for its registry");
  }
  const std::size_t colon = login.find(':');
  if (colon == login.npos || !valid_utf8(login))
    return fail(Code::InvalidArgument,
                "secret " + name + " is neither USER:PASSWORD nor an auth.json");
  std::string header = base64(
      write_json({{"username", login.substr(0, colon)}, {"password", login.substr(colon + 1)}}));
  std::ranges::replace(header, '+', '-');  // URL-safe base64
  std::ranges::replace(header, '/', '_');
  return header;
}

}  // namespace muster::workloads
