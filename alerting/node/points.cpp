#include "alerting/node/points.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <tuple>

#include "base/ids.h"
#include "base/problem.h"

namespace muster::alerting {
namespace {

using Pairs = std::vector<std::pair<std::string, std::string>>;

// The limit for one measure. A textfile may have millions of samples.
constexpr std::size_t kPointsMax = 10'000;

std::string_view value_in(const Pairs& labels, std::string_view name) {
  const auto found = std::find_if(labels.begin(), labels.end(),
                                  [&](const auto& one) { return one.first == name; });
  return found == labels.end() ? std::string_view() : found->second;
}

std::uint64_t extend_digest(std::uint64_t digest, std::string_view text) {
  return fnv1a64("\xff", fnv1a64(text, digest));
}

// Joins the points of two measures on the labels that both measures have.
class Join {
 public:
  Join(const std::vector<Point>& left, const std::vector<Point>& right) {
    std::set<std::string_view> theirs;
    for (const Point& point : right) {
      for (const auto& [name, value] : point.labels) theirs.insert(name);
    }
    for (const Point& point : left) {
      for (const auto& [name, value] : point.labels) {
        if (theirs.contains(name)) shared_.insert(name);
      }
    }
    const auto has_mount_series = [](const auto& points) {
      return !points.empty() && points.front().is_mount_series;
    };
    const auto has_mount_label = [](const auto& points) {
      return !points.empty() && !value_in(points.front().labels, "mountpoint").empty();
    };
    if ((has_mount_series(left) && has_mount_label(right)) ||
        (has_mount_label(left) && has_mount_series(right)))
      shared_ = {"mountpoint"};
    for (const Point& point : right) {
      keys_.insert(key_of(point));
      if (point.value) values_.emplace(key_of(point), *point.value);
    }
  }
  [[nodiscard]] auto partners_of(const Point& point) const {
    return values_.equal_range(key_of(point));
  }
  [[nodiscard]] bool has_partner(const Point& point) const { return keys_.contains(key_of(point)); }
  [[nodiscard]] const std::set<std::string>& shared() const { return shared_; }

