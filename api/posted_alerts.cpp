// Parses posted alerts with a streaming (SAX) parser. Building a JSON tree first would take twice
// the time, and ten times the body's size in memory.
#include <algorithm>
#include <array>
#include <utility>

#include <nlohmann/json.hpp>

#include "api/alertmanager.h"
#include "base/text.h"
#include "identity/json_fields.h"

namespace muster::agent {
namespace {

// The callbacks for nlohmann::json::sax_parse(). Returning false stops the parser. The limits are
// the same as in identity::JsonGate.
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
    member_ = member_index(name);
    return member_ == kMembers.size() || !std::exchange(seen_.at(member_), true) ||
           refuse_duplicate(name);
  }

  std::vector<AlertRecord> alerts;
  std::string refusal;  // why the whole body was rejected

 private:
  enum class Kind { Null, Text, Object, List, Other };
  enum Member : std::size_t { Labels, Annotations, StartsAt, EndsAt, GeneratorUrl };
  static constexpr std::array<std::string_view, 5> kMembers{"labels", "annotations", "startsAt",
                                                            "endsAt", "generatorURL"};
  static constexpr std::size_t kInList = 1, kInAlert = 2, kInTexts = 3;  // nesting depths

  // Finds a member case-insensitively, as Go does. Returns kMembers.size() for an unknown name.
  static std::size_t member_index(std::string_view name) {
    const auto same = [&](std::string_view one) { return equal_ignoring_case(one, name); };
    return static_cast<std::size_t>(std::ranges::find_if(kMembers, same) - kMembers.begin());
  }

  bool refuse(std::string why) {
    refusal = std::move(why);
    return false;
  }
  bool refuse_duplicate(std::string_view name) {
    return refuse(in_quotes(name) + " stands there twice");
  }
  void note_error(const std::string& what) {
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
        note_error(in_quotes(std::string_view(bytes_).substr(begins_.back())) +
                   ": expected a text");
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
      if (!in_texts_) note_error("expected an object");
    } else if (member_ == StartsAt || member_ == EndsAt) {
      if (kind != Kind::Text) return note_error("expected a time");
      const Result<WallTime> at = am_time(text);
      if (!at) return note_error(at.error().text);
      (member_ == StartsAt ? alert_.starts_at : alert_.ends_at) = *at;
    } else if (member_ == GeneratorUrl) {
      if (kind != Kind::Text) note_error("expected a text");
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
    if (same != texts_.end()) return refuse_duplicate(same->first);
    // Alertmanager treats a label with an empty value as absent.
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
  std::size_t depth_ = 0;  // open objects and lists
  std::size_t values_ = 0;
  std::size_t count_ = 0;  // alerts so far, valid or not

  AlertRecord alert_;    // the alert being parsed
  std::string problem_;  // the first error in that alert
  std::array<bool, kMembers.size()> seen_{};
  // The member whose value comes next. kMembers.size() means that the value is skipped.
  std::size_t member_ = kMembers.size();

  bool in_texts_ = false;
  std::string bytes_;  // names and values of the current labels or annotations, alternating
  std::vector<std::size_t> begins_;  // the offset of each name and value in bytes_
  std::vector<AlertTexts::value_type> texts_;
};

}  // namespace

Result<std::vector<AlertRecord>> parse_posted_alerts(std::string_view body, WallTime now,
                                                     std::string& problems) {
  // The parser would treat a NUL byte as the end of the input.
  if (body.find('\0') != std::string_view::npos)
    return fail(Code::InvalidArgument, "body: not JSON: it contains a NUL byte");
  PostedAlerts posted(now, problems);
  if (nlohmann::json::sax_parse(body, &posted)) return std::move(posted.alerts);
  return fail(Code::InvalidArgument, "body: " + posted.refusal);
}

}  // namespace muster::agent
