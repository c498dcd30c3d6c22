// Which receiver must be told what, and when? Groups, waits, retries, reminders and escalation.
//
// A core: no clock or socket; owned by the control thread of the coordinator (and, for QuorumLost,
// of each master). Delivery is at least once: that somebody may hear of an alert is written down
// before it is sent, whatever may have been told is told to be over, and repeats carry equal
// idempotency keys. A group of alerts towards one integration is a Flow with its own pace, so that
// a receiver that is down delays no other. A change costs as much as the groups that it touches.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "alerting/delivery.h"
#include "alerting/routing.h"
#include "base/cow_map.h"
#include "base/model/command.h"

namespace muster::alerting {

// To be replicated, in their order. One that is Started comes before each attempt, and is answered
// by on_noted() with its flow: so a coordinator that was deposed sends nothing.
using Note = RecordNotification;
// It is over, and nobody needs to hear of it any more.
struct Forgotten {
  std::string fingerprint;
};
using PipelineEffect = std::variant<Deliver, Note, Forgotten>;

class Pipeline {
 public:
  explicit Pipeline(DeliveryOptions options) : options_(std::move(options)) {}
  Pipeline(const Pipeline&) = delete;
  Pipeline& operator=(const Pipeline&) = delete;

  // What follows from these six is due with the next tick().
  // A new coordinator takes over who was told: nothing is announced again but what is not certain.
  void restore(const std::string& id, const AlertRecord& record, WallTime wall, Instant now);
  // It fires. One that comes and goes within group_wait is never told. One that is muted is told
  // when it is not any more; its end is told to whoever heard of it before.
  void put(const std::string& id, Alert alert);
  void end(const std::string& id, WallTime at, Instant now);
  // Call before end(). The pagers of the flows for which `is_shared` is true get no resolved
  // notification, because another sender has alerts in the same incident and will close it.
  void leave_incidents(const std::string& id, const std::function<bool(std::uint64_t)>& is_shared);
  // Asks anew of each that fires.
  void mute(const std::function<bool(const std::string& id, const Alert&)>& muted);
  // Makes the next reminder due for those who were notified of the alert, unless it is muted.
  void remind_of(const std::string& id);
  // Another document. Who gets an alert by the same way as before keeps what it was told; a new way
  // hears of all that fires. A way that an alert takes no more still hears its end, if that
  // integration is still there; the next coordinator does not know of that. An integration whose
  // settings have changed is sent the begins that it had refused, and waits out no back-off of
  // before.
  void configure(DeliveryOptions options);

  // Before on_noted(). Of what fires and was announced in `flow`, the note has not reached those
  // that are `lost`: they are left out, and announced again.
  void unannounce(std::uint64_t flow, const std::function<bool(std::string_view id)>& lost);
  void on_noted(std::uint64_t flow, WallTime wall, Instant now);
  // How Deliver `id` ended. The notification is owed until the status is 2xx. A failure is retried
  // soon. A refusal, which is any other status, is retried slowly, or with the group's next change.
  // A late, repeated or unknown id is ignored.
  void on_delivery(std::uint64_t id, const DeliveryOutcome& outcome, WallTime wall, Instant now);
  // Sends what is due. Pre: `now` never goes back, here and above.
  void tick(WallTime wall, Instant now);

  // tick() has nothing to do before this moment. Costs nothing, nor does a tick before it: both are
  // asked for after every event of a master.
  [[nodiscard]] Instant deadline() const { return deadline_; }
  [[nodiscard]] std::vector<PipelineEffect> take_effects();  // oldest first; empties the queue
  [[nodiscard]] std::size_t tracked() const { return alerts_.size(); }  // firing or not told over
  [[nodiscard]] bool tracks(const std::string& id) const { return alerts_.contains(id); }
  void each_firing(const std::function<void(const std::string&, const Alert&)>& visit) const;
  // Notes who was told of these: the state has them from a coordinator before 0.9.
  void note_all(const std::function<bool(const std::string&)>& which);

 private:
  struct NotificationState {  // of an alert in a flow
    std::uint64_t flow = 0;
    WallTime since{};                  // the first attempt; 0: none yet
    bool perhaps = false;              // it may have been told to fire: the end must follow
    bool accepted = false;             // it was, and is not to be told again; only with `perhaps`
    bool announced = false;            // on record as `perhaps` and not `accepted`
    bool retired = false;              // its route leads elsewhere now: only its end is told here
    std::optional<bool> refused_as{};  // Tracked::firing, in the last message that was refused
  };
  struct Tracked {
    Alert alert;
    std::string_view id{};  // its key in alerts_
    bool firing = true;
    WallTime ends_at{};
    Instant resolved_at{};
    std::vector<NotificationState> states{};
    [[nodiscard]] NotificationState* state_in(std::uint64_t flow);  // null: it has none there
  };
  struct Member {
    std::uint64_t head = 0;  // of its id
    Tracked* tracked = nullptr;
  };
  struct Sending {
    std::uint64_t id = 0;  // 0: it waits for on_noted()
    Instant at{};
    bool reminder = false;
    bool outdated = false;              // its integration has other settings by now
    std::vector<std::string> firing{};  // fingerprints
    std::vector<std::string> resolved{};
    std::vector<std::string> first_sent{};  // those of `firing` that were not `perhaps` before
  };
  struct Flow {
    DeliveryPath path;
    std::vector<Member> members{};     // the alerts that have a state in this flow
    bool sorted = true;                // they are, by their ids: only when something is sent
    std::optional<Instant> news_at{};  // since when there is something untold
    Instant not_before = Instant::min();
    Instant reminder_at = kNever;
    WallTime accepted_at{};              // of the last one that ended so
    int failures = 0;                    // since then
    int refusals = 0;                    // likewise
    Instant repeat_at = Instant::min();  // of the message that was refused
    std::optional<Sending> sending{};
    Instant due = kNever;   // of the next look at it; while it is not kNever, it is in its Lane
    bool has_ends = false;  // release() may find something
    bool is_unanswered = false;          // its last message, which may be the cause
    Priority priority = Priority::Info;  // while it is in Lane::ready
  };
  struct Lane {                                                  // of an integration
    using Turn = std::tuple<bool, int, Instant, std::uint64_t>;  // see turn_of()
    std::set<std::pair<Instant, std::uint64_t>> queue;
    std::set<Turn> ready;  // flows that are due, and wait for the receiver
    int sending = 0;
    bool is_slow = false;                   // it gets one notification at a time, until none is due
    int pauses = 0;                         // since it last accepted one
    Instant paused_until = Instant::min();  // it has asked for that
    Instant complain_at = Instant::min();   // not before: of a failure, as an event
  };

