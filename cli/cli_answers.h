// How are the fields of an agent's JSON answers printed?
//
// Driver (stdout), for cli_*.cpp alone: the JSON library is only declared here. What an agent says
// is outside data: what is missing or of another type reads as nothing, and text is fit to be
// printed.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "cli/cli_client.h"
#include "cli/text_difference.h"

namespace muster::agent {

// "-" for what is missing or null.
[[nodiscard]] std::string word(const nlohmann::json& from, const char* key);
// The same for a time, which is local on a terminal.
[[nodiscard]] std::string moment(const nlohmann::json& from, const char* key);

// A null for what is missing.
[[nodiscard]] const nlohmann::json& field(const nlohmann::json& object, const char* key);
[[nodiscard]] std::string text(const nlohmann::json& object, const char* key);     // else empty
[[nodiscard]] std::int64_t number(const nlohmann::json& object, const char* key);  // else 0
[[nodiscard]] std::string digits(const nlohmann::json& object, const char* key);   // else "-"
[[nodiscard]] bool yes(const nlohmann::json& object, const char* key);             // else false
// The objects of a list.
[[nodiscard]] std::vector<nlohmann::json> objects(const nlohmann::json& object, const char* key);
// The texts of a list: "n1, n2".
[[nodiscard]] std::string words_in(const nlohmann::json& object, const char* key,
                                   const char* between = ", ");
// How long ago a moment in milliseconds was: "3s".
[[nodiscard]] std::string age(const nlohmann::json& object, const char* key);

// Prints `document` on one line if JSON is wanted, and otherwise `text`.
Exit say_outcome(const Target& target, const nlohmann::json& document, const std::string& text);
// The same for a command that changes something, or for its dry run. Adds the field `changed`.
Exit say_change(const Target& target, bool changed, nlohmann::json document,
                const std::string& text);
// Prints an agent's answer to a change as JSON. An answer without `changed` counts as a
// change.
Exit say_change_json(const std::string& answer);
// Prints explanations and next steps: on stdout, or on stderr if stdout is for JSON.
void say_advice(const Target& target, const std::string& text);

// Prints this field of the answer to a change; the whole answer if JSON is wanted or there is no
// such field.
Exit say_field(const Target& target, const Result<std::string>& answer, const char* key);
// The same for the lines of a change of workloads.
Exit say_results(const Target& target, const Result<std::string>& answer);
// Prints an answer as it came.
Exit say_json(const std::string& answer);

// Prints what GET `path` answers: as it came, or what `text_of` makes of it; nullopt: it is no
// JSON. With Target::watch it goes on: each time that the answer is another one, the lines that
// differ for another reason than the time are printed, or the JSON again, on one line.
Exit print_answer(const Target& target, const std::string& path,
                  const std::function<std::optional<std::string>(const std::string&)>& text_of);

// The same for an answer that is an object.
Exit show(const Target& target, const std::string& path,
          const std::function<std::string(const nlohmann::json&)>& text_of);
// Two lines for each, with - and +; the same for programs.
void print_differences(const std::vector<Difference>& all);
[[nodiscard]] nlohmann::json differences_json(const std::vector<Difference>& all);
// A line that says so of an answer that no quorum stands behind; else nothing.
[[nodiscard]] std::string stale_line(const nlohmann::json& body);

// The token ID at `key`, after the description at `description_key` if there is one; "-" for none.
[[nodiscard]] std::string actor_text(const nlohmann::json& from, const char* key,
                                     const char* description_key);

}  // namespace muster::agent
