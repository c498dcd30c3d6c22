// The config files and secrets of one instance: has them written, and its process take them.
//
// A core; owned by Instance. What the process has seen is a digest, which is stored: whenever that
// differs from the files', the process is notified. No change is missed because it came at a bad
// moment, and none is notified twice.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "agent/api/view.h"
#include "agent/core/instance_effects.h"
#include "configuration/gathering.h"

namespace muster::agent {

class InstanceFiles {
 public:
  // What it has to know of the instance's process.
  struct Process {
    bool awaits_start = false;    // for its files, among other things
    bool awaits_restart = false;  // in backoff
    bool up = false;              // it runs, and is not being ended
    bool starting = false;        // as its startup probe sees it
    bool settled = false;         // as its driver sees it
    Instant started_at{};
    std::optional<Instant> ready_at{};  // InstanceProbes::ready_at(), if it has a readiness probe
  };
  enum class Action {
    None,
    StartNow,  // without its backoff: the files may fix it
    Restart,
    Signal,  // and store the instance
    Store,
  };

  // It keeps the turn, pins and digest in `assignment`, and reports in `status.files`. Pre: the
  // references outlive it. One of the next two follows.
  InstanceFiles(InstanceContext& context, rpc::Assignment& assignment, InstanceStatus& status)
      : context_(context), assignment_(assignment), status_(status) {}
  void begin(Instant now);         // of a new instance
  void adopt(Instant started_at);  // of a process that ran before this agent did

  void on_stock(WallTime at, Instant now);
  [[nodiscard]] bool take_pins(const rpc::Assignment& assignment, Instant now);  // true: other ones
  void on(const FilesWritten& event, bool runs, Instant now);

  [[nodiscard]] std::string why_not_ready() const;  // for a start; empty: they are
  void add_variables(std::map<std::string, std::string>& env) const;
  // What its programs have printed, without the secrets that they were given.
  [[nodiscard]] std::string filter(const std::string& output);
  // The same for the end of its log, or the answer to a probe. Empty if that may contain a secret
  // that this agent does not know.
  [[nodiscard]] std::string quotable(const std::string& output);
  // validateFiles has refused the newest files, and there are no earlier ones to start with.
  [[nodiscard]] bool is_rejected() const { return status_.files.rejected != 0 && !complete_; }
  // The process is about to start with these files. True: the instance is to be stored first.
  [[nodiscard]] bool on_start(Instant now);
  [[nodiscard]] bool is_storing() const { return storing_; }
  void on_stored() { storing_ = false; }

  // After everything that the instance is told, in this order.
  [[nodiscard]] Action step(const Process& process, Instant now);
  [[nodiscard]] bool end_turn(const Process& process, Instant now);  // true: store the instance
  void report();

  [[nodiscard]] Instant deadline() const;
  [[nodiscard]] const std::shared_ptr<const ShownFiles>& shown() const { return shown_; }

 private:
  [[nodiscard]] const WorkloadSpec& spec() const { return assignment_.spec; }
  [[nodiscard]] const Pins& pins() const { return assignment_.pins; }
  [[nodiscard]] std::string directory() const;
  void remember_secrets();
  [[nodiscard]] bool has_changed_secret() const;
  void write(Instant now);
  [[nodiscard]] Action react(const Process& process, Instant now);
  [[nodiscard]] bool has_come(Instant moment, Instant now);  // else it looks again then

  InstanceContext& context_;
  rpc::Assignment& assignment_;
  InstanceStatus& status_;
  configuration::Gathering gathering_{};
  std::optional<std::uint64_t> stamp_;  // configuration::stamp_of() what is, or will be, written
  bool writing_ = false;
  bool written_ = false;                      // by this agent
  bool complete_ = false;                     // all are there
  bool touched_ = false;                      // a process has had them, and may have changed them
  bool storing_ = false;                      // a start waits for the saves that are not answered
  bool restarted_ = false;                    // in this turn
  bool renewed_ = false;                      // it has other pins than at its last start
  bool may_hold_unknown_secret_ = false;      // its process is older than this agent
  bool log_may_hold_unknown_secret_ = false;  // from an earlier process of this instance
  std::vector<Blob> earlier_secrets_;         // of those processes
  Code failure_ = Code::Internal;
  std::uint64_t digest_ = 0;
  std::uint64_t writing_pins_ = 0;  // digest_of() those of the last WriteFiles
  bool retrying_ = false;           // nothing has changed since the WriteFiles before it
  Instant retry_at_ = kNever;
  Instant look_at_ = kNever;  // time alone lets it go on
  Instant taken_at_{};        // by its process: at its start, or later
  WallTime caused_at_{};
  FilesStatus told_{};
  // By secret: its value when the process started, and the last two that the process got since.
  std::map<std::string, std::vector<Blob>> secrets_;
  std::shared_ptr<const ShownFiles> shown_;
};

}  // namespace muster::agent
