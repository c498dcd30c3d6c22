#include "alerting/receivers/curl_answers.h"

#include <algorithm>
#include <string_view>

#include <nlohmann/json.hpp>

#include "alerting/receivers/curl_receiver_kind.h"
#include "base/json_text.h"
#include "base/problem.h"

namespace muster::alerting {
namespace {

constexpr std::size_t kShownBytesMax = 200;

struct Url {
  std::string_view scheme;  // including ://
  std::string_view host;    // including the port
  std::string_view path;    // without the query, which may contain secrets
};

Url split_url(std::string_view url) {
  Url parts;
  const std::size_t authority = std::min(url.find("://"), url.size() - 3) + 3;
  const std::size_t path = std::min(url.find_first_of("/?#", authority), url.size());
  parts.scheme = url.substr(0, authority);
  parts.host = url.substr(authority, path - authority);
  parts.host.remove_prefix(parts.host.rfind('@') + 1);  // npos + 1 is 0
  parts.path = url.substr(path, url.find_first_of("?#", path) - path);
  return parts;
}

// Formats a redirect target for the operator. The configured path is hidden, because it may be the
// webhook's only protection.
std::string redirect_text(const std::string& target, const std::string& configured) {
  if (target.size() < 3 || configured.size() < 3) return "nowhere";
  const Url to = split_url(target);
  const std::string_view secret = split_url(configured).path;
  std::string path(to.path);
  const std::size_t at = secret.size() > 1 ? path.find(secret) : path.npos;
  if (at != path.npos) path.replace(at, secret.size(), "/[its path]");
  std::string text = std::string(to.scheme) + std::string(to.host) + path;
  return one_line_text(text) && text.size() <= kShownBytesMax ? text : in_quotes(text);
}

// Returns the error text, which is empty for 2xx.
std::string problem_of(const HttpOutcome& outcome, const Integration& to) {
  if (outcome.status == 0) return outcome.error;
  if (succeeded(outcome.status)) return {};
  std::string text = "HTTP " + std::to_string(outcome.status);
  if (!outcome.redirect.empty()) {
    return text + ", a redirect to " +
           without_secrets(redirect_text(outcome.redirect, to.url.text), to) +
           ", which is not followed";
  }
  const std::string line =
      without_secrets(outcome.body.substr(0, outcome.body.find_first_of("\r\n")), to);
  return line.empty() ? text : text + " " + in_quotes(line);
}

}  // namespace

// Secrets must be hidden because a receiver's response may quote the request.
std::string without_secrets(std::string text, const Integration& to) {
  const Url url = split_url(to.url.text);
  const std::string_view whole = to.url.text;
  std::vector<std::string_view> secrets{
      to.key.text,       to.password.text,        to.credentials.text,
      to.recipient.text, to.transport.proxy.text, url.path};
  const auto add_words = [&](std::string_view rest, const char* between) {
    constexpr std::size_t kTokenBytesMin = 8;
    while (!rest.empty()) {
      const std::string_view word = rest.substr(0, rest.find_first_of(between));
      rest.remove_prefix(std::min(rest.size(), word.size() + 1));
      if (word.size() >= kTokenBytesMin && word != url.host.substr(0, url.host.find(':')))
        secrets.push_back(word);
    }
  };
  add_words(whole, ":/@?&=");
  // A template may choose among several secrets and send only one, so hide each part separately.
  for (const Secret* one : {&to.url, &to.key, &to.recipient}) {
    if (one->text.find("{{") != std::string::npos) add_words(one->text, ":/@?&={}\"` ");
  }
  for (const auto& [name, value] : to.http_headers) secrets.push_back(value.text);
  for (const auto& [name, value] : to.transport.proxy_headers) secrets.push_back(value.text);
  if (to.oauth2) secrets.push_back(to.oauth2->transport.proxy.text);
  add_words(to.payload, "\" ");
  for (const auto& [name, value] : to.headers)
    secrets.push_back(std::string_view(value).substr(value.rfind(' ') + 1));
  for (const std::string_view secret : secrets) {
    constexpr std::string_view kInstead = "[secret]";
    for (std::size_t at = text.find(secret); secret.size() > 3 && at != text.npos;
         at = text.find(secret, at + kInstead.size())) {
      text.replace(at, secret.size(), kInstead);
    }
  }
  return text;
}

void use_retry_after_in_body(const HttpOutcome& outcome, const Integration& /*to*/,
                             DeliveryOutcome& out) {
  constexpr std::size_t kBytesMax = 1024;
  constexpr double kSecondsMax = 86'400;
  if (outcome.body.size() > kBytesMax) return;
  const nlohmann::json body = read_json(outcome.body);
  const auto inner = body.find("parameters");
  const nlohmann::json& place = inner == body.end() ? body : *inner;
  const auto wait = place.find("retry_after");
  if (wait == place.end() || !wait->is_number()) return;
  out.retry_after = std::chrono::ceil<std::chrono::milliseconds>(
      std::chrono::duration<double>(std::clamp(wait->get<double>(), 0.0, kSecondsMax)));
}

DeliveryOutcome delivery_outcome(const HttpOutcome& outcome, const Integration& to) {
  // "See Other" says that the request was processed.
  if (outcome.status == 303) return {200, {}, {}};
  DeliveryOutcome result{outcome.status, outcome.retry_after, problem_of(outcome, to),
                         outcome.unsent};
  if (const auto adjust = receiver_kind(to.channel).adjust_outcome) adjust(outcome, to, result);
  return result;
}

}  // namespace muster::alerting
