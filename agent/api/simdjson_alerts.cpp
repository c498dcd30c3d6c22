// Reads the alerts that somebody posts as the parser meets them: a tree of JSON in between would
// take twice the time, and ten times the body's room.
#include "agent/api/simdjson_alerts.h"

#include <algorithm>
#include <array>
#include <utility>

#include <simdjson.h>

#include "agent/api/alertmanager.h"
#include "identity/json_fields.h"

namespace muster::agent {
namespace {

namespace ondemand = simdjson::ondemand;

// Its limits are those of identity::JsonGate. A function that gives false has refused the body.
class PostedAlerts {
 public:
  PostedAlerts(std::string_view body, WallTime now, std::string& problems)
      : body_(body.starts_with(kByteOrderMark) ? body.substr(kByteOrderMark.size()) : body),
        now_(now),
        problems_(problems) {}

  bool read() {
    ondemand::json_type type{};
    if (const auto error = parser_.iterate(body_).get(document_))
      return refuse(std::string("no JSON: ") + simdjson::error_message(error));
    if (!good(document_.type().get(type))) return false;
    if (type != ondemand::json_type::array) return refuse("expected a list of alerts");
    ondemand::array all;
    const simdjson::error_code begun = document_.get_array().get(all);
    if (begun == simdjson::INCOMPLETE_ARRAY_OR_OBJECT)
      return refuse("no JSON: the list does not end with ]");
    if (!good(begun) || !walk(all)) return false;
    return document_.current_location().error() == simdjson::OUT_OF_BOUNDS || malformed();
  }

  std::vector<AlertRecord> alerts;
  std::string refusal;  // of the whole body

 private:
  enum class Kind { Null, Text, Object, List, Other };
  enum Member : std::size_t { Labels, Annotations, StartsAt, EndsAt, GeneratorUrl };
  static constexpr std::array<std::string_view, 5> kMembers{"labels", "annotations", "startsAt",
                                                            "endsAt", "generatorURL"};
  static constexpr std::size_t kInList = 1, kInAlert = 2, kInTexts = 3;  // depths
  static constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

  bool good(simdjson::error_code error) { return error == simdjson::SUCCESS || malformed(); }
  bool malformed() {
    const char* at = nullptr;
    if (document_.current_location().get(at) != simdjson::SUCCESS) at = body_.data() + body_.size();
    return refuse("no JSON at byte " + std::to_string(at - body_.data() + 1));
  }

  // The parser checks only what is asked of it: so each value is read, whether it counts or not.
  bool walk(ondemand::value one) {
    ondemand::json_type type{};
    if (!good(one.type().get(type))) return false;
    if (type == ondemand::json_type::string) {
      std::string_view text;
      return good(one.get_string().get(text)) && value(Kind::Text, text);
    }
    if (type == ondemand::json_type::object) {
      ondemand::object inner;
      return good(one.get_object().get(inner)) && walk(inner);
    }
    if (type == ondemand::json_type::array) {
      ondemand::array inner;
      return good(one.get_array().get(inner)) && walk(inner);
    }
    if (type == ondemand::json_type::null) {
      const simdjson::simdjson_result<bool> null = one.is_null();
      return ((null.error() == simdjson::SUCCESS && null.value_unsafe()) || malformed()) &&
             value(Kind::Null);
    }
    const bool number = type == ondemand::json_type::number;
    return good(number ? one.get_double().error() : one.get_bool().error()) && value(Kind::Other);
  }
  bool walk(ondemand::array list) {
    if (!open(Kind::List)) return false;
    for (auto item : list) {
      if (!good(item.error()) || !walk(item.value_unsafe())) return false;
    }
    return close();
  }
  bool walk(ondemand::object object) {
    if (!open(Kind::Object)) return false;
    for (auto field : object) {
      std::string_view name;
      if (!good(field.unescaped_key().get(name)) || !key(name)) return false;
      if (!walk(field.value_unsafe().value())) return false;
    }
    return close();
  }

