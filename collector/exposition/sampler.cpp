#include "collector/exposition/sampler.h"

#include <algorithm>
#include <charconv>
#include <string>

#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "base/problem.h"
#include "collector/exposition/exposition_parse.h"

namespace muster::collector {
namespace {

constexpr std::size_t kSeriesOfNameMax = 100'000;
constexpr std::size_t kProblemBytesMax = 400;

// Returns a line of the metric `name` without its timestamp or exemplar. Empty for any other line.
std::string_view series_line(std::string_view line, std::string_view name) {
  if (!line.starts_with(name) || line.find_first_of("{ \t") != name.size()) return {};
  std::size_t at = line.find_first_not_of(" \t", name.size());
  if (at < line.size() && line[at] == '{') {
    for (bool quoted = false; at < line.size() && (quoted || line[at] != '}'); ++at) {
      if (line[at] == '"') quoted = !quoted;
      if (line[at] == '\\') ++at;
    }
    ++at;
  }
  return line.substr(0, line.find_first_of(" \t\r", line.find_first_not_of(" \t", at)));
}

// Returns the type in a line "# TYPE name TYPE". Empty for any other line.
std::string_view type_in(std::string_view line, const std::string& name) {
  const std::string head = "# TYPE " + name + " ";
  if (line.starts_with(head)) return line.substr(head.size());
  constexpr std::string_view kTotal = "_total";  // OpenMetrics omits it in TYPE lines
  const bool short_counter =
      name.ends_with(kTotal) &&
      line.starts_with("# TYPE " + name.substr(0, name.size() - kTotal.size()) + " counter");
  return short_counter ? "counter" : "";
}

}  // namespace

// Parses only the lines of the selected metric: the rest may be large or malformed.
Result<Sampled> metric_in(std::string_view exposition, std::string_view selector,
                          const Selector::WholeMatch& whole_match) {
  const Result<Selector> parsed = parse_selector(selector, true);
  if (!parsed) return tl::unexpected(parsed.error());
  const std::string& name = parsed->name;
  Sampled out{0, name.ends_with("_total") || name.ends_with("_count") || name.ends_with("_sum") ||
                     name.ends_with("_bucket")};
  bool is_declared = false;
  std::string lines;
  for (std::size_t at = 0; at < exposition.size();) {
    const std::size_t end = std::min(exposition.find('\n', at), exposition.size());
    std::string_view line = exposition.substr(at, end - at);
    line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
    at = end + 1;
    const std::string_view type = line.starts_with('#') ? type_in(line, name) : "";
    if (type.starts_with("counter") || type.starts_with("gauge")) {
      out.counter = type.starts_with("counter");
      is_declared =
          is_declared || out.counter;  // many counters have no series until they first count
    }
    if (const std::string_view series = series_line(line, name); !series.empty())
      lines.append(series) += '\n';
  }
  if (lines.empty() && !is_declared) return fail(Code::NotFound, "it shows no " + name);
  return parse_exposition(lines, kSeriesOfNameMax).map([&](const Families& families) {
    for (const Family& family : families) {
      for (const Sample& sample : family.samples)
        out.value += parsed->selects(sample, whole_match) ? sample.value : 0;
    }
    return out;
  });
}

Result<Sampled> number_in(std::string_view answer) {
  using nlohmann::json;
  const auto wrong = [](std::string why) { return fail(Code::InvalidArgument, std::move(why)); };
  const auto part = [](const json& object, const char* key) -> const json& {
    static const json nothing;
    return object.is_object() && object.contains(key) ? object.at(key) : nothing;
  };
  const json body = read_json(answer);
  if (const json& error = part(body, "error"); error.is_string())
    return wrong("Prometheus says " + in_quotes(error.get<std::string>()));
  const json& result = part(part(body, "data"), "result");
  const bool vector = part(part(body, "data"), "resultType") == "vector" && result.is_array();
  if (vector && result.size() != 1)
    return wrong("the query gives " + std::to_string(result.size()) + " series, not one");
  const json& pair = vector ? part(result.front(), "value") : result;
  if (!pair.is_array() || pair.size() != 2 || !pair[1].is_string())
    return wrong("the answer is not one number");
  const auto& text = pair[1].get_ref<const std::string&>();
  Sampled out;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out.value);
  if (error != std::errc() || end != text.data() + text.size())
    return wrong("the answer is " + in_quotes(text));
  return out;
}

void Sampler::keep_only(const std::vector<SampleRequest>& requests) {
  std::map<SampleRequest, Series> kept;
  for (const SampleRequest& request : requests) kept.insert(series_.extract(request));
  series_ = std::move(kept);
}

void Sampler::on_sample(const SampleRequest& request, const Result<Sampled>& sample, Instant now) {
  Series& series = series_[request];
  const auto failed = [&](const std::string& why) {
    series = {{}, Reading{request.instance, request.measure, 0, why.substr(0, kProblemBytesMax)}};
  };
  if (!sample) return failed(sample.error().text);
  double value = sample->value;
  if (!millionths_of(value))
    return failed(value < 0 ? "its value is negative" : "its value is not a number");
  if (sample->counter) {
    // Ignore a sample that comes too soon: a rate over so short a time is mostly noise.
    if (series.counted && now - series.counted->first < kSampleEvery / 2) return;
    const auto before = std::exchange(series.counted, {{now, value}});
    // There is no rate for the first sample, or after a counter reset.
    if (!before || value < before->second) return series.reading.reset();
    value = (value - before->second) / seconds(now - before->first);
  }
  const MeasureKind kind = request.measure.kind;
  const double reserved = kind == MeasureKind::Cpu ? request.resources.cpu_millis / 1000.0
                                                   : double(request.resources.memory_bytes);
  if (kind <= MeasureKind::Memory && reserved == 0) return failed("it reserves none");
  if (kind <= MeasureKind::Memory) value = 100 * value / reserved;
  series.reading = {request.instance, request.measure,
                    millionths_of(std::min(value, kMeasuredMax)).value_or(0)};
}

Readings Sampler::readings() const {
  Readings out;
  for (const auto& [request, series] : series_) {
    if (series.reading) out.all.push_back(*series.reading);
  }
  return out;
}

}  // namespace muster::collector