 private:
  [[nodiscard]] std::uint64_t key_of(const Point& point) const {
    std::uint64_t key = kFnvOffset;
    for (const std::string& name : shared_) {
      const bool is_renamed = point.is_mount_series && name == "mountpoint";
      key = extend_digest(key,
                          value_in(point.labels, is_renamed ? std::string_view("device") : name));
    }
    return key;
  }
  std::set<std::string> shared_;
  std::set<std::uint64_t> keys_;  // includes points without a value
  std::multimap<std::uint64_t, double> values_;
};

}  // namespace

std::uint64_t digest_of(const Point& point) {
  std::uint64_t digest = kFnvOffset;
  for (const auto& [name, value] : point.labels)
    digest = extend_digest(extend_digest(digest, name), value);
  return digest;
}

std::uint64_t digest_of(const Measure& measure) {
  const std::uint64_t digest =
      extend_digest(extend_digest(kFnvOffset, measure.series), measure.metric);
  return measure.matchers.empty() ? digest : extend_digest(digest, matchers_text(measure.matchers));
}

bool is_beyond(const Condition& condition, double value, std::optional<double> instead) {
  double threshold = instead.value_or(condition.above.value_or(condition.below.value_or(0)));
  // The history stores floats with seven digits. Round both sides, so that 10 % is not above 10 %.
  if (!condition.of.series.empty()) {
    threshold = static_cast<float>(threshold);
    value = static_cast<float>(value);
  }
  return condition.above ? value > threshold : value < threshold;
}

Points::Points(const EvaluatorOptions& options, std::map<std::uint64_t, Window>& windows,
               WallTime at, Duration step, const std::map<std::string, float>& series,
               const Families& families)
    : options_(options), windows_(windows), at_(at), step_(step), series_(series) {
  for (const Family& family : families) families_.emplace(family.name, &family);
}

const MountFacts* Points::mount_of(const Measure& measure, const Point& point) {
  const bool is_series =
      measure.series.starts_with("filesystem_") || measure.series.starts_with("mount_");
  if (!is_series && !measure.metric.starts_with("node_filesystem_")) return nullptr;
  if (!mounts_) mounts_ = mounts_in(families_);
  const auto found = mounts_->find(value_in(point.labels, is_series ? "device" : "mountpoint"));
  return found == mounts_->end() ? nullptr : &found->second;
}

// Forces the trend of a full file system beyond its capacity. The real trend is flat, and would
// predict that the file system never fills up.
void Points::keep_trend_of_full_mount(const Measure& measure, Point& point) {
  const MountFacts* mount = mount_of(measure, point);
  if (mount == nullptr) return;
  const std::string name = measure.metric + measure.series.substr(0, measure.series.find(':'));
  const bool is_of_inodes =
      name == "filesystem_inodes_used" || name == "node_filesystem_files_free";
  if (!(is_of_inodes ? mount->is_out_of_inodes() : mount->is_out_of_space())) return;
  if (name.ends_with("_used")) point.value = std::max(*point.value, 1.001);
  if (name.find("avail") != name.npos || name.find("_free") != name.npos)
    point.value = std::min(*point.value, -1.0);
}

void Points::add(const Measure& measure, Point point, const std::string& series, bool counter,
                 std::vector<Point>& out) {
  if (out.size() >= kPointsMax) return;
  if (point.value && std::isnan(*point.value)) point.value.reset();
  const bool slope = measure.take == Aggregation::Rate || measure.take == Aggregation::Trend;
  if (point.value && slope && std::isinf(*point.value)) point.value.reset();
  if (measure.over > Duration{0} && point.value) {
    constexpr double kLargest = std::numeric_limits<float>::max();  // keeps sums finite
    point.value = std::clamp(*point.value, -kLargest, kLargest);
    std::uint64_t key = extend_digest(digest_of(point), series.empty() ? measure.metric : series);
    key = extend_digest(extend_digest(key, std::to_string(measure.over.count())),
                        std::to_string(static_cast<int>(measure.take)));
    const auto [at, fresh] = windows_.try_emplace(key);
    Window& window = at->second;
    if (fresh && !series.empty() && options_.recorded) {
      const Duration step = std::max(options_.interval, measure.over / Window::kParts);
      for (const auto& [then, value] : options_.recorded(series, measure, at_, step)) {
        if (then < at_) window.add(measure, then, value, step, false);
      }
    }
    window.add(measure, at_, *point.value, step_, counter);
    point.value = window.take(measure, at_);
    if (!point.value) ++filling_;
    if (point.value && measure.take == Aggregation::Trend) keep_trend_of_full_mount(measure, point);
  }
  out.push_back(std::move(point));
}

void Points::add_series(const Measure& measure, std::vector<Point>& out) {
  const std::string& name = measure.series;
  const std::size_t colon = name.find(':');
  const std::string begin = name.substr(0, name.find('*'));
  for (auto at = series_.lower_bound(begin); at != series_.end() && at->first.starts_with(begin);
       ++at) {
    if (!like(at->first, name)) continue;
    Point point{{}, at->second, name.starts_with("filesystem_") || name.starts_with("mount_")};
    if (colon != name.npos) point.labels.emplace_back("device", at->first.substr(colon + 1));
    const auto fits = [&](const Matcher& matcher) {
      const MountFacts* mount = matcher.label == "fstype" ? mount_of(measure, point) : nullptr;
      const std::string_view value = matcher.label != "fstype" ? value_in(point.labels, "device")
                                     : mount != nullptr        ? mount->fstype
                                                               : "";
      return matches(matcher, value, options_.whole_match);
    };
    if (std::ranges::all_of(measure.matchers, fits))
      add(measure, std::move(point), at->first, false, out);
  }
}

void Points::add_samples(const Measure& measure, std::vector<Point>& out) {
  const auto found = families_.find(measure.metric);
  if (found == families_.end()) return;
  const Family& family = *found->second;
  for (const Sample& sample : family.samples) {
    const auto fits = [&](const Matcher& matcher) {
      return matches(matcher, value_in(sample.labels, matcher.label), options_.whole_match);
    };
    if (sample.part != SamplePart::Value ||
        !std::all_of(measure.matchers.begin(), measure.matchers.end(), fits))
      continue;
    Point point{sample.labels, sample.value};
    // Drop device_error, so that a mount keeps its identity when it stops responding.
    std::erase_if(point.labels, [](const auto& one) {
      return one.second.empty() || one.first == "device_error";
    });
    std::sort(point.labels.begin(), point.labels.end());
    add(measure, std::move(point), {}, family.type != MetricType::Gauge, out);
  }
}

std::vector<Point> Points::of(const Measure& measure) {
  std::vector<Point> out;
  if (measure.series.empty()) {
    add_samples(measure, out);
  } else {
    add_series(measure, out);
  }
  if (measure.take != Aggregation::Count || out.empty()) return out;
  return {{{}, static_cast<double>(out.size())}};
}

std::vector<Point> Points::of(const Condition& condition) {
  std::vector<Point> points = of(condition.of);
  const std::optional<Measure>& other = condition.per ? condition.per : condition.less;
  if (!other) return points;
  const Join join(points, of(*other));
  for (Point& point : points) {
    const auto [found, end] = join.partners_of(point);
    if (!point.value || found == end) {
      point.value.reset();
    } else {  // 0 / 0 is NaN, which exceeds no threshold, as in PromQL.
      point.value = condition.per ? *point.value / found->second : *point.value - found->second;
    }
  }
  return points;
}

std::vector<Point> Points::subjects_of(const Condition& condition) {
  std::vector<Point> points = of(condition);
  const Measure& measure = condition.of;
  const bool skips_read_only =
      measure.series.starts_with("filesystem_") && measure.series.find('*') != std::string::npos;
  const auto rank = [&](const Point& point) {
    const std::string_view path =
        value_in(point.labels, measure.series.empty() ? "mountpoint" : "device");
    return std::tuple(mount_of(measure, point)->read_only, path.size(), path);
  };
  std::map<std::string_view, std::size_t> chosen;  // by device number
  std::vector<bool> kept(points.size(), true);
  for (std::size_t i = 0; i < points.size(); ++i) {
    const MountFacts* mount = mount_of(measure, points[i]);
    if (mount == nullptr) continue;
    kept[i] = !(skips_read_only && mount->read_only);
    // Each mount has its own read-only flag, so a writable mount must not hide a read-only one.
    if (!kept[i] || mount->device_number.empty() ||
        (measure.metric == "node_filesystem_readonly" && !mount->read_only))
      continue;
    const auto [first, is_new] = chosen.try_emplace(mount->device_number, i);
    if (!is_new)
      kept[rank(points[i]) < rank(points[first->second]) ? std::exchange(first->second, i) : i] =
          false;
  }
  std::vector<Point> subjects;
  for (std::size_t i = 0; i < points.size(); ++i) {
    if (kept[i]) subjects.push_back(std::move(points[i]));
  }
  return subjects;
}

IdleReason Points::why_idle(const NodeRule& rule) {
  if (rule.missing == Missing::Fire) return {};
  std::vector<Point> first;
  for (const Condition& condition : rule.conditions) {
    // This measure has no window, so the query has no side effects.
    const Measure measure{condition.of.series, condition.of.metric, condition.of.matchers};
    const std::string name = (measure.series.empty() ? "the metric " : "the series ") +
                             in_quotes(measure.metric + measure.series);
    std::vector<Point> points = of(measure);
    if (points.empty() && of(Measure{measure.series, measure.metric}).empty())
      return {"no node has " + name, IdleReason::Stage::NoMetric};
    if (points.empty())
      return {"no sample of " + name + " matches " + matchers_text(measure.matchers).substr(0, 200),
              IdleReason::Stage::NoSample};
    if (first.empty()) {
      first = std::move(points);
      continue;
    }
    const Join join(first, points);
    if (std::ranges::any_of(first, [&](const Point& point) { return join.has_partner(point); }))
      continue;
    return {"its conditions are joined by the label " + in_quotes(*join.shared().begin()) +
            (join.shared().size() > 1 ? " and others" : "") + ", and " + name +
            " has other values there"};
  }
  return {};
}

std::vector<std::optional<bool>> Points::holds(const Condition& condition,
                                               const std::vector<Point>& first) {
  const Join join(first, of(condition));
  std::vector<std::optional<bool>> out(first.size());
  for (std::size_t i = 0; i < first.size(); ++i) {
    const auto [begin, end] = join.partners_of(first[i]);
    if (begin == end) continue;
    out[i] =
        std::any_of(begin, end, [&](const auto& one) { return is_beyond(condition, one.second); });
  }
  return out;
}

void Points::forget_unused(Duration time) {
  std::erase_if(windows_, [&](const auto& entry) {
    return std::chrono::abs(at_ - entry.second.last_at) > time;
  });
}

}  // namespace muster::alerting
