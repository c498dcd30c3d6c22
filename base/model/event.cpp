#include "base/model/event.h"

#include <algorithm>
#include <charconv>

#include "base/model/alert_record.h"
#include "base/model/cluster_state.h"
#include "base/model/key_value.h"
#include "base/model/legacy_texts.h"
#include "base/problem.h"

namespace muster {
namespace {

constexpr std::size_t kOneLineBytesMax = 1024;

// Removes `rest` up to and including `mark`, and returns what came before the mark.
std::string_view take_until(std::string_view& rest, char mark) {
  const std::string_view taken = rest.substr(0, rest.find(mark));
  rest.remove_prefix(std::min(rest.size(), taken.size() + 1));
  return taken;
}

// Returns false if the field is missing.
bool append_placeholder(std::string& out, std::string_view placeholder, const EventFields& fields) {
  if (placeholder == "actor") {
    if (fields.contains("by")) out.append(" by ").append(fields.at("by"));
    if (fields.contains("from")) out.append(" from ").append(fields.at("from"));
    return true;
  }
  if (placeholder.starts_with('?')) return fields.contains(placeholder.substr(1));
  const std::string_view value = text_in(fields, take_until(placeholder, '|'));
  const std::string_view singular = take_until(placeholder, '|');
  out += singular.empty() ? value : value == "1" ? singular : placeholder;
  return !value.empty();
}

// Returns false if one of the section's fields is missing.
bool append_section(std::string& out, std::string_view section, const EventFields& fields) {
  bool complete = true;
  for (out += take_until(section, '{'); !section.empty(); out += take_until(section, '{'))
    complete = append_placeholder(out, take_until(section, '}'), fields) && complete;
  return complete;
}

}  // namespace

EventFields EventRecord::fields() const {
  return stored_fields.empty() ? legacy_event_fields(kind, subject, stored_text) : stored_fields;
}

std::string EventRecord::text() const {
  return stored_text.empty() ? render_event(event_messages(), kind, stored_fields) : stored_text;
}

std::string EventRecord::field(std::string_view name) const {
  const EventFields all = fields();
  return std::string(text_in(all, name));
}

std::uint64_t EventRecord::number(std::string_view name) const {
  const std::string digits = field(name);
  std::uint64_t value = 0;
  std::from_chars(digits.data(), digits.data() + digits.size(), value);
  return value;
}

const EventMessage* message_for(std::span<const EventMessage> messages, std::string_view kind,
                                const EventFields& fields) {
  const std::string_view variant = text_in(fields, "variant");
  const std::string suffix = variant.empty() ? "" : "." + std::string(variant);
  const std::string key = std::string(kind) + suffix;
  for (const EventMessage& message : messages) {
    if (message.key == key || message.key == suffix) return &message;
  }
  return nullptr;
}

std::string render_event(std::span<const EventMessage> messages, std::string_view kind,
                         const EventFields& fields) {
  const EventMessage* message = message_for(messages, kind, fields);
  std::string out;
  if (message == nullptr) {
    out = kind;
    for (const auto& [name, value] : fields) out.append(" ").append(name).append("=").append(value);
  }
  for (std::string_view rest = message != nullptr ? message->wording : ""; !rest.empty();) {
    append_section(out, take_until(rest, '['), fields);
    const std::size_t before = out.size();
    if (!append_section(out, take_until(rest, ']'), fields)) out.resize(before);
  }
  out.resize(std::min(out.size(), kEventTextBytesMax));
  return out;
}

std::string one_line_of(std::string text) {
  if (text.ends_with("; ")) text.resize(text.size() - 2);
  text.resize(std::min(text.size(), kOneLineBytesMax));
  text.resize(utf8_length(text));
  std::replace_if(
      text.begin(), text.end(), [](unsigned char c) { return c < ' ' || c == 0x7f; }, ' ');
  return text;
}

// The size that a decision adds to the log. Replay depends on it, so the formula must never change.
std::uint64_t DecisionBytes::of(const Decision& decision) {
  // The approximate memory use apart from the texts. Every master must use the same numbers.
  constexpr std::uint64_t kPerDecision = 256;
  constexpr std::uint64_t kPerGround = 48;
  const EventRecord& event = decision.event;
  std::uint64_t bytes = kPerDecision + event.kind.size() + event.subject.size() +
                        event.stored_text.size() + event.stored_fields.bytes() +
                        decision.workload.size();
  for (const std::string& ground : decision.grounds) bytes += kPerGround + ground.size();
  return bytes;
}

}  // namespace muster
