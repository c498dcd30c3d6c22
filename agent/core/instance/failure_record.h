// Maintains InstanceStatus::first_served_at and InstanceStatus::failures for one instance.
//
// A core; owned by Instance. A gap is a period in which the instance did not serve. The masters
// compute a workload's outages from the gaps of its instances, so a gap is kept until a coordinator
// has had time to receive it.
#pragma once

#include <string>

#include "agent/core/instance_effects.h"

namespace muster::agent {

class FailureRecord {
 public:
  // Pre: the references outlive this object.
  FailureRecord(InstanceContext& context, InstanceStatus& status)
      : context_(context), status_(status) {}

  // Call if the process ran under an earlier agent. It may have served since it was started.
  void adopt(Instant started_at, const rpc::Assignment& stored);
  // Writes the gaps that no coordinator may know into `stored`. Returns true if that has changed.
  bool store_in(rpc::Assignment& stored) const;

  // Call after each run of a probe. A gap began with the first failed run, whatever opens it.
  void on_failing_since(Instant since) { failing_since_ = since; }

  // The next three return true if the status has changed.
  //
  // Call follow() after every change of the status. `lease_ends` is in the past if the lease has
  // expired.
  bool follow(const WorkloadSpec& spec, Instant lease_ends, Instant now);
  // Pre for the next two: secrets have been hidden in the text.
  bool on_failed_probe(const std::string& body, Instant now);
  bool on_output(const std::string& tail);

 private:
  [[nodiscard]] WallTime gap_since() const;  // start of the open gap; 0 if there is none
  void note_failure();
  void open_gap(Instant at, Instant now);
  void close_gap(Instant now);
  void read_output();
  [[nodiscard]] RecentFailures& failures();

  InstanceContext& context_;
  InstanceStatus& status_;
  bool serves_ = false;
  Phase phase_ = Phase::Pending;
  Instant adopted_from_ = kNever;
  Instant failing_since_ = kNever;
  // While probes fail, the instance's output and the probe's response are recorded at growing
  // intervals, because each change is a replicated write.
  Instant read_at_{};
  Duration read_after_{};
  bool gap_awaits_output_ = false;
};

}  // namespace muster::agent
