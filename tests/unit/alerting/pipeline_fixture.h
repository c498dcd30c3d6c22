// How do the tests of the pipeline drive it?
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "alerting/pipeline.h"
#include "example_configs.h"

namespace muster::alerting {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;

inline constexpr WallTime kWall{seconds(1'700'000'000)};

inline Alert node_failed(const std::string& node) {
  return {{{"alertname", "NodeFailed"}, {"node", node}}, {{"summary", node + " failed"}}, kWall};
}
inline std::string id_of(const Alert& alert) { return fingerprint(alert.labels); }

// The test is the driver: time moves, and deliveries end, only when it says so.
struct PipelineTest : testing::Test {
  explicit PipelineTest(const std::vector<std::string>& names = {"ops"})
      : config(*webhooks_to(names)) {
    begin_anew();
  }

  void begin_anew() {
    options.config = std::make_shared<AlertingConfig>(config);
    pipeline.emplace(options);
  }
  void configure() {
    options.config = std::make_shared<AlertingConfig>(config);
    pipeline->configure(options);
    tick();
  }
  void fail_over() {
    begin_anew();
    for (const auto& [id, record] : replicated) pipeline->restore(id, record, wall(), now);
  }
  void tick() {
    pipeline->tick(wall(), now);
    drain();
  }
  [[nodiscard]] WallTime wall() const {
    return kWall + std::chrono::duration_cast<milliseconds>(now - begin);
  }
  void active(const std::vector<Alert>& alerts) {
    std::set<std::string> ended;
    pipeline->each_firing([&](const std::string& id, const Alert& /*alert*/) { ended.insert(id); });
    for (const Alert& alert : alerts) {
      ended.erase(id_of(alert));
      pipeline->put(id_of(alert), alert);
      last_put.insert_or_assign(id_of(alert), alert);
    }
    for (const std::string& id : ended) pipeline->end(id, wall(), now);
    tick();
  }
  // Moves to the next deadline, when there is one not later than `limit` from now; else to there.
  bool advance(Duration limit) {
    const Instant end = now + limit;
    if (pipeline->deadline() > end) {
      now = end;
      tick();
      return false;
    }
    now = std::max(now, pipeline->deadline());
    tick();
    return true;
  }
  void answer(std::uint64_t id, int status, std::optional<Duration> retry_after = {}) {
    pipeline->on_delivery(id, {status, retry_after, succeeded(status) ? "" : "no"}, wall(), now);
    drain();
  }
  // The next notification, which must come within `limit`.
  Deliver next(Duration limit = hours(5)) {
    const Instant end = now + limit;
    while (sent.empty() && now < end) {
      if (!advance(end - now)) break;
    }
    if (sent.empty()) {
      ADD_FAILURE() << "nothing was sent";
      return {};
    }
    Deliver first = sent.front();
    sent.erase(sent.begin());
    return first;
  }
  bool quiet_for(Duration limit) {
    const Instant end = now + limit;
    while (now < end && advance(end - now)) {
    }
    return sent.empty();
  }
  // Each note is written at once.
  void drain() {
    for (auto effects = pipeline->take_effects(); !effects.empty();
         effects = pipeline->take_effects()) {
      for (PipelineEffect& effect : effects) {
        if (auto* deliver = get_if<Deliver>(&effect)) sent.push_back(std::move(*deliver));
        if (auto* off = std::get_if<Forgotten>(&effect)) replicated.erase(off->fingerprint);
        if (auto* note = std::get_if<Note>(&effect)) write(*note);
      }
    }
  }
  void write(const Note& note) {
    notes.push_back(note);
    if (note.what == NotificationStep::Failed) return;
    for (const std::string& id : note.fingerprints) {
      if (!replicated.contains(id) && note.what == NotificationStep::Finished) continue;
      if (!replicated.contains(id)) replicated[id] = record_of(last_put.at(id));
      replicated[id].source = AlertSource::Cluster;
      std::vector<NotificationRecord>& all = replicated[id].notifications;
      const auto same = [&](const NotificationRecord& one) { return one.flow == note.flow; };
      if (std::none_of(all.begin(), all.end(), same)) all.push_back({note.flow, note.at});
      NotificationRecord& told = *std::find_if(all.begin(), all.end(), same);
      told.accepted_at = note.what == NotificationStep::Accepted ? note.at : WallTime{};
      told.problem = note.why;
      if (note.what == NotificationStep::Finished) std::erase_if(all, same);
    }
    if (note.what == NotificationStep::Started && writable)
      pipeline->on_noted(note.flow, wall(), now);
  }
  [[nodiscard]] WallTime accepted_at(const std::string& node) const {
    return replicated.at(id_of(node_failed(node))).notifications.at(0).accepted_at;
  }
  static std::vector<std::string> told(const Deliver& deliver) {  // "+n1": fires, "-n1": is over
    std::vector<std::string> out;
    for (const NotifiedAlert& one : deliver.notification.alerts) {
      out.push_back((one.firing ? "+" : "-") + std::string(text_in(one.alert.labels, "node")));
    }
    std::sort(out.begin(), out.end());
    return out;
  }
  using Told = std::vector<std::string>;

  const Instant begin{seconds(100)};
  Instant now = begin;
  AlertingConfig config;
  DeliveryOptions options;
  bool writable = true;
  std::vector<Note> notes;
  std::optional<Pipeline> pipeline;
  std::vector<Deliver> sent;
  std::map<std::string, Alert> last_put;
  std::map<std::string, AlertRecord> replicated;  // as ClusterState.alerts would be
};

}  // namespace muster::alerting
