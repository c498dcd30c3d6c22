#include "alerting/receivers/curl_oauth.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "alerting/delivery.h"
#include "alerting/receivers/curl_transport.h"
#include "base/base64.h"
#include "base/json_text.h"
#include "base/percent.h"
#include "base/problem.h"

namespace muster::alerting {
namespace {

// A server accepts client credentials either as Basic authentication or in the body (RFC 6749,
// 2.3.1).
HttpRequest token_request(const OAuth2& client, bool in_body) {
  constexpr std::size_t kBytesMax = std::size_t{32} << 10;
  HttpRequest request;
  request.method = "POST";
  request.url = client.token_url.text;
  request.headers = {{"Content-Type", "application/x-www-form-urlencoded"},
                     {"Accept", "application/json"}};
  FormFields form = client.parameters;
  if (std::ranges::none_of(form, [](const auto& one) { return one.first == "grant_type"; }))
    form.emplace_back("grant_type", "client_credentials");
  if (in_body) {
    form.emplace_back("client_id", client.client_id);
    form.emplace_back("client_secret", client.client_secret.text);
  } else {
    request.headers.emplace_back("Authorization",
                                 "Basic " + base64(percent_encoded(client.client_id) + ":" +
                                                   percent_encoded(client.client_secret.text)));
  }
  request.body = form_encoded(form);
  request.body_bytes_max = kBytesMax;
  use_transport(client.transport, request);
  return request;
}

std::chrono::seconds usable_time(const nlohmann::json& answer) {
  constexpr std::int64_t kMost = 3600;  // also the default if the server gives no lifetime
  constexpr std::int64_t kMargin = 10;
  const auto found = answer.find("expires_in");
  if (found == answer.end()) return std::chrono::seconds(kMost);
  const nlohmann::json expires_in =
      found->is_string() ? read_json(found->get<std::string>()) : *found;
  const double lasts = expires_in.is_number() ? expires_in.get<double>() : 0;
  return std::chrono::seconds(static_cast<std::int64_t>(std::clamp<double>(lasts, 0, kMost)) -
                              kMargin);
}

std::string refusal_of(const HttpOutcome& outcome, const nlohmann::json& answer) {
  if (!outcome.reached) return outcome.error;
  if (succeeded(outcome.status)) return "the answer has no access_token";
  std::string text = "HTTP " + std::to_string(outcome.status);
  const auto error = answer.find("error");
  for (const char* code : {"invalid_request", "invalid_client", "invalid_grant", "invalid_scope",
                           "unauthorized_client", "unsupported_grant_type"}) {
    if (error != answer.end() && *error == code) text.append(" ").append(code);
  }
  return text;
}

}  // namespace

Result<AccessToken> AccessTokens::token(const OAuth2& client, Duration timeout,
                                        const std::atomic<bool>& stop) {
  constexpr std::size_t kCachedMax = 256;
  constexpr Duration kAttemptMax =
      std::chrono::seconds(8);  // Two attempts must fit within DeliveryOptions::driver_grace.
  const auto now = std::chrono::steady_clock::now();
  std::unique_lock lock(mutex_);
  std::erase_if(cache_, [&](const CachedToken& one) { return one.until <= now; });
  const auto known = std::ranges::find(cache_, client, &CachedToken::client);
  if (known != cache_.end()) return AccessToken{known->token, true};
  lock.unlock();
  HttpOutcome outcome;
  for (const bool in_body : {false, true}) {
    HttpRequest request = token_request(client, in_body);
    request.timeout = std::min(timeout, kAttemptMax);
    request.goes_on = [&] { return !stop; };
    outcome = run(std::move(request));
    if (!is_rejection(outcome.status)) break;
  }
  const nlohmann::json answer = read_json(outcome.body);
  const auto found = answer.find("access_token");
  const std::string token =
      found != answer.end() && found->is_string() ? found->get<std::string>() : "";
  if (!succeeded(outcome.status) || token.empty() || !one_line_text(token))
    return fail(Code::Unavailable, "no OAuth2 token: " + refusal_of(outcome, answer));
  lock.lock();
  if (cache_.size() == kCachedMax) cache_.erase(cache_.begin());
  cache_.push_back({client, token, now + usable_time(answer)});
  return AccessToken{token};
}

void AccessTokens::forget(const std::string& token) {
  const std::scoped_lock lock(mutex_);
  std::erase_if(cache_, [&](const CachedToken& one) { return one.token == token; });
}

}  // namespace muster::alerting
