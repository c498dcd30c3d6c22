#include "api/status_page.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <vector>

#include "alerting/builtin_alerts.h"
#include "api/api.h"
#include "api/view.h"
#include "base/health/health.h"
#include "base/serving/serving.h"

namespace muster::agent {
namespace {

constexpr std::size_t kOutagesShownMax = 20;
constexpr std::chrono::days kShownFor{30};
constexpr double kMostlyUp = 0.99;

// Each text color has a contrast ratio of 4.5 on both backgrounds. Bars also differ in height.
constexpr std::string_view kPageStyle = R"(
:root{color-scheme:light dark;--page:#f5f6f8;--card:#fff;--text:#1b1f27;--quiet:#565f6e;--rule:#dde1e8;
--good:#17693b;--warn:#875200;--bad:#b3261e;--plan:#1d4f91}
@media(prefers-color-scheme:dark){:root{--page:#0f1217;--card:#181c24;--text:#e4e7ec;--quiet:#9ea7b6;
--rule:#2a303b;--good:#66cf92;--warn:#eab855;--bad:#ff8f87;--plan:#8ab8f8}}
*{box-sizing:border-box}
body{margin:0;background:var(--page);color:var(--text);font:1rem/1.5 system-ui,sans-serif;overflow-wrap:anywhere}
main{max-width:48rem;margin:auto;padding:2rem 1rem}
h1{font-size:1.75rem;line-height:1.2;margin:0 0 1.5rem}h2{font-size:1.125rem;margin:2rem 0 .5rem}
h3{font-size:1rem;margin:0}p{margin:0}
ul,.summary{background:var(--card);border:1px solid var(--rule);border-radius:8px}
ul{list-style:none;margin:0;padding:0}li{padding:1rem}li+li{border-top:1px solid var(--rule)}
.summary{border-left:6px solid var(--tone);padding:1rem;margin-bottom:1rem;font-size:1.125rem;font-weight:600}
.good{--tone:var(--good)}.warn{--tone:var(--warn)}.bad{--tone:var(--bad)}.plan{--tone:var(--plan)}
.off,.old .state{--tone:var(--quiet)}
.row{display:flex;justify-content:space-between;gap:1rem}
.state{color:var(--tone);font-weight:600;white-space:nowrap}
.quiet{color:var(--quiet);font-size:.875rem}main>.quiet:last-child{margin-top:2rem}
.bars{display:flex;align-items:flex-end;gap:3px;height:2rem;margin:.5rem 0 .25rem}
.bars span{flex:1;height:100%;border-radius:2px;background:var(--tone);forced-color-adjust:none}
.bars .warn{height:75%}.bars .bad{height:50%}.bars .off{height:20%;opacity:.5}
)";

enum class DisplayState {
  Operational,
  NoData,
  Maintenance,
  Degraded,
  Outage
};  // from best to worst
struct Wording {
  const char* tone;
  const char* state;
  const char* summary;
};
constexpr std::array kWordings{
    Wording{"good", "Operational", "All services are operational"},
    Wording{"off", "No data", "No outage is known, but some services have no data"},
    Wording{"plan", "Maintenance", "Planned maintenance is in progress"},
    Wording{"warn", "Degraded", "Some services are degraded"},
    Wording{"bad", "Outage", "Some services are down"}};

struct PublicItem {
  std::string_view name;
  DisplayState state = DisplayState::NoData;
  UptimeHistory history{};
  TimeSpans outages{};  // an ongoing outage ends at WallTime::max()
  TimeSpans planned{};
};

// Clients do not notice that a workload lacks some of its instances.
DisplayState display_of(const SubjectHealth& health) {
  if (health.planned) return DisplayState::Maintenance;
  switch (health.state) {
    case HealthState::Down: return DisplayState::Outage;
    case HealthState::Unknown: return DisplayState::NoData;
    case HealthState::Degraded:
    case HealthState::Up: break;
  }
  return health.cause == HealthCause::CheckWarns ? DisplayState::Degraded
                                                 : DisplayState::Operational;
}

PublicItem item_of(const ClusterState& state, const CheckRecord& record, WallTime now) {
  SubjectHealth health = health_of(state, record, now);
  health.planned = is_within(record.planned, now);  // after it, a check has no data until it runs
  return {record.spec.public_name, display_of(health), history_of(record, now),
          outages_of(record, now), record.planned};
}

PublicItem item_of(const ClusterState& state, const WorkloadRecord& record, const View& view) {
  PublicItem item{record.spec.public_name, display_of(health_of(state, record, nullptr, view.now)),
                  history_of(state, record, view.now)};
  if (const auto log = state.outages.find(record.spec.name); log != state.outages.end()) {
    item.planned = log->second.planned;
    for (const Outage& one : log->second.outages)
      item.outages.push_back({one.from, one.is_open() ? WallTime::max() : one.until});
  }
  const auto errors = state.alerts.find(
      fingerprint(alerting::builtin_labels("ServiceErrors", view.cluster, record.spec.name)));
  if (item.state == DisplayState::Operational && errors != state.alerts.end() &&
      !errors->second.over)
    item.state = DisplayState::Degraded;
  return item;
}

std::string as_html(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const bool is_markup = std::string_view("&<>\"'").find(c) != std::string_view::npos;
    out += is_markup ? "&#" + std::to_string(c) + ";" : std::string(1, c);
  }
  return out;
}

// Rounded down: an outage never shows as 100 %.
std::string share_text(std::optional<double> share) {
  if (!share) return "no data";
  const auto basis_points = static_cast<int>(std::floor(*share * 10'000 + 1e-9));
  if (basis_points == 10'000) return "100%";
  return std::to_string(basis_points / 100) + "." +
         std::to_string(100 + basis_points % 100).substr(1) + "%";
}

std::string minute_text(WallTime at) {
  return rfc3339(at).substr(0, 16).replace(10, 1, " ") + " UTC";
}

std::string length_text(WallTime::duration length) {
  const auto all = std::chrono::ceil<std::chrono::seconds>(length).count();
  if (all < 60) return std::to_string(all) + " s";
  if (all >= 3600)
    return std::to_string(all / 3600) + " h " + std::to_string(all / 60 % 60) + " min";
  return std::to_string(all / 60) + " min" +
         (all % 60 == 0 ? "" : " " + std::to_string(all % 60) + " s");
}

std::string item_html(const PublicItem& item, WallTime now) {
  const Wording& wording = kWordings.at(static_cast<std::size_t>(item.state));
  std::string bars;
  int days_down = 0;
  for (const auto& [day, share] : daily_uptime(item.history, now)) {
    const char* tone = !share ? "off" : *share >= 1 ? "good" : *share >= kMostlyUp ? "warn" : "bad";
    days_down += share && *share < 1 ? 1 : 0;
    bars.append("<span class=").append(tone).append(" title=\"").append(rfc3339(day), 0, 10);
    bars.append(": ").append(share_text(share)).append("\"></span>");
  }
  const std::optional<double> month = uptime_of(item.history, now).month;
  return "<li><div class=row><h3>" + as_html(item.name) + "</h3><span class=\"state " +
         wording.tone + "\">" + wording.state +
         "</span></div><div class=bars role=img aria-label=\"Days with downtime: " +
         std::to_string(days_down) + "\">" + bars +
         "</div><p class=\"row quiet\"><span>30 days ago</span><span>" +
         (month ? share_text(month) + " uptime" : "") + "</span><span>Today</span></p></li>\n";
}

std::string outages_html(const std::vector<PublicItem>& items, WallTime now) {
  std::vector<std::pair<TimeSpan, const PublicItem*>> all;
  for (const PublicItem& item : items) {
    for (const TimeSpan& span : item.outages) {
      if (span.until > now - kShownFor) all.emplace_back(span, &item);
    }
  }
  std::ranges::stable_sort(all, std::greater(), [](const auto& one) {
    return std::pair(one.first.until, one.first.from);
  });
  all.resize(std::min(all.size(), kOutagesShownMax));
  std::string out;
  for (const auto& [span, item] : all) {
    const bool is_ongoing = span.until == WallTime::max();
    const bool is_planned =
        is_within(item->planned, span.from) &&
        is_within(item->planned, (is_ongoing ? now : span.until) - WallTime::duration(1));
    out += "<li><h3>" + as_html(item->name) + "</h3><p class=quiet>" +
           (is_planned ? "Planned maintenance" : "Down") +
           (is_ongoing ? " since " : " for " + length_text(span.until - span.from) + " from ") +
           minute_text(span.from) + "</p></li>\n";
  }
  return "<h2>Recent outages</h2>\n" +
         (out.empty() ? "<p>None in the last 30 days.</p>\n" : "<ul>" + out + "</ul>\n");
}

std::string summary_html(const char* tone, const std::string& text) {
  return std::string("<p class=\"summary ") + tone + "\">" + text + "</p>\n";
}

}  // namespace

ApiResponse public_status(const View& view) {
  if (!view.master) return no_coordinator(view);
  const ClusterState& state = *view.master->state;
  std::vector<PublicItem> items;
  for (const auto& [name, record] : state.checks) {
    if (!record.spec.public_name.empty()) items.push_back(item_of(state, record, view.now));
  }
  for (const auto& [name, record] : state.workloads) {
    if (!record.spec.public_name.empty()) items.push_back(item_of(state, record, view));
  }
  std::ranges::stable_sort(items, {}, &PublicItem::name);
  DisplayState worst = DisplayState::Operational;
  std::string list;
  for (const PublicItem& item : items) {
    worst = std::max(worst, item.state);
    list += item_html(item, view.now);
  }
  const Wording& wording = kWordings.at(static_cast<std::size_t>(worst));
  ApiResponse response;
  response.body = items.empty()
                      ? summary_html("off", "No services are listed")
                      : summary_html(wording.tone, wording.summary) + "<h2>Services</h2>\n<ul>" +
                            list + "</ul>\n" + outages_html(items, view.now);
  return response;
}

std::string status_page(std::string_view title, const std::optional<PublicStatus>& status) {
  std::string page =
      "<!DOCTYPE html>\n<html lang=en><head><meta charset=utf-8>"
      "<meta name=viewport content=\"width=device-width,initial-scale=1\">"
      "<link rel=icon href=\"data:,\"><title>" +
      as_html(title) + "</title><style>" + std::string(kPageStyle) +
      "</style></head>\n<body><main><h1>" + as_html(title) + "</h1>\n";
  if (!status)
    return page + summary_html("off", "No data is available at the moment") +
           "</main></body></html>\n";
  const std::string at = minute_text(status->received_at);
  // The first line is the summary, which may no longer be true.
  page +=
      !status->is_old
          ? status->html
          : summary_html("warn", "This page is out of date. It shows the state at " + at + ".") +
                "<div class=old>" + status->html.substr(status->html.find('\n') + 1) + "</div>";
  return page + "<p class=quiet>Updated " + at + "</p></main></body></html>\n";
}

}  // namespace muster::agent
