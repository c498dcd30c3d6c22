// muster history: what a node measured of itself lately.
#include <algorithm>
#include <cstdio>
#include <memory>
#include <utility>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/query.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "base/quantity.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/cli_output.h"
#include "cli/cli_series.h"
#include "cli/text_plot.h"
#include "cli/text_table.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr std::size_t kColumns = 80;
constexpr std::size_t kRows = 20;  // with the two lines above the plot

struct HistoryArguments {
  std::string node;
  std::string metric;  // empty: which there are
  std::string since = "1h";
  std::string step;
};

Result<std::string> list_text(const std::string& answer) {
  const json body = read_json(answer);
  if (!body.is_object() || !body.contains("series")) {
    return fail(Code::Internal, "the answer is no list of series: is it muster?");
  }
  TextTable table({"METRIC", "UNIT"});
  for (const json& one : body["series"]) {
    const std::string unit = word(one, "unit");
    table.add({word(one, "name"), unit.empty() ? "-" : unit});
  }
  return table.text();
}

std::string plot(const SeriesRead& series, const HistoryRead& read, const std::string& node) {
  std::string out = shown(series.name) + " of " + shown(node) + ", ";
  const ShownZone zone = shown_zone(read.now);
  out += duration_text(read.step) + " a point, " + zone.name + "\n";
  const PlotRange range = range_of(series.column);
  if (range.points == 0) return out + "nothing was recorded in this time\n";
  const auto text = [&](double value) { return value_text(value, series.unit); };
  double newest = 0;
  for (const float value : series.column.mean) {
    if (value == value) newest = static_cast<double>(value);
  }
  out += "min " + text(range.low) + "  avg " + text(range.mean) + "  max " + text(range.high) +
         "  last " + text(newest);
  const std::size_t gaps = series.column.mean.size() - range.points;
  if (gaps > 0) {
    out += "  gaps " + std::to_string(gaps) + " of " + std::to_string(series.column.mean.size());
  }
  out += "\n";
  return out + plot_text(series.column, series.unit, read.from + zone.ahead, read.step, kColumns,
                         kRows - 2);
}

Result<std::string> plots(const std::string& answer, const std::string& node) {
  const auto read = parse_history(answer);
  if (!read) return tl::unexpected<Error>(read.error());
  std::string out;
  for (const SeriesRead& series : read->series) out += plot(series, *read, node);
  return out;
}

Exit show(const Target& target, const HistoryArguments& from) {
  const auto meant = agent_of(target, from.node);
  if (!meant) return complain(meant.error(), exit_of(meant.error().code));
  std::string path = "/v1/history/series";
  if (!from.metric.empty()) {
    path = "/v1/history?series=" + percent_encoded(from.metric) +
           "&since=" + percent_encoded(from.since);
    if (!from.step.empty()) path += "&step=" + percent_encoded(from.step);
  }
  const auto answer = ask_agent(*meant, path);
  if (!answer) return complain(answer.error(), exit_of(answer.error().code));
  const Result<std::string> text = target.json()         ? *answer
                                   : from.metric.empty() ? list_text(*answer)
                                                         : plots(*answer, from.node);
  if (!text) return complain(text.error(), Exit::Failed);
  std::fputs(text->c_str(), stdout);
  return Exit::Done;
}

}  // namespace

void add_history(CLI::App& app, Chosen& chosen) {
  const auto arguments = std::make_shared<HistoryArguments>();
  CLI::App* history =
      add_command(app, chosen, "history", "Plot the recent metrics of a node", arguments, show);
  const CLI::Validator is_duration(
      [](const std::string& text) {
        const auto duration = parse_duration(text);
        return duration ? std::string() : duration.error().text;
      },
      "");
  history->add_option("node", arguments->node, "the node")->type_name(kNodeName)->required();
  history->add_option("metric", arguments->metric,
                      "such as cpu_busy; without it, the metrics are listed");
  history->add_option("--since", arguments->since, "time range, ending now")
      ->type_name("DURATION")
      ->check(is_duration)
      ->capture_default_str();
  history->add_option("--step", arguments->step, "time between two values")
      ->type_name("DURATION")
      ->check(is_duration);
}

}  // namespace muster::agent
