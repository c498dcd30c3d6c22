// Reads the alerts that somebody posts as the parser meets them: a tree of JSON in between would
// take twice the time, and ten times the body's room.
#include <algorithm>
#include <array>
#include <cctype>
#include <utility>

#include <nlohmann/json.hpp>

#include "agent/api/alertmanager.h"
#include "identity/json_fields.h"

namespace muster::agent {
namespace {

// What nlohmann::json::sax_parse() calls; false ends it. Its limits are those of
// identity::JsonGate.
class PostedAlerts {
 public:
  PostedAlerts(WallTime now, std::string& problems) : now_(now), problems_(problems) {}

  bool null() { return value(Kind::Null); }
  bool boolean(bool /*value*/) { return value(Kind::Other); }
  bool number_integer(std::int64_t /*value*/) { return value(Kind::Other); }
  bool number_unsigned(std::uint64_t /*value*/) { return value(Kind::Other); }
  bool number_float(double /*value*/, const std::string& /*text*/) { return value(Kind::Other); }
  bool binary(nlohmann::json::binary_t& /*value*/) { return value(Kind::Other); }
  bool string(const std::string& text) { return value(Kind::Text, text); }
  bool start_object(std::size_t /*size*/) { return open(Kind::Object); }
  bool start_array(std::size_t /*size*/) { return open(Kind::List); }
  bool end_object() { return close(); }
  bool end_array() { return close(); }
  bool parse_error(std::size_t at, const std::string& /*token*/, const std::exception& /*error*/) {
    return refuse("no JSON at byte " + std::to_string(at));
  }
  bool key(const std::string& name) {
    if (depth_ == kInTexts && in_texts_) {
      begins_.push_back(bytes_.size());
      bytes_ += name;
    }
    if (depth_ != kInAlert) return true;
    member_ = member_called(name);
    return member_ == kMembers.size() || !std::exchange(seen_.at(member_), true) || twice(name);
  }

  std::vector<AlertRecord> alerts;
  std::string refusal;  // of the whole body

 private:
  enum class Kind { Null, Text, Object, List, Other };
  enum Member : std::size_t { Labels, Annotations, StartsAt, EndsAt, GeneratorUrl };
  static constexpr std::array<std::string_view, 5> kMembers{"labels", "annotations", "startsAt",
                                                            "endsAt", "generatorURL"};
  static constexpr std::size_t kInList = 1, kInAlert = 2, kInTexts = 3;  // depths

  // In any case, as Go finds it. None of them: kMembers.size().
  static std::size_t member_called(std::string_view name) {
    const auto lower = [](unsigned char c) { return std::tolower(c); };
    const auto same = [&](std::string_view one) {
      return std::ranges::equal(one, name, {}, lower, lower);
    };
    return static_cast<std::size_t>(std::ranges::find_if(kMembers, same) - kMembers.begin());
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
    if (depth_ == 0) return kind == Kind::List || refuse("expected a list of alerts");
    if (depth_ == kInList && kind != Kind::Object && kind != Kind::List) end_alert();
    if (depth_ == kInAlert && kind != Kind::Null) read_member(kind, text);
    if (depth_ == kInTexts && in_texts_) {
      if (kind != Kind::Text && kind != Kind::Null)
        blame(in_quotes(std::string_view(bytes_).substr(begins_.back())) + ": expected a text");
      begins_.push_back(bytes_.size());
      bytes_ += text;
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
      if (kind != Kind::Text) return blame("expected a time");
      const Result<WallTime> at = am_time(text);
      if (!at) return blame(at.error().text);
      (member_ == StartsAt ? alert_.starts_at : alert_.ends_at) = *at;
    } else if (member_ == GeneratorUrl) {
      if (kind != Kind::Text) blame("expected a text");
      alert_.generator_url = text;
    }
  }

  bool end_texts() {
    begins_.push_back(bytes_.size());
    const auto part = [&](std::size_t i) {
      return std::string_view(bytes_).substr(begins_[i], begins_[i + 1] - begins_[i]);
    };
    texts_.clear();
    for (std::size_t i = 0; i + 1 < begins_.size(); i += 2)
      texts_.emplace_back(part(i), part(i + 1));
    std::ranges::sort(texts_);
    const auto same = std::ranges::adjacent_find(texts_, {}, &AlertTexts::value_type::first);
    if (same != texts_.end()) return twice(same->first);
    // To Alertmanager a label without a value is no label at all.
    std::erase_if(texts_, [](const auto& one) { return one.second.empty(); });
    (member_ == Labels ? alert_.labels : alert_.annotations) = AlertTexts(texts_);
    begins_.clear();
    bytes_.clear();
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
  std::string bytes_;                // their names and values so far, in turn
  std::vector<std::size_t> begins_;  // of each of these
  std::vector<AlertTexts::value_type> texts_;
};

}  // namespace

Result<std::vector<AlertRecord>> parse_posted_alerts(std::string_view body, WallTime now,
                                                     std::string& problems) {
  // The parser would take it for the end of the input.
  if (body.find('\0') != std::string_view::npos)
    return fail(Code::InvalidArgument, "body: not JSON: it contains a NUL byte");
  PostedAlerts posted(now, problems);
  if (nlohmann::json::sax_parse(body, &posted)) return std::move(posted.alerts);
  return fail(Code::InvalidArgument, "body: " + posted.refusal);
}

}  // namespace muster::agent
