#include "alerting/receivers/curl_messages.h"

#include <algorithm>
#include <utility>

#include "alerting/receivers/curl_receiver_kind.h"
#include "alerting/receivers/curl_transport.h"
#include "base/base64.h"
#include "base/text.h"

namespace muster::alerting {
namespace {

bool has_header(const std::vector<std::pair<std::string, std::string>>& headers, const char* name) {
  return std::ranges::any_of(headers,
                             [&](const auto& one) { return equal_ignoring_case(one.first, name); });
}

void add_settings(const Integration& to, HttpRequest& request) {
  auto own = to.headers;
  for (const auto& [name, value] : to.http_headers) own.emplace_back(name, value.text);
  if (has_header(own, "Content-Type"))
    std::erase_if(request.headers, [](const auto& one) { return one.first == "Content-Type"; });
  // True if the service's own key has already set the header.
  const bool is_authorized = has_header(request.headers, "Authorization");
  request.headers.insert(request.headers.end(), own.begin(), own.end());
  if (!is_authorized && to.credentials.given())
    request.headers.emplace_back("Authorization", to.scheme + " " + to.credentials.text);
  if (!is_authorized && (!to.username.empty() || to.password.given())) {
    request.headers.emplace_back("Authorization",
                                 "Basic " + base64(to.username + ":" + to.password.text));
  }
  request.timeout = to.timeout;
  request.connect_timeout = std::chrono::seconds(10);
  request.follow_same_host_redirects = to.follow_redirects;
  use_transport(to.transport, request);
}

}  // namespace

Result<HttpMessage> message_for(const Integration& to, const Notification& notification) {
  HttpMessage message;
  HttpRequest& request = message.request;
  request.method = "POST";
  request.url = to.url.text;
  request.headers = {{"Content-Type", "application/json"}};
  MessageTexts texts(to, notification);
  const auto compose = receiver_kind(to.channel).compose;
  CHECK(compose != nullptr);
  if (const Status done = compose(texts, message); !done) return tl::unexpected(done.error());
  add_settings(to, request);
  if (message.plain) add_settings(to, *message.plain);
  for (HttpRequest& one : message.follow_ups) add_settings(to, one);
  message.problems = texts.problems();
  return message;
}

}  // namespace muster::alerting
