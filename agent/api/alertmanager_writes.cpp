// The part of Alertmanager's API that changes something.
#include <algorithm>
#include <utility>

#include <nlohmann/json.hpp>

#include "agent/api/alertmanager.h"
#include "agent/api/changing.h"
#include "agent/api/json.h"
#include "alerting/payload.h"
#include "base/json_text.h"
#include "identity/json_fields.h"

namespace muster::agent {
namespace {

using nlohmann::json;

tl::unexpected<Error> wrong(std::string text) {
  return fail(Code::InvalidArgument, std::move(text));
}

// Null: it is not there, or `object` is none.
const json& member(const json& object, const char* key) {
  static const json nothing;
  const auto found = object.find(key);
  return found == object.end() ? nothing : *found;
}

std::string text_at(const json& object, const char* key) {
  const json& value = member(object, key);
  return value.is_string() ? value.get<std::string>() : std::string();
}

Result<WallTime> time_at(const json& object, const char* key) {
  if (member(object, key).is_null()) return WallTime{};
  const Result<WallTime> at = am_time(text_at(object, key));
  return at ? at : wrong(std::string(key) + ": " + at.error().text);
}

Result<json> parsed(std::string_view body) {
  std::string why;
  json value = identity::parse_json<json>(body, &why, kAmValuesMax);
  if (!why.empty()) return wrong("body: " + why);
  return value;
}

// In the words of POST /v1/silences, which then says what is wrong with it.
Result<json> own_silence(const json& from) {
  const auto starts = time_at(from, "startsAt");
  const auto ends = time_at(from, "endsAt");
  if (!starts || !ends) return tl::unexpected((starts ? ends : starts).error());
  std::string comment = text_at(from, "comment");
  std::replace_if(
      comment.begin(), comment.end(), [](char c) { return c >= 0 && c < ' '; }, ' ');
  json own{{"id", text_at(from, "id")},
           {"comment", comment},
           {"matchers", json::array()},
           {"ends_ms", ends->time_since_epoch().count()}};
  if (*starts != WallTime{}) own["starts_ms"] = starts->time_since_epoch().count();
  for (const json& one : member(from, "matchers")) {
    const bool equal = member(one, "isEqual") != false;
    const MatchKind kind = member(one, "isRegex") == true
                               ? (equal ? MatchKind::Regex : MatchKind::NotRegex)
                               : (equal ? MatchKind::Equal : MatchKind::NotEqual);
    const alerting::WrittenMatcher written =
        alerting::write_matcher({text_at(one, "name"), kind, text_at(one, "value")});
    own["matchers"].push_back(
        {{"label", written.label}, {"op", written.op}, {"value", written.value}});
  }
  return own;
}

}  // namespace

Result<WallTime> am_time(std::string_view text) {
  const auto at = alerting::from_rfc3339(text);
  if (!at) return fail(Code::InvalidArgument, "expected a time such as 2030-01-31T12:00:00Z");
  using namespace std::chrono;
  return std::clamp<WallTime>(*at, {},
                              sys_days(year(9999) / December / 31));  // what the log can hold
}

// One that is wrong keeps no other from being taken: Prometheus sends many in one request.
ApiResponse am_post_alerts(Request& request) {
  std::string problems;
  auto alerts = request.posted_alerts(problems);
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
    return problem(Error{Code::InvalidArgument, problems + "; the others are taken"});
  return ok_json(json::object());
}

ApiResponse am_post_silence(Request& request) {
  const Result<json> from = parsed(request.body);
  const Result<json> own = from.and_then(own_silence);
  if (!own) return problem(own.error());
  const std::string by = text_at(*from, "createdBy");
  if (by.size() > kIdBytesMax || !one_line_text(by))
    return problem(Error{Code::InvalidArgument, "createdBy: expected a short line"});
  const auto made = propose_silence(request, write_json(*own), by);
  return made ? ok_json({{"silenceID", made->first}}) : problem(made.error());
}

ApiResponse am_problem(ApiResponse response) {
  const std::string detail = problem_says(response.body, "detail");
  response.content_type = kJsonType;
  response.body = json_text(detail);
  return response;
}

}  // namespace muster::agent
