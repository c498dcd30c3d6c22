#include "cli/cli_answers.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <set>
#include <string_view>
#include <thread>

#include <nlohmann/json.hpp>

#include "base/json_text.h"
#include "cli/cli_agent.h"
#include "cli/cli_output.h"
#include "cli/text_table.h"

namespace muster::agent {
namespace {

using nlohmann::json;
using Clock = std::chrono::steady_clock;
using TextOf = std::function<std::optional<std::string>(const std::string&)>;

constexpr auto kWatchPatience = std::chrono::seconds(30);  // as long as nobody answers
constexpr auto kWatchPause = std::chrono::milliseconds(200);
constexpr const char* kWatchWait = "5s";

std::int64_t now_ms() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

Exit no_json(const Target& target) {
  return complain(
      {Code::Internal, "the answer of " + target.address + " is no JSON: is it muster?"},
      Exit::Failed);
}

std::vector<std::string> lines_of(std::string_view text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    lines.emplace_back(line);
  }
  return lines;
}

// Without what only aligns it.
std::string bare(const std::string& line) {
  std::string words;
  for (const char c : line) {
    if (c != ' ' || (!words.empty() && words.back() != ' ')) words += c;
  }
  return words;
}
std::string first_word(const std::string& line) { return line.substr(0, line.find(' ')); }

// Both as they read now, so that no line differs by an age alone.
void print_changes(const std::string& before, const std::string& now) {
  const std::vector<std::string> old = lines_of(before);
  std::set<std::string> known;
  for (const std::string& line : old) known.insert(bare(line));
  std::set<std::string> there;
  for (const std::string& line : lines_of(now)) {
    there.insert(first_word(line));
    if (!known.contains(bare(line))) std::puts(line.c_str());
  }
  for (const std::string& line : old) {
    const std::string name = first_word(line);
    if (!there.contains(name)) std::printf("%s is gone\n", name.c_str());
  }
}

// Of the answer that there is, to wait for the next one.
std::string path_of_next(const std::string& path, const std::string& answer) {
  const json body = read_json(answer);
  if (!field(body, "index").is_number_unsigned()) return path;
  return path + (path.find('?') == std::string::npos ? "?" : "&") +
         "index=" + write_json(field(body, "index")) + "&wait=" + kWatchWait;
}

Exit watch(const Target& target, const std::string& path, const TextOf& text_of,
           std::string before) {
  const AgentClient client(target);
  Clock::time_point last = Clock::now();
  while (std::fflush(stdout) == 0) {  // else nobody reads any more
    std::this_thread::sleep_for(kWatchPause);
    auto answer = client.get(path_of_next(path, before));
    if (!answer) {
      // An election ends, an agent comes back: who watches wants to see what was then.
      const Exit exit = exit_of(answer.error().code);
      if (exit != Exit::Unavailable || Clock::now() - last > kWatchPatience) {
        return complain(answer.error(), exit);
      }
      continue;
    }
    last = Clock::now();
    if (*answer == before) continue;
    if (target.json()) {
      say_json(*answer);
    } else {
      const auto old = text_of(before);
      const auto now = text_of(*answer);
      if (!old || !now) return no_json(target);
      print_changes(*old, *now);
    }
    before = std::move(*answer);
  }
  return Exit::Failed;
}

}  // namespace

std::string word(const json& from, const char* key) {
  const auto found = from.find(key);
  if (found == from.end() || found->is_null()) return "-";
  return found->is_string() ? shown(found->get<std::string>()) : found->dump();
}

std::string moment(const json& from, const char* key) { return shown_time(word(from, key)); }

const json& field(const json& object, const char* key) {
  static const json kNothing;
  if (!object.is_object()) return kNothing;
  const auto found = object.find(key);
  return found == object.end() ? kNothing : *found;
}

std::string text(const json& object, const char* key) {
  const json& value = field(object, key);
  return value.is_string() ? shown(value.get<std::string>()) : "";
}

std::int64_t number(const json& object, const char* key) {
  const json& value = field(object, key);
  return value.is_number_integer() ? value.get<std::int64_t>() : 0;
}

std::string digits(const json& object, const char* key) {
  const json& value = field(object, key);
  return value.is_number_integer() ? write_json(value) : "-";
}

bool yes(const json& object, const char* key) {
  const json& value = field(object, key);
  return value.is_boolean() && value.get<bool>();
}

