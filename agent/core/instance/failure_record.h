// Keeps InstanceStatus::first_served_at and InstanceStatus::failures of one instance.
//
// A core; owned by Instance. The masters compute a workload's outages from the gaps of its
// instances, so a gap is kept until a coordinator has had time to hear of it.
#pragma once

#include <string>

#include "agent/core/instance_effects.h"

namespace muster::agent {

class FailureRecord {
 public:
  // Pre: the references outlive it.
  FailureRecord(InstanceContext& context, InstanceStatus& status)
      : context_(context), status_(status) {}

  // Its process ran under an earlier agent, and may have served since it was started.
  void adopt(Instant started_at) { adopted_from_ = started_at; }

  // Each returns true if the status has changed.
  // To be called after every change of the status. `lease_ends`: the past if it has run out.
  bool follow(const WorkloadSpec& spec, Instant lease_ends, Instant now);
  // Pre for these two: secrets are hidden in the text.
  bool on_failed_probe(const std::string& body, Instant now);
  bool on_output(const std::string& tail);
  [[nodiscard]] WallTime gap_since() const;  // of the one that is open; 0: none is

 private:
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
  // While probes fail, output and answer are read at growing intervals: each change is a write.
  Instant read_at_{};
  Duration read_after_{};
  bool gap_awaits_output_ = false;
};

}  // namespace muster::agent
