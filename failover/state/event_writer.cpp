#include "failover/state/event_writer.h"

#include <algorithm>

#include "base/model/legacy_texts.h"
#include "failover/state/interim_versions.h"

namespace muster::failover {
namespace {

constexpr int kExpiredAtOnce = 4;

std::string_view kind_in(std::string_view key) { return key.substr(0, key.find('.')); }

bool is_of_restart_cycle(std::string_view kind) {
  return kind == "instance-starting" || kind == "instance-running" || kind == "instance-ready" ||
         kind == "instance-backoff" || kind == "instance-refused";
}

EventFields all_fields(std::string_view key, const EventSubject& subject, EventWriter::Fields own,
                       const Actor& by) {
  std::vector<EventFields::value_type> all(own);
  all.emplace_back("variant", key.substr(std::min(key.size(), kind_in(key).size() + 1)));
  const bool own_field =
      subject.type == "node" || subject.type == "workload" || subject.instance != nullptr;
  all.emplace_back(own_field ? subject.type : "name", subject.name);
  if (subject.instance != nullptr) {
    all.emplace_back("workload", subject.instance->workload);
    all.emplace_back("node", subject.instance->node);
  }
  if (by.somebody()) {
    all.emplace_back("by", by.name.empty() ? std::string_view("somebody") : by.name);
    all.emplace_back("from", by.address);
  }
  std::erase_if(all, [](const auto& field) { return field.second.empty(); });
  // The decoder has the same limit.
  for (auto& [name, value] : all) value = value.substr(0, kEventTextBytesMax);
  return EventFields(all);
}

}  // namespace

EventRecord EventWriter::make(std::string_view key, const EventSubject& subject, Fields fields,
                              WallTime at) {
  EventRecord event{state_.next_event++, at, std::string(kind_in(key)), std::string(subject.type)};
  if (subject.type != "cluster") event.subject += "/" + subject.name;
  const EventFields all = all_fields(key, subject, fields, command_.by);
  if (is_typed()) {
    event.stored_fields = all;
  } else {
    event.stored_text = legacy_event_text(event.kind, all);
  }
  return event;
}

void EventWriter::append(EventRecord event, std::vector<std::string> grounds) {
  std::string workload = event.workload();
  if (!valid_name(workload)) workload.clear();
  record({event, std::move(workload), std::move(grounds)});
  state_.events.push_back(std::move(event));
  has_written_ = true;
}

void EventWriter::add(std::string_view key, const EventSubject& subject, Fields fields,
                      std::vector<std::string> grounds) {
  append(make(key, subject, fields, command_.at), std::move(grounds));
}

std::string EventWriter::announce(std::string_view key, const EventSubject& subject, Fields fields,
                                  std::vector<std::string> grounds) {
  add(key, subject, fields, std::move(grounds));
  return answer(key, subject, fields);
}

std::string EventWriter::answer(std::string_view key, const EventSubject& subject, Fields fields) {
  EventFields all = all_fields(key, subject, fields, {});
  all.erase("comment");
  return legacy_event_text(kind_in(key), all);
}

void EventWriter::expect(const std::vector<InstanceStatus>& statuses) {
  std::map<std::string, const InstanceStatus*> looping;  // by subject
  for (const InstanceStatus& status : statuses) {
    if (status.restarts >= kRestartsUntilFolded)
      looping["instance/" + std::to_string(status.instance)] = &status;
  }
  if (looping.empty() || !is_typed()) return;
  for (const EventRecord& event : state_.events) {
    const auto status = looping.find(event.subject);
    if (status == looping.end() || !is_of_restart_cycle(event.kind)) continue;
    if (event.at + kFoldedWithin < status->second->at) continue;
    foldable_[{status->second->instance, event.kind}].emplace_back(
        event.sequence, std::max<std::uint64_t>(event.number("repeats"), 1));
  }
}

void EventWriter::add_status(std::string_view key, const Placement& instance, WallTime at,
                             Fields fields) {
  EventRecord event = make(key, instance, fields, at);
  const auto earlier = foldable_.extract({instance.instance, event.kind});
  if (!earlier) return append(std::move(event), {});
  std::uint64_t repeats = 1;
  for (const auto& [sequence, count] : earlier.mapped()) {
    folded_.insert(sequence);
    repeats += count;
  }
  event.stored_fields.set("repeats", std::to_string(repeats));
  state_.events.push_back(std::move(event));
}

void EventWriter::record(Decision decision) {
  if (!interim::records_decisions(command_.version)) return;
  CowList<Decision>& decisions = state_.decisions;
  // Only a few are dropped at a time, so that a clock that is briefly wrong cannot empty the log.
  for (int dropped = 0; dropped < kExpiredAtOnce && !decisions.empty(); ++dropped) {
    const bool recent = decisions.begin()->event.at + kDecisionsKept >= command_.at;
    if (decisions.size() < kDecisionsMax && recent) break;
    drop_oldest_decision();
  }
  state_.decision_bytes.total += DecisionBytes::of(decision);
  if (state_.version >= kRelease0_10) trim_decisions();
  decisions.push_back(std::move(decision));
}

void EventWriter::trim_decisions() {
  while (state_.decision_bytes.total > state_.decision_log_size && !state_.decisions.empty())
    drop_oldest_decision();
}

void EventWriter::drop_oldest_decision() {
  std::uint64_t& bytes = state_.decision_bytes.total;
  bytes -= std::min(bytes, DecisionBytes::of(state_.decisions.front()));
  state_.decisions.pop_front();
}

void EventWriter::record_commit(const Decision& committed, WallTime at) {
  EventRecord event{committed.event.sequence, at, "committed", committed.event.subject};
  EventFields fields = committed.event.fields();
  fields.erase_if([](const auto& field) {
    return field.first != "instance" && field.first != "workload" && field.first != "node";
  });
  if (is_typed()) {
    event.stored_fields = fields;
  } else {
    event.stored_text = legacy_event_text(event.kind, fields);
  }
  record({std::move(event), committed.workload, {}});
}

void EventWriter::finish() {
  if (!folded_.empty()) {
    CowList<EventRecord> kept;
    for (const EventRecord& event : state_.events) {
      if (!folded_.contains(event.sequence)) kept.push_back(event);
    }
    state_.events = kept;
  }
  while (state_.events.size() > kEventsMax) state_.events.pop_front();
}

}  // namespace muster::failover