std::vector<json> objects(const json& object, const char* key) {
  std::vector<json> list;
  for (const json& one : field(object, key)) {
    if (one.is_object()) list.push_back(one);
  }
  return list;
}

std::string words_in(const json& object, const char* key, const char* between) {
  std::string words;
  for (const json& one : field(object, key)) {
    if (one.is_string()) words += (words.empty() ? "" : between) + shown(one.get<std::string>());
  }
  return words;
}

std::string age(const json& object, const char* key) {
  return age_text(number(object, key), now_ms());
}

Exit say_json(const std::string& answer) {
  print_lines(answer);
  return Exit::Done;
}

Exit say_outcome(const Target& target, const json& document, const std::string& text) {
  if (target.json()) return say_json(write_json(document) + "\n");
  std::fwrite(text.data(), 1, text.size(), stdout);
  return Exit::Done;
}

Exit say_change(const Target& target, bool changed, json document, const std::string& text) {
  document["changed"] = changed;
  return say_outcome(target, document, text);
}

Exit say_change_json(const std::string& answer) {
  json body = read_json(answer);
  if (!body.is_object() || body.contains("changed")) return say_json(answer);
  body["changed"] = true;
  return say_json(write_json(body) + "\n");
}

void say_advice(const Target& target, const std::string& text) {
  std::fputs(text.c_str(), target.json() ? stderr : stdout);
}

Exit say_field(const Target& target, const Result<std::string>& answer, const char* key) {
  if (!answer) return complain(answer.error(), exit_of(answer.error().code));
  const json body = read_json(*answer);
  if (target.json() || !body.is_object() || !body.contains(key)) return say_change_json(*answer);
  std::puts(word(body, key).c_str());
  return Exit::Done;
}

Exit say_results(const Target& target, const Result<std::string>& answer) {
  if (!answer) return complain(answer.error(), exit_of(answer.error().code));
  if (target.json()) return say_change_json(*answer);
  const json body = read_json(*answer);
  if (field(body, "result").is_string()) return say_field(target, answer, "result");
  if (!body.is_object() || !body.contains("results")) {
    return complain({Code::Internal,
                     "the agent at " + target.address + " took it but its answer cannot be read"},
                    Exit::Failed);
  }
  for (const json& result : body["results"]) {
    if (result.is_string()) std::puts(shown(result.get<std::string>()).c_str());
  }
  return Exit::Done;
}

Exit print_answer(const Target& target, const std::string& path, const TextOf& text_of) {
  const auto answer = AgentClient(target).get(path);
  if (!answer) return complain(answer.error(), exit_of(answer.error().code));
  if (target.json()) {
    say_json(*answer);
  } else {
    const std::optional<std::string> shown_text = text_of(*answer);
    if (!shown_text) return no_json(target);
    std::fputs(shown_text->c_str(), stdout);
  }
  return target.watch ? watch(target, path, text_of, *answer) : Exit::Done;
}

Exit show(const Target& target, const std::string& path,
          const std::function<std::string(const json&)>& text_of) {
  return print_answer(target, path, [&](const std::string& answer) -> std::optional<std::string> {
    const json body = read_json(answer);
    if (!body.is_object()) return std::nullopt;
    return text_of(body);
  });
}

std::string stale_line(const json& body) {
  return yes(body, "stale") ? "STALE: no quorum; this is how it was when the quorum was lost\n"
                            : "";
}

void print_differences(const std::vector<Difference>& all) {
  for (const Difference& one : all) {
    const std::string path = shown(one.path);
    if (!one.before.empty()) std::printf("  - %s: %s\n", path.c_str(), shown(one.before).c_str());
    if (!one.after.empty()) std::printf("  + %s: %s\n", path.c_str(), shown(one.after).c_str());
  }
}

json differences_json(const std::vector<Difference>& all) {
  json changes = json::array();
  for (const Difference& one : all) {
    changes.push_back(
        {{"path", one.path}, {"before", read_json(one.before)}, {"after", read_json(one.after)}});
    for (const char* key : {"before", "after"}) {
      if (changes.back()[key].is_discarded()) changes.back()[key] = nullptr;
    }
  }
  return changes;
}

std::string actor_text(const nlohmann::json& from, const char* key, const char* description_key) {
  const std::string id = text(from, key);
  const std::string description = text(from, description_key);
  if (id.empty()) return "-";
  return description.empty() ? id : description + " (" + id + ")";
}

}  // namespace muster::agent
