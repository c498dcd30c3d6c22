// Reads the alerts that somebody posts as the parser meets them: a tree of JSON in between would
// take twice the time, and ten times the body's room.
#include "agent/api/simdjson_alerts.h"

#include <algorithm>
#include <array>
#include <utility>

#include <simdjson.h>
#include <strings.h>

#include "agent/api/alertmanager.h"
#include "identity/json_fields.h"

namespace muster::agent {
namespace {

namespace ondemand = simdjson::ondemand;

// Its limits are those of identity::JsonGate. A function that gives false has refused the body.
// `depth`: the objects and lists around a value.
class PostedAlerts {
 public:
  PostedAlerts(std::string_view body, WallTime now, std::string& problems)
      : body_(body.starts_with(kByteOrderMark) ? body.substr(kByteOrderMark.size()) : body),
        now_(now),
        problems_(problems) {}

  bool read() {
    Type type{};
    if (const auto error = parser_.iterate(body_).get(document_))
      return refuse(std::string("no JSON: ") + simdjson::error_message(error));
    if (!good(document_.type().get(type))) return false;
    if (type != Type::array) return refuse("expected a list of alerts");
    ondemand::array all;
    const simdjson::error_code begun = document_.get_array().get(all);
    if (begun == simdjson::INCOMPLETE_ARRAY_OR_OBJECT)
      return refuse("no JSON: the list does not end with ]");
    if (!good(begun)) return false;
    for (auto item : all) {
      if (!good(item.error()) || !read_alert(item.value_unsafe())) return false;
    }
    return document_.current_location().error() == simdjson::OUT_OF_BOUNDS || malformed();
  }

  std::vector<AlertRecord> alerts;
  std::string refusal;  // of the whole body

 private:
  using Type = ondemand::json_type;
  enum Member : std::size_t { Labels, Annotations, StartsAt, EndsAt, GeneratorUrl };
  static constexpr std::array<std::string_view, 5> kMembers{"labels", "annotations", "startsAt",
                                                            "endsAt", "generatorURL"};
  static constexpr std::size_t kInList = 1, kInAlert = 2, kInTexts = 3;  // depths
  static constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

  // In any case, as Go finds it. None of them: kMembers.size().
  static std::size_t member_called(std::string_view name) {
    const auto same = [&](std::string_view one) {
      return one.size() == name.size() && ::strncasecmp(one.data(), name.data(), one.size()) == 0;
    };
    return static_cast<std::size_t>(std::ranges::find_if(kMembers, same) - kMembers.begin());
  }

  bool refuse(std::string why) {
    refusal = std::move(why);
    return false;
  }
  bool good(simdjson::error_code error) { return error == simdjson::SUCCESS || malformed(); }
  bool malformed() {
    const char* at = nullptr;
    if (document_.current_location().get(at) != simdjson::SUCCESS) at = body_.data() + body_.size();
    return refuse("no JSON at byte " + std::to_string(at - body_.data() + 1));
  }
  bool twice(std::string_view name) { return refuse(in_quotes(name) + " stands there twice"); }
  void blame(Member member, const std::string& what) {
    if (problem_.empty()) problem_ = std::string(kMembers.at(member)) + ": " + what;
  }

  // Each value comes by here, once.
  bool meet(ondemand::value& one, Type& type) {
    if (++values_ > kAmValuesMax)
      return refuse("more than " + std::to_string(kAmValuesMax) + " values");
    return good(one.type().get(type));
  }

  template <class Visit>
  bool each_member(ondemand::value& one, const Visit& visit) {
    ondemand::object object;
    if (!good(one.get_object().get(object))) return false;
    for (auto field : object) {
      std::string_view name;
      Type type{};
      if (!good(field.unescaped_key().get(name))) return false;
      ondemand::value& value = field.value_unsafe().value();
      if (!meet(value, type) || !visit(name, value, type)) return false;
    }
    return true;
  }

