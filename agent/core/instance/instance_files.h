// Manages the config files and secrets of one instance: requests that they are written, and makes
// the process load them.
//
// A core; owned by Instance. The digest of the files that the process has loaded is stored on disk.
// Whenever it differs from the digest of the current files, the process is notified. So no change
// is missed because of its timing, and no change is notified twice. In a rollout of files, the
// coordinator gives each instance a turn to load them (failover/rollout/file_turns.h).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "agent/core/instance/secret_history.h"
#include "agent/core/instance_effects.h"
#include "api/view.h"
#include "configuration/debouncer.h"

namespace muster::agent {

class InstanceFiles {
 public:
  // The state of the instance's process, as far as this class needs it.
  struct Process {
    bool awaits_start = false;    // waits to start, possibly for its files
    bool awaits_restart = false;  // in backoff
    bool up = false;              // runs, and is not being stopped
    bool starting = false;        // its startup probe has not passed yet
    bool settled = false;         // its driver reports it as up
    Instant started_at{};
    std::optional<Instant> ready_at{};  // InstanceProbes::ready_at(), if it has a readiness probe
  };
  enum class Action {
    None,
    StartNow,  // skip the backoff, because the new files may fix the failure
    Restart,
    Signal,  // signal the process, and store the instance
    Store,
  };

  // Keeps the turn, the pins and the digest in `assignment`, and reports in `status.files`. Pre:
  // the references outlive this object. Call begin() or adopt() next.
  InstanceFiles(InstanceContext& context, rpc::Assignment& assignment, InstanceStatus& status)
      : context_(context), assignment_(assignment), status_(status) {}
  void begin(Instant now);         // for a new instance
  void adopt(Instant started_at);  // for a process that was started by an earlier agent

  void on_cache_changed(WallTime at, Instant now);
  // Returns true if the pins have changed.
  [[nodiscard]] bool take_pins(const rpc::Assignment& assignment, Instant now);
  void on(const FilesWritten& event, bool runs, Instant now);

  static constexpr const char* kAwaitsWrite = "waits for its files";  // and nothing is wrong
  [[nodiscard]] std::string why_not_ready() const;  // empty if the files are ready for a start
  void add_variables(std::map<std::string, std::string>& env) const;
  // Returns the output of the instance's programs with their secrets hidden.
  [[nodiscard]] std::string filter(const std::string& output) { return secrets_.filter(output); }
  // Like filter(), for the end of the instance's log or the response to a probe. Returns an empty
  // text if the output may contain a secret that this agent does not know.
  [[nodiscard]] std::string quotable(const std::string& output) {
    return secrets_.quotable(output);
  }
  // True if validateFiles has rejected the newest files, and there are no earlier files to start
  // with.
  [[nodiscard]] bool is_rejected() const { return status_.files.rejected != 0 && !complete_; }
  // Call just before the process starts with these files. Returns true if the instance must be
  // stored first.
  [[nodiscard]] bool on_start(Instant now);
  [[nodiscard]] bool is_storing() const { return storing_; }
  void on_stored() { storing_ = false; }

  // Call step(), end_turn() and report() in this order, after every event for the instance.
  [[nodiscard]] Action step(const Process& process, Instant now);
  // Returns true if the instance must be stored.
  [[nodiscard]] bool end_turn(const Process& process, Instant now);
  void report();

  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] const std::shared_ptr<const ShownFiles>& shown() const { return shown_; }

 private:
  [[nodiscard]] const WorkloadSpec& spec() const { return assignment_.spec; }
  [[nodiscard]] const Pins& pins() const { return assignment_.pins; }
  [[nodiscard]] std::string directory() const;
  void write(Instant now);
  [[nodiscard]] Action react(const Process& process, Instant now);
  // Returns true if `moment` has been reached, and otherwise schedules a wake-up for it.
  [[nodiscard]] bool has_come(Instant moment, Instant now);

  InstanceContext& context_;
  rpc::Assignment& assignment_;
  InstanceStatus& status_;
  configuration::Debouncer gathering_{};
  // configuration::stamp_of() the files that are written, or are about to be.
  std::optional<std::uint64_t> stamp_;
  bool writing_ = false;
  bool written_ = false;         // this agent has written the files
  bool complete_ = false;        // all files exist
  bool touched_ = false;         // a process has had the files and may have changed them
  bool storing_ = false;         // the start waits until pending saves are answered
  bool restarted_ = false;       // the process was restarted in this turn
  bool renewed_ = false;         // the pins have changed since the last start
  std::optional<Code> failure_;  // of the last write
  configuration::LastServed last_served_;
  std::uint64_t digest_ = 0;
  std::uint64_t writing_pins_ = 0;  // digest_of() the pins in the last WriteFiles
  bool retrying_ = false;           // nothing has changed since the previous WriteFiles
  Instant retry_at_ = kNever;
  Instant wake_at_ = kNever;  // the wake-up that has_come() has scheduled
  Instant taken_at_{};        // when the process loaded the files: at its start, or later
  WallTime caused_at_{};
  FilesStatus reported_{};
  SecretHistory secrets_{context_.cache, assignment_};
  std::shared_ptr<const ShownFiles> shown_;
};

}  // namespace muster::agent
