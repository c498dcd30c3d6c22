// The write routes of the Alertmanager-compatible API.
#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "alerting/payload.h"
#include "api/alertmanager.h"
#include "api/json.h"
#include "api/write_handlers.h"
#include "api/writes.h"
#include "base/json_text.h"
#include "base/model/legacy_texts.h"
#include "base/problem.h"
#include "identity/json_fields.h"

namespace muster::agent {
namespace {

using nlohmann::json;

tl::unexpected<Error> wrong(std::string text) {
  return fail(Code::InvalidArgument, std::move(text));
}

// Finds a key case-insensitively, as Go does. Returns null if the key is absent or `object` is not
// an object.
const json& member(const json& object, const char* key) {
  static const json nothing;
  if (!object.is_object()) return nothing;
  if (const auto found = object.find(key); found != object.end()) return *found;
  const std::string lower_key = lower_case(key);
  for (auto one = object.begin(); one != object.end(); ++one) {
    if (lower_case(one.key()) == lower_key) return *one;
  }
  return nothing;
}

std::string text_at(const json& object, const char* key) {
  const json& value = member(object, key);
  return value.is_string() ? value.get<std::string>() : std::string();
}

// Rejects values that are not strings. Treating such a value as empty would silence the wrong
// alerts.
Status check_texts(const json& object, std::initializer_list<const char*> keys, bool needed) {
  for (const char* key : keys) {
    const json& value = member(object, key);
    if (!value.is_string() && (needed || !value.is_null()))
      return wrong(std::string(key) + ": expected a text");
  }
  return {};
}

Result<bool> flag_at(const json& object, const char* key, bool otherwise) {
  const json& value = member(object, key);
  if (value.is_null()) return otherwise;
  if (value.is_boolean()) return value.get<bool>();
  return wrong(std::string(key) + ": expected true or false");
}

Result<WallTime> time_at(const json& object, const char* key) {
  const Result<WallTime> at = am_time(text_at(object, key));
  return at ? at : wrong(std::string(key) + ": " + at.error().text);
}

Result<json> parsed(std::string_view body) {
  std::string why;
  json value = identity::parse_json<json>(body, &why, kAmValuesMax);
  if (!why.empty()) return wrong("body: " + why);
  return value;
}

Result<json> to_muster_matcher(const json& from) {
  if (Status good = check_texts(from, {"name", "value"}, true); !good)
    return tl::unexpected(good.error());
  const Result<bool> regex = flag_at(from, "isRegex", false);
  const Result<bool> equal = flag_at(from, "isEqual", true);
  if (!regex || !equal) return tl::unexpected((regex ? equal : regex).error());
  const MatchKind kind = *regex ? (*equal ? MatchKind::Regex : MatchKind::NotRegex)
                                : (*equal ? MatchKind::Equal : MatchKind::NotEqual);
  const alerting::WrittenMatcher written =
      alerting::write_matcher({text_at(from, "name"), kind, text_at(from, "value")});
  return json{{"label", written.label}, {"op", written.op}, {"value", written.value}};
}

// Converts a silence to the body of POST /v1/silences, whose parser does the remaining validation.
Result<json> to_muster_silence(const json& from, WallTime now) {
  if (Status good = check_texts(from, {"id", "comment", "createdBy", "startsAt", "endsAt"}, false);
      !good) {
    return tl::unexpected(good.error());
  }
  const auto starts = time_at(from, "startsAt");
  const auto ends = time_at(from, "endsAt");
  if (!starts || !ends) return tl::unexpected((starts ? ends : starts).error());
  if (*ends <= (*starts == WallTime{} ? now : *starts))
    return wrong("endsAt: expected a time after the start");
  const json& matchers = member(from, "matchers");
  if (!matchers.is_array() || matchers.empty() || matchers.size() > kMatchersMax)
    return wrong("matchers: expected a list of 1 to " + std::to_string(kMatchersMax));
  std::string comment = text_at(from, "comment");
  std::replace_if(
      comment.begin(), comment.end(), [](char c) { return c >= 0 && c < ' '; }, ' ');
  json own{{"id", text_at(from, "id")},
           {"comment", comment},
           {"ends_ms", ends->time_since_epoch().count()}};
  if (*starts != WallTime{}) own["starts_ms"] = starts->time_since_epoch().count();
  for (const json& one : matchers) {
    Result<json> matcher = to_muster_matcher(one);
    if (!matcher) return wrong("matchers: " + matcher.error().text);
    own["matchers"].push_back(std::move(*matcher));
  }
  return own;
}

constexpr std::size_t kEscapeBytes = 6;  // \ud83d

// Whether `text` has a surrogate escape at `at` whose second hex digit is one of `digits`.
bool is_surrogate(std::string_view text, std::size_t at, std::string_view digits) {
  text = text.substr(std::min(at, text.size()), kEscapeBytes);
  return text.size() == kEscapeBytes && (text.starts_with("\\ud") || text.starts_with("\\uD")) &&
         digits.find(text[3]) != std::string_view::npos &&
         text.find_first_not_of("0123456789abcdefABCDEF", 4) == std::string_view::npos;
}

std::string as_utf8(std::string_view bytes) {
  std::string text;
  for (std::size_t good = utf8_length(bytes); good < bytes.size(); good = utf8_length(bytes)) {
    text.append(bytes.substr(0, good)).append("\xef\xbf\xbd");
    bytes.remove_prefix(good + 1);
  }
  return text.append(bytes);
}

}  // namespace

std::string am_sanitize_json(std::string body) {
  constexpr std::string_view kHigh = "89abAB";
  constexpr std::string_view kLow = "cdefCDEF";
  for (std::size_t at = body.find('\\'); at != std::string::npos; at = body.find('\\', at + 2)) {
    const bool high = is_surrogate(body, at, kHigh);
    if (high && is_surrogate(body, at + kEscapeBytes, kLow)) {
      at += kEscapeBytes;
    } else if (high || is_surrogate(body, at, kLow)) {
      body.replace(at, kEscapeBytes, "\\ufffd");
    }
  }
  if (!valid_utf8(body)) return as_utf8(body);
  return body;
}

Result<WallTime> am_time(std::string_view text) {
  if (text.empty()) return WallTime{};
  const auto at = alerting::from_iso8601(text);
  if (!at) return fail(Code::InvalidArgument, "expected a time such as 2030-01-31T12:00:00Z");
  using namespace std::chrono;
  // Clamp to the times that the Raft log can store.
  return std::clamp<WallTime>(*at, {}, sys_days(year(9999) / December / 31));
}

// An invalid alert does not block the others, because Prometheus sends many alerts in one request.
ApiResponse am_post_alerts(Request& request) {
  request.body = am_sanitize_json(std::move(request.body));
  std::string problems;
  auto alerts = parse_posted_alerts(request.body, request.now, problems);
  if (!alerts) return problem(alerts.error());
  request.subject = std::to_string(alerts->size()) + " alerts";
  for (std::size_t first = 0; first < alerts->size(); first += kAlertsAtOnceMax) {
    const auto begin = alerts->begin() + static_cast<std::ptrdiff_t>(first);
    const auto end =
        begin + static_cast<std::ptrdiff_t>(std::min(kAlertsAtOnceMax, alerts->size() - first));
    const auto outcome =
        request.propose(PostAlerts{{std::move_iterator(begin), std::move_iterator(end)}},
                        request.id + "/" + std::to_string(first));
    if (!outcome) return problem(outcome.error());
    if (outcome->text != kAllAlertsTaken) problems = outcome->text;
  }
  if (!problems.empty())
    return problem(Error{Code::InvalidArgument, problems + "; the others were accepted"});
  return ok_json(json::object());
}

ApiResponse am_post_silence(Request& request) {
  const Result<json> from = parsed(am_sanitize_json(request.body));
  const Result<json> own = from ? to_muster_silence(*from, request.now) : from;
  if (!own) return problem(own.error());
  const std::string by = text_at(*from, "createdBy");
  if (by.size() > kIdBytesMax || !one_line_text(by))
    return problem(Error{Code::InvalidArgument, "createdBy: expected a short line"});
  Result<PutSilence> put = silence_in(request, write_json(*own));
  if (put) put = naming_an_alert(std::move(*put), request.whole_match());
  const auto created = propose_silence(request, std::move(put), by);
  return created ? ok_json({{"silenceID", created->first}}) : problem(created.error());
}

ApiResponse am_problem(ApiResponse response) {
  const std::string detail = problem_says(response.body, "detail");
  response.content_type = kJsonType;
  response.body = json_text(detail);
  return response;
}

}  // namespace muster::agent
