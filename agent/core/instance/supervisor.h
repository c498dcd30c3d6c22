// Which copies does this node run, and are they as the coordinator wants them?
//
// A core; owned by Node. It keeps one Instance for each assigned copy and works on when nobody can
// be asked: losing every master stops and starts nothing. What runs when the agent starts is
// adopted at once. The rest waits for the coordinator; without one, what needs no lease is started
// anyway.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/core/instance/instance.h"
#include "base/model/rpc.h"

namespace muster::agent {

struct RecoveredInstance {
  workloads::StoredInstance stored;
  bool running = false;  // stored.pid is alive and the same process
  Duration age{0};       // for how long it has run
  // Of the last Guard that its fencer was given in this boot; nothing: none, or nobody knows.
  std::optional<Instant> guarded_until{};
  std::uint64_t pause_token = 0;  // ResumedGuard::token
  bool is_stranded = false;       // it uses an address that this node no longer has
};

class Supervisor {
 public:
  Supervisor(std::string cluster, NodeName node, std::string address, const WallAnchor& wall,
             Rng& rng, const std::vector<RecoveredInstance>& recovered, Instant now,
             std::string files_dir = {});
  Supervisor(const Supervisor&) = delete;  // instances refer to its context
  Supervisor& operator=(const Supervisor&) = delete;

  // Ignored when an older epoch says it: a coordinator that was replaced and does not know it yet.
  void on_assignments(const rpc::Assignments& assignments, Instant now);
  void on_exclusions(const Exclusions& exclusions, Instant now);
  // What its agent has found; before all else.
  void begin(configuration::ConfigCache cache, const discovery::Naming& naming, Instant now);
  // What copies are told of those that they use, and wait for.
  void on_services(const discovery::ServiceList& services, Instant now);
  void on_config_update(const ConfigUpdate& news, Instant now);
  void await_download_secrets(const Pins& pins, Instant now);  // those that the cache lacks
  [[nodiscard]] const configuration::ConfigCache& cache() const { return context_.cache; }
  void keep_adopted_units();  // call when this node begins to leave
  // Ends everything: this node leaves. Returns when the last one is killed, if it must be.
  Instant stop_all(Instant now);
  // What its instances wait for before they are signalled, by Drain::id.
  [[nodiscard]] const CowMap<std::uint64_t, Drain>& drains() const { return drains_; }
  void on_drains_done(const DrainsDone& done, Instant now);

  // Ignored when they are about an instance that is not there any more.
  void on(const InstanceSaved& event, Instant now);
  void on(const ProcessStarted& event, Instant now);
  void on(const ProcessNotStarted& event, Instant now);
  void on(const ProcessChanged& event, Instant now);
  void on(const ProcessKilled& event, Instant now);
  void on(const ProcessDescribed& event, Instant now);
  void on(const ProcessEscaped& event, Instant now);
  void on(const ProcessExited& event, Instant now);
  void on(const ProbeEnded& event, Instant now);
  void set_busy_percent(std::uint32_t percent) { context_.busy.set_percent(percent); }
  void on(const Strained& event, Instant now) { context_.busy.on_pressure(event.strain, now); }
  void on(const HookEnded& event, Instant now);
  void on(const OutputRead& event, Instant now);
  void on(const FilesWritten& event, Instant now);
  void on(const AddressChanged& event, Instant now);
  void on_lease(const rpc::LeaseAnswer& answer, Instant sent_at, Instant now);
  void doubt_leases(Instant now);   // as WorkloadLease::doubt()
  void retry_refused(Instant now);  // the node allows more than before
  void on(const PauseFailed& event, Instant now);
  void on(const gossip::LeaseMessage& message, Instant now);
  void on_registering(Instant now);  // its effects must be carried out before Register is sent
  void on_coordinator_lost(Instant last_heard, Instant now);
  void on_masters_left(Instant now);  // a majority, in order; holds until the next registration
  void on_refused() { start_alone_at_ = kNever; }  // by a master: it starts nothing by itself

  void tick(Instant now);
  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] std::vector<InstanceEffect> take_effects();

  [[nodiscard]] Instant alone_since() const { return context_.alone_since; }
  [[nodiscard]] bool heard() const { return heard_; }  // what is wanted here
  [[nodiscard]] const std::map<InstanceId, Instance>& instances() const { return instances_; }
  [[nodiscard]] const std::map<InstanceId, workloads::StoredInstance>& remembered() const {
    return remembered_;
  }
  // Everything that runs here, for a registration.
  [[nodiscard]] std::vector<InstanceStatus> statuses() const;
  [[nodiscard]] std::vector<rpc::RunningInstance> running() const;  // likewise
  [[nodiscard]] bool idle() const;                                  // nothing runs
  [[nodiscard]] bool unsaved() const;  // some state could not be written

 private:
  // An attempt of a job that `may_have_begun` is reported as ended, and not started.
  Instance& add(const rpc::Assignment& item, std::uint32_t restarts, bool may_have_begun,
                Instant now);
  // One that has changed, or may have.
  void changed(Instance& instance, Instant now);
  void note_drain(const Instance& instance);
  // Of instance event.instance, if it is there.
  template <class Event, class... More>
  void tell(const Event& event, Instant now, More... more);
  // Every event that can quote a program passes here before an instance sees it.
  template <class Event>
  [[nodiscard]] Event filtered(Event event);
  void notify_cache_changed(WallTime at, Instant now);
  void start_alone(Instant now);
  void sweep(Instant now);  // drops what is over and no longer asked for, or starts it again
  // A deadline passed long ago: this agent was stalled.
  [[nodiscard]] bool late(Instant now) const;

  std::vector<InstanceEffect> effects_;
  InstanceContext context_;
  std::map<InstanceId, Instance> instances_;
  // When each has something to do: there may be thousands, and one is looked for after every event.
  std::set<std::pair<Instant, InstanceId>> due_;
  std::map<InstanceId, Instant> due_of_;
  std::map<InstanceId, workloads::StoredInstance> remembered_;  // stored, not running
  Instant start_alone_at_ = kNever;                             // those, without a coordinator
  std::uint64_t epoch_ = 0;                                     // of the newest coordinator heard
  bool heard_ = false;                                          // listed_ means something
  std::set<InstanceId> listed_;                                 // by the coordinator, last
  std::set<InstanceId> stranded_;  // to be started again, from the coordinator's next assignment
  // Stopped here, but wanted by a cluster that was restored from before that.
  std::map<InstanceId, rpc::Assignment> wanted_again_;
  CowMap<std::uint64_t, Drain> drains_;
  std::map<InstanceId, std::uint64_t> drain_ids_;  // of those
};

}  // namespace muster::agent
