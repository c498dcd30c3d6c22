// Sends this node's registration to the coordinator, and afterwards the changes of its instances'
// statuses and of its alerts.
//
// A core; owned by Node. Nothing is sent without a coordinator, because the next registration
// starts again with the whole state.
#pragma once

#include "agent/core/events.h"
#include "agent/core/node/own_alerts.h"
#include "agent/core/node/session.h"
#include "agent/core/node/status_reports.h"

namespace muster::agent {

class OwnReports {
 public:
  // Pre: `session` outlives this object.
  OwnReports(bool runs_rules, Session& session) : session_(session), alerts_(runs_rules) {}

  // Pre: `registration` has the statuses of all instances.
  void send_registration(rpc::Register registration);
  // The ID of the log with which this master has registered; 0 if it had none.
  [[nodiscard]] MasterId registered_id() const { return registered_id_; }

  [[nodiscard]] StatusReports& statuses() { return statuses_; }
  void send_statuses(Instant now);  // all changes in one frame
  [[nodiscard]] Instant deadline() const { return statuses_.deadline(); }

  void on(const RulesEvaluated& event);
  void on_rules_stopped() { alerts_.on_evaluated({}); }  // the caller registers again

 private:
  void send_alerts();

  Session& session_;
  MasterId registered_id_ = 0;
  StatusReports statuses_;
  OwnAlerts alerts_;
  rpc::IdleRules idle_rules_;
  bool idle_rules_sent_ = false;
};

}  // namespace muster::agent
