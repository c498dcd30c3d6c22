// Declares the message builder of each service, and the functions that the builders share.
//
// Internal to alerting/receivers/curl_messages.h. Each builder receives a JSON POST request to the
// integration's URL, and completes it.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <string>
#include <string_view>

#include <nlohmann/json_fwd.hpp>

#include "alerting/receivers/curl_messages.h"
#include "alerting/receivers/re2_message_texts.h"

namespace muster::alerting {

inline constexpr std::size_t kTitleBytesMax = 1024;  // Slack's title, PagerDuty's summary

// curl_chat_services.cpp
void compose_slack(MessageTexts& texts, HttpMessage& message);
void compose_teams(MessageTexts& texts, HttpMessage& message);
void compose_telegram(MessageTexts& texts, HttpMessage& message);
void compose_discord(MessageTexts& texts, HttpMessage& message);

// curl_paging_services.cpp
void compose_pagerduty(MessageTexts& texts, HttpMessage& message);
void compose_opsgenie(MessageTexts& texts, HttpMessage& message);
void compose_pushover(MessageTexts& texts, HttpMessage& message);
void compose_ntfy(MessageTexts& texts, HttpMessage& message);

// curl_messages.cpp
[[nodiscard]] std::string markup_escaped(const std::string& text);  // escapes &, < and >
[[nodiscard]] TextStyle html_style();
[[nodiscard]] std::string url_with_path(const std::string& url, const std::string& path);
// Renders the integration's texts for `keys`, and adds the non-empty results to `object`.
void add_fields(MessageTexts& texts, nlohmann::json& object,
                std::initializer_list<const char*> keys, const TextStyle& style = {});
// Returns an object for each item of Integration::lists[key], without empty values.
[[nodiscard]] nlohmann::json rendered_list(MessageTexts& texts, const std::string& key,
                                           const TextStyle& style = {});
// Returns a string, or the list or object that a Go template produced with toJson.
[[nodiscard]] nlohmann::json rendered_value(MessageTexts& texts, const std::string& name,
                                            const std::string& text, std::size_t bytes_max);

}  // namespace muster::alerting
