#include "cli/cli_problems.h"

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <sstream>
#include <vector>

#include <nlohmann/json.hpp>

#include "api/query.h"
#include "base/json_text.h"
#include "cli/cli_answers.h"
#include "cli/cli_output.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr std::size_t kProblemsPrintedMax = 10;
constexpr std::size_t kAffectedPrintedMax = 6;

// Falls back to stale data, because the commands must respond quickly even during an election.
Result<json> read_problems(const Target& target, const std::string& subject) {
  constexpr std::size_t kBytesMax = std::size_t{16} << 20;
  constexpr std::chrono::seconds kTimeout{2};
  const AgentClient client(target);
  const std::string path = "/v1/problems?subject=" + percent_encoded(subject);
  auto answer = client.download(path, kBytesMax, kTimeout);
  if (!answer) answer = client.download(path + "&stale", kBytesMax, kTimeout);
  return answer.map([](const std::string& body) { return read_json(body); });
}

std::string affected_text(const json& problem) {
  const std::vector<json> all = objects(problem, "affected");
  const std::size_t printed = std::min(all.size(), kAffectedPrintedMax);
  std::string out;
  for (std::size_t i = 0; i < printed; ++i) {
    const std::string note = text(all[i], "note");
    out.append(i == 0 ? "" : ", ").append(text(all[i], "name"));
    if (!note.empty()) out.append(" (").append(note).append(")");
  }
  const std::int64_t more = number(problem, "affected_total") - static_cast<std::int64_t>(printed);
  return more > 0 ? out + " and " + std::to_string(more) + " more" : out;
}

std::string headline(const json& problem) {
  const std::string impact = text(problem, "impact");
  return text(problem, "title") + (impact.empty() ? "" : " (" + impact + ")");
}

std::string problem_text(const json& problem) {
  std::string out = text(problem, "severity") + ": " + headline(problem);
  if (number(problem, "since_ms") != 0) out += ", for " + age(problem, "since_ms");
  out += "\n";
  const auto line = [&](const char* name, const std::string& value) {
    if (!value.empty()) out.append("  ").append(name).append(value).append("\n");
  };
  line("cause:    ", text(problem, "cause"));
  out += output_lines(problem, "  output:   ");
  line("affected: ", affected_text(problem));
  line("remedy:   ", text(problem, "remedy"));
  return out;
}

std::string first_problems_text(const json& list) {
  const std::vector<json> all = objects(list, "problems");
  std::string out;
  for (std::size_t i = 0; i < std::min(all.size(), kProblemsPrintedMax); ++i)
    out += "\n" + problem_text(all[i]);
  if (all.size() > kProblemsPrintedMax) out += "\n`muster doctor` lists all problems\n";
  return out;
}

}  // namespace

std::string problem_line(const json& problem) {
  const std::string cause = text(problem, "cause");
  const std::string affected = affected_text(problem);
  return headline(problem) + (cause.empty() ? "" : ": " + cause) +
         (affected.empty() ? "" : "; affected: " + affected);
}

std::string output_lines(const json& problem, const std::string& prefix) {
  const json& output = field(problem, "output");
  std::istringstream lines(output.is_string() ? output.get<std::string>() : "");
  std::string out;
  for (std::string line; std::getline(lines, line);)
    out.append(prefix).append(shown(line)).append("\n");
  return out;
}

std::string all_problems_text(const Target& target) {
  const std::string name = "problems      ";
  const Result<json> list = read_problems(target, "");
  if (!list) return name + "not known: " + shown(list.error().text) + "\n";
  std::string notes;  // what is planned, such as a drain
  std::size_t count = 0;
  for (const json& one : objects(*list, "notes")) {
    if (text(one, "severity") == "note" && count++ < kProblemsPrintedMax)
      notes += "note          " + problem_line(one) + "\n";
  }
  return notes + name + (number(*list, "total") == 0 ? "none" : digits(*list, "total")) +
         (yes(*list, "stale") ? ", as far as " + text(*list, "node") + " knows" : "") + "\n" +
         first_problems_text(*list);
}

std::string problems_text(const Target& target, const std::string& subject) {
  // The rest of the explanation is valid without this list.
  return first_problems_text(read_problems(target, subject).value_or(json()));
}

std::string uptime_text(const json& subject, const char* key) {
  const json& share = field(subject, key);
  if (!share.is_number()) return "-";
  char text[16];
  std::snprintf(text, sizeof text, "%.2f%%", std::floor(share.get<double>() * 10'000 + 1e-9) / 100);
  return text;
}

std::string both_uptimes_text(const json& subject) {
  return uptime_text(subject, "uptime_24h") + " in 24 hours, " +
         uptime_text(subject, "uptime_30d") + " in 30 days";
}

std::string outages_text(const json& workload, std::size_t most) {
  const std::vector<json> all = objects(workload, "outages");
  std::string out;
  for (std::size_t i = all.size() - std::min(all.size(), most); i < all.size(); ++i) {
    const json& seconds = field(all[i], "seconds");
    char length[48];
    std::snprintf(length, sizeof length,
                  "  down for %.1f s%s: ", seconds.is_number() ? seconds.get<double>() : 0.0,
                  field(all[i], "end").is_null() ? " so far" : "");
    out.append(moment(all[i], "start")).append(length).append(text(all[i], "cause")).append("\n");
  }
  return out;
}

}  // namespace muster::agent