  // pipeline.cpp
  // Pre: it is new. `record`: as for delivery_paths_of().
  Tracked& track(const std::string& id, Alert alert, const AlertRecord* record = nullptr);
  void add_to_flows(Tracked& tracked, const AlertRecord* record = nullptr);
  void add_state(Tracked& tracked, const NotificationState& state);
  // From the document before.
  void carry_over(Tracked& tracked, const std::map<std::uint64_t, Flow>& old);
  void carry_over(Flow was);
  void follow_new_route(Tracked& tracked, const NotificationState& was,
                        const std::map<std::uint64_t, Flow>& old);
  void reset_failures(Flow& flow);
  void touch(const Tracked& tracked);
  void erase_flow(std::uint64_t number);
  void forget(std::vector<std::string> ids);
  void release(Flow& flow);  // drops resolved alerts that need no notification
  // A person is not notified of a blip, nor of a mere event unless the route names it.
  [[nodiscard]] WallTime worth_telling_from(const Flow& flow, const Alert& alert) const;
  // When it may first be told in this flow; WallTime::max(): not as things are.
  [[nodiscard]] WallTime notifiable_from(const Flow& flow, const Tracked& tracked,
                                         const NotificationState& state) const;
  [[nodiscard]] bool needs_notification(const Flow& flow, const Tracked& tracked,
                                        const NotificationState& state) const;
  // What a person knows of an incident. These are worth another message: a higher severity, each
  // node and workload that goes down, the return of all workloads without their node, and the end.
  struct Known {
    std::optional<Priority> worst{};  // that was accepted; nothing if every change is sent
    bool goes_on = false;
    bool has_dead_node = false;
    bool has_outage = false;
    [[nodiscard]] bool covers(const Tracked& tracked) const;
  };
  [[nodiscard]] static bool omits_updates(const Flow& flow);
  [[nodiscard]] Known known_in(const Flow& flow) const;
  [[nodiscard]] Duration shortens_interval(const Flow& flow) const;
  [[nodiscard]] Instant due_of(Flow& flow, Instant now) const;
  void conclude(Instant now);

  // pipeline_sending.cpp
  void schedule(Flow& flow, Instant due);
  [[nodiscard]] static Lane::Turn turn_of(const Flow& flow);
  [[nodiscard]] Instant next_turn(const Lane& lane) const;
  void take_turns(Lane& lane, Instant now);
  void adjust_pace(Lane& lane, const DeliveryOutcome& outcome, Instant now) const;
  static void sort_members(Flow& flow);
  void begin_sending(Flow& flow, Instant now);
  [[nodiscard]] bool incident_goes_on(const Flow& flow) const;
  void send(Flow& flow, Instant now);
  void stop_sending(Flow& flow);
  void end_delivery(Flow& flow, const DeliveryOutcome& outcome, Instant now);
  // Returns nulls if a new configuration has removed the alert from this flow.
  [[nodiscard]] std::pair<Tracked*, NotificationState*> find_state(const std::string& id,
                                                                   const Flow& flow);
  void on_notified(Flow& flow, Sending finished, Instant now);
  void on_refused(Flow& flow, const Sending& finished, const DeliveryOutcome& outcome, Instant now);
  void on_failed(Flow& flow, const Sending& finished, const DeliveryOutcome& outcome, Instant now);
  void drop_old_ends(const Flow& flow, const Sending& finished, Instant now);
  void note(const Flow& flow, NotificationStep what, std::vector<std::string> ids,
            std::string why = {});

  DeliveryOptions options_;
  CowMap<std::string, Tracked> alerts_;  // never copied, so that each stays where it is
  std::map<std::uint64_t, Flow> flows_;
  std::map<std::string, Lane> lanes_;  // by Integration::name
  std::set<std::uint64_t> touched_;    // flows whose `due` is to be found anew
  // Pairs of flows, in both orders, that share a pager's incident since a change of routes. A pair
  // lasts while one of its flows does.
  std::map<std::uint64_t, std::set<std::uint64_t>> same_incident_;
  struct UnderWay {
    std::uint64_t flow = 0;
    Instant give_up_at{};
  };
  std::map<std::uint64_t, UnderWay> under_way_;  // by the id of their Deliver
  WallTime wall_{};                              // of the call that runs
  Instant deadline_ = kNever;
  std::vector<PipelineEffect> effects_;
};

}  // namespace muster::alerting