  // The parser checks only what is asked of it: so what does not count is read all the same.
  bool pass(ondemand::value& one, Type type, std::size_t depth) {
    if (type == Type::string) return good(one.get_string().error());
    if (type == Type::number) return good(one.get_double().error());
    if (type == Type::boolean) return good(one.get_bool().error());
    if (type == Type::null) {
      const simdjson::simdjson_result<bool> null = one.is_null();
      return (null.error() == simdjson::SUCCESS && null.value_unsafe()) || malformed();
    }
    if (depth == identity::kJsonDepthMax)
      return refuse("nested deeper than " + std::to_string(identity::kJsonDepthMax) + " levels");
    if (type == Type::object) {
      return each_member(one, [&](std::string_view /*name*/, ondemand::value& inner, Type its) {
        return pass(inner, its, depth + 1);
      });
    }
    ondemand::array list;
    if (!good(one.get_array().get(list))) return false;
    for (auto item : list) {
      if (!good(item.error()) || !meet(item.value_unsafe(), type)) return false;
      if (!pass(item.value_unsafe(), type, depth + 1)) return false;
    }
    return true;
  }

  bool read_texts(ondemand::value& one, Member member, AlertTexts& out) {
    texts_.clear();
    const auto read_text = [&](std::string_view name, ondemand::value& value, Type type) {
      std::string_view& text = texts_.emplace_back(name, "").second;
      if (type == Type::string) return good(value.get_string().get(text));
      if (type != Type::null) blame(member, in_quotes(name) + ": expected a text");
      return pass(value, type, kInTexts);
    };
    if (!each_member(one, read_text)) return false;
    std::ranges::sort(texts_);
    const auto same = std::ranges::adjacent_find(texts_, {}, &AlertTexts::value_type::first);
    if (same != texts_.end()) return twice(same->first);
    // To Alertmanager a label without a value is no label at all.
    std::erase_if(texts_, [](const auto& text) { return text.second.empty(); });
    out = AlertTexts(texts_);
    return true;
  }

  bool read_member(Member member, ondemand::value& value, Type type, AlertRecord& alert) {
    const bool texts = member == Labels || member == Annotations;
    if (type != (texts ? Type::object : Type::string)) {
      const char* const what = texts ? "an object" : member == GeneratorUrl ? "a text" : "a time";
      if (type != Type::null) blame(member, std::string("expected ") + what);
      return pass(value, type, kInAlert);
    }
    if (texts)
      return read_texts(value, member, member == Labels ? alert.labels : alert.annotations);
    std::string_view text;
    if (!good(value.get_string().get(text))) return false;
    if (member == GeneratorUrl) {
      alert.generator_url = text;
    } else if (const Result<WallTime> at = am_time(text)) {
      (member == StartsAt ? alert.starts_at : alert.ends_at) = *at;
    } else {
      blame(member, at.error().text);
    }
    return true;
  }

  bool read_alert(ondemand::value& one) {
    AlertRecord alert;
    std::array<bool, kMembers.size()> seen{};
    const auto read_any = [&](std::string_view name, ondemand::value& value, Type type) {
      const std::size_t member = member_called(name);
      if (member == kMembers.size()) return pass(value, type, kInAlert);
      if (std::exchange(seen.at(member), true)) return twice(name);
      return read_member(static_cast<Member>(member), value, type, alert);
    };
    Type type{};
    if (!meet(one, type)) return false;
    if (!(type == Type::object ? each_member(one, read_any) : pass(one, type, kInList)))
      return false;
    take(std::move(alert), std::exchange(problem_, {}));
    return true;
  }

  void take(AlertRecord alert, std::string problem) {
    ++count_;
    const bool ends = alert.ends_at != WallTime{};
    if (alert.starts_at == WallTime{})
      alert.starts_at = ends ? std::min(alert.ends_at, now_) : now_;
    if (problem.empty() && ends && alert.ends_at < alert.starts_at)
      problem = "it ends before it begins";
    if (const Status good = check_alert(alert); !good && problem.empty())
      problem = good.error().text;
    if (problem.empty()) return alerts.push_back(std::move(alert));
    if (problems_.empty()) problems_ = "alert " + std::to_string(count_) + ": " + problem;
  }

  simdjson::padded_string body_;
  ondemand::parser parser_;
  ondemand::document document_;
  WallTime now_;
  std::string& problems_;
  std::size_t values_ = 1;                     // the list is one
  std::size_t count_ = 0;                      // of alerts, good or not
  std::string problem_;                        // the first of the alert that is being read
  std::vector<AlertTexts::value_type> texts_;  // of read_texts(); parser_ has their bytes
};

}  // namespace

Result<std::vector<AlertRecord>> parse_posted_alerts(std::string_view body, WallTime now,
                                                     std::string& problems) {
  PostedAlerts posted(body, now, problems);
  if (posted.read()) return std::move(posted.alerts);
  return fail(Code::InvalidArgument, "body: " + posted.refusal);
}

}  // namespace muster::agent
