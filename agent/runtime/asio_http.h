// Runs this agent's HTTP servers and connects them to the rest of the agent.
//
// A driver (implements HttpPorts for the servers in agent/http). Lives on the control thread. The
// servers have their own threads, which call in through HttpPorts.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <asio/io_context.hpp>

#include "agent/config/config.h"
#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/http/asio_api_worker.h"
#include "agent/http/asio_held_reads.h"
#include "agent/http/asio_metrics_door.h"
#include "agent/http/asio_tls_front.h"
#include "agent/http/civetweb_server.h"
#include "agent/runtime/asio_identity.h"
#include "agent/runtime/asio_live.h"
#include "agent/runtime/asio_logs.h"
#include "agent/runtime/asio_metrics.h"
#include "agent/runtime/asio_network.h"
#include "agent/runtime/asio_notifications.h"
#include "agent/runtime/asio_plans.h"
#include "agent/runtime/asio_snapshot_parts.h"
#include "agent/runtime/host/asio_kept_pings.h"
#include "agent/runtime/host/posix_audit.h"
#include "agent/runtime/workloads/asio_exec.h"
#include "api/audit_limits.h"
#include "api/http_ports.h"
#include "api/view.h"
#include "base/io/asio_worker.h"
#include "base/published.h"
#include "collector/exposition/prometheus_exposition.h"

namespace muster::agent {

class AsioHttp {
 public:
  // The data and drivers that serve the requests. All of them outlive this object.
  struct Behind {
    const Config& config;
    asio::io_context& io;
    AsioWorker& disk;  // for reading output files
    collector::Instruments& instruments;
    const Published<View>& views;
    AsioIdentity& identity;
    AsioMetrics& metrics;
    AsioNetwork& network;
    AsioNotifications& notifications;
    AsioExec& exec;
    const Published<std::vector<Setting>>& settings;
    std::function<void(std::span<const Event>)> happened;  // handles all events in one loop turn
  };
  explicit AsioHttp(Behind behind);

  Status open();                                                   // binds every port
  void stop();                                                     // stops accepting requests
  [[nodiscard]] const HttpPorts& ports() const { return ports_; }  // after open()
  // Reloads metrics.web_config for the metrics listener, logs the result, and then calls `done` on
  // the control thread. Returns false if there is no such file to reload.
  bool reload(AsioMetricsDoor::Reloaded done);
  void published(const std::shared_ptr<const View>& view);
  void set_leader_contact(std::optional<Instant> when) {
    leader_contact_ = when.value_or(Instant::min());
  }

  // Pre: the latest view includes the changes that these effects refer to.
  void act(WriteDone& effect);
  void act(ReadDone& effect);
  void act(AnswerRead& effect);
  void act(ReadOutput& effect);

 private:
  Status open_server();
  Status open_door();
  HttpPorts http_ports();
  void reply(StreamId stream, rpc::ReadReply answer);
  void offer_changes(HttpPorts& ports);
  void happened(const Event& event) { behind_.happened({&event, 1}); }
  // Called on the HTTP threads. The control thread takes all queued requests in one turn, so that
  // they share its messages and one quorum round.
  void enqueue(std::function<Event()> request);
  // Holds back the requests that `ask` queues until it returns. The control thread has a higher
  // priority: if the first request woke it, the caller could not queue the next one in time.
  void enqueue_batch(const std::function<void()>& ask);
  void schedule_queue();  // Pre: `queue_mutex_` is locked
  void process_queue();
  void start_task(TaskRequest request, Done<ApiResponse> done);
  [[nodiscard]] std::shared_ptr<const ClusterState> auth_state() const;
  Result<Caller> authenticate(const Credentials& shown);  // called on the HTTP threads
  void audit(AuditRecord record);                         // called on the HTTP threads
  void dropped(const char* what, const std::string& reason, const std::string& meaning,
               const Address& from);  // HTTP threads; counts, and logs through DropNotices

  Behind behind_;
  std::shared_ptr<AsioLogs> logs_ =
      std::make_shared<AsioLogs>(behind_.io, behind_.disk, behind_.config.data_dir + "/logs",
                                 [this] { return behind_.views.read(); });
  std::mutex audit_limits_mutex_;
  AuditLimits audit_limits_;
  std::unique_ptr<PosixAudit> audit_;
  std::unique_ptr<CivetwebServer> server_;
  std::unique_ptr<AsioTlsFront> front_;
  std::unique_ptr<AsioMetricsDoor> door_;  // null if metrics.listen is not set
  AsioHeldReads held_reads_;
  AsioPlans plans_;
  AsioLive live_;
  AsioSnapshotParts snapshot_parts_;
  HttpPorts ports_;
  AsioKeptPings kept_pings_{behind_.io, [this](WriteRequest request, Done<Outcome> done) {
                              ports_.write(std::move(request), std::move(done));
                            }};
  std::optional<AsioApiWorker> slow_reads_;  // runs slow reads; empty after stop()
  std::map<std::uint64_t, Done<Outcome>> writes_;
  std::map<std::uint64_t, Done<ReadAnswer>> reads_;
  std::mutex queue_mutex_;  // guards the next three members
  std::vector<std::function<Event()>> queue_;
  int gathering_ = 0;
  bool is_scheduled_ = false;
  std::uint64_t last_request_ = 0;
  std::atomic<Instant> leader_contact_{Instant::min()};  // Node::leader_contact(); min() if none
};

}  // namespace muster::agent