  bool key(std::string_view name) {
    if (depth_ == kInTexts && in_texts_) texts_.emplace_back(name, "");
    if (depth_ != kInAlert) return true;
    member_ = static_cast<std::size_t>(std::ranges::find(kMembers, name) - kMembers.begin());
    return member_ == kMembers.size() || !std::exchange(seen_.at(member_), true) || twice(name);
  }

  bool refuse(std::string why) {
    refusal = std::move(why);
    return false;
  }
  bool twice(std::string_view name) { return refuse(in_quotes(name) + " stands there twice"); }
  void blame(const std::string& what) {
    if (problem_.empty()) problem_ = std::string(kMembers.at(member_)) + ": " + what;
  }

  bool value(Kind kind, std::string_view text = {}) {
    if (++values_ > kAmValuesMax)
      return refuse("more than " + std::to_string(kAmValuesMax) + " values");
    if (depth_ == kInList && kind != Kind::Object && kind != Kind::List) end_alert();
    if (depth_ == kInAlert && kind != Kind::Null) read_member(kind, text);
    if (depth_ == kInTexts && in_texts_) {
      if (kind != Kind::Text) blame(in_quotes(texts_.back().first) + ": expected a text");
      texts_.back().second = text;
    }
    return true;
  }
  bool open(Kind kind) {
    if (depth_ == identity::kJsonDepthMax)
      return refuse("nested deeper than " + std::to_string(identity::kJsonDepthMax) + " levels");
    if (!value(kind)) return false;
    ++depth_;
    return true;
  }
  bool close() {
    if (--depth_ == kInList) end_alert();
    return depth_ != kInAlert || !std::exchange(in_texts_, false) || end_texts();
  }

  void read_member(Kind kind, std::string_view text) {
    if (member_ == Labels || member_ == Annotations) {
      in_texts_ = kind == Kind::Object;
      if (!in_texts_) blame("expected an object");
    } else if (member_ == StartsAt || member_ == EndsAt) {
      const Result<WallTime> at = am_time(text);
      if (!at) return blame(at.error().text);
      (member_ == StartsAt ? alert_.starts_at : alert_.ends_at) = *at;
    } else if (member_ == GeneratorUrl) {
      alert_.generator_url = text;
    }
  }

  bool end_texts() {
    std::ranges::sort(texts_);
    const auto same = std::ranges::adjacent_find(texts_, {}, &AlertTexts::value_type::first);
    if (same != texts_.end()) return twice(same->first);
    // To Alertmanager a label without a value is no label at all.
    std::erase_if(texts_, [](const auto& one) { return one.second.empty(); });
    (member_ == Labels ? alert_.labels : alert_.annotations) = AlertTexts(texts_);
    texts_.clear();
    return true;
  }

  void end_alert() {
    AlertRecord alert = std::exchange(alert_, {});
    std::string problem = std::exchange(problem_, {});
    seen_ = {};
    member_ = kMembers.size();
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
  std::size_t depth_ = 0;  // objects and lists that have not ended yet
  std::size_t values_ = 0;
  std::size_t count_ = 0;  // of alerts, good or not

  AlertRecord alert_;    // that is being read
  std::string problem_;  // its first
  std::array<bool, kMembers.size()> seen_{};
  std::size_t member_ = kMembers.size();  // whose value comes; none of them: it is passed over

  bool in_texts_ = false;
  std::vector<AlertTexts::value_type> texts_;  // so far; parser_ has their bytes
};

}  // namespace

Result<std::vector<AlertRecord>> parse_posted_alerts(std::string_view body, WallTime now,
                                                     std::string& problems) {
  PostedAlerts posted(body, now, problems);
  if (posted.read()) return std::move(posted.alerts);
  return fail(Code::InvalidArgument, "body: " + posted.refusal);
}

}  // namespace muster::agent
