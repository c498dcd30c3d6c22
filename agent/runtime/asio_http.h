// How do people, programs and other agents get their answers from this agent over HTTP?
//
// A driver (the servers of agent/http behind their ports). Lives on the control thread; the servers
// have threads of their own, which ask through the ports.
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
#include <asio/thread_pool.hpp>

#include "agent/api/audit_limits.h"
#include "agent/api/http_ports.h"
#include "agent/api/view.h"
#include "agent/config/config.h"
#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/http/asio_held_reads.h"
#include "agent/http/asio_metrics_door.h"
#include "agent/http/asio_tls_front.h"
#include "agent/http/civetweb_server.h"
#include "agent/runtime/asio_aside.h"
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
#include "base/published.h"
#include "collector/exposition/prometheus_exposition.h"

namespace muster::agent {

class AsioHttp {
 public:
  // What it answers from, and whom it asks. All of it outlives this object.
  struct Behind {
    const Config& config;
    asio::io_context& io;
    asio::thread_pool& disk;  // for output files
    collector::Instruments& instruments;
    const Published<View>& views;
    AsioIdentity& identity;
    AsioMetrics& metrics;
    AsioNetwork& network;
    AsioNotifications& notifications;
    AsioExec& exec;
    const Published<std::vector<Setting>>& settings;
    std::function<void(std::span<const Event>)> happened;  // in one turn of the loop
  };
  explicit AsioHttp(Behind behind);

  Status open();                                                   // binds every port
  void stop();                                                     // no request comes in any more
  [[nodiscard]] const HttpPorts& ports() const { return ports_; }  // after open()
  // Reads anew what the port for metrics goes by, says what came of it, and then calls `done` on
  // the control thread. False: it goes by no file.
  bool reload(AsioMetricsDoor::Reloaded done);
  void published(const std::shared_ptr<const View>& view);
  void heard_leader(std::optional<Instant> when) {
    leader_contact_ = when.value_or(Instant::min());
  }

  // The newest view holds what they are about.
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
  // On the threads of HTTP. One turn of the control thread takes all that wait, so that they share
  // its messages and a round of the quorum.
  void hand_in(std::function<Event()> request);
  // The control thread goes first: woken by one request, it would leave no time for the next.
  void hand_in_together(const std::function<void()>& ask);
  void call_for_handed_in();  // under handed_in_mutex_
  void take_handed_in();
  void start_task(TaskRequest request, Done<ApiResponse> done);
  [[nodiscard]] std::shared_ptr<const ClusterState> who_may_ask() const;
  Result<Caller> authenticate(const Credentials& shown);  // on the threads of HTTP
  void audit(AuditRecord record);                         // likewise
  void dropped(const char* what, const std::string& reason, const std::string& meaning,
               const Address& from);  // likewise; counted, and said as DropNotices has it

  Behind behind_;
  std::shared_ptr<AsioLogs> logs_ =
      std::make_shared<AsioLogs>(behind_.io, behind_.disk, behind_.config.data_dir + "/logs",
                                 [this] { return behind_.views.read(); });
  std::mutex audit_limits_mutex_;
  AuditLimits audit_limits_;
  std::unique_ptr<PosixAudit> audit_;
  std::unique_ptr<CivetwebServer> server_;
  std::unique_ptr<AsioTlsFront> front_;
  std::unique_ptr<AsioMetricsDoor> door_;  // null: metrics.listen is not set
  AsioHeldReads held_reads_;
  AsioPlans plans_;
  AsioLive live_;
  AsioSnapshotParts snapshot_parts_;
  HttpPorts ports_;
  AsioKeptPings kept_pings_{behind_.io, [this](WriteRequest request, Done<Outcome> done) {
                              ports_.write(std::move(request), std::move(done));
                            }};
  std::optional<AsioAside> for_others_;  // reads that take long; nothing: it has stopped
  std::map<std::uint64_t, Done<Outcome>> writes_;
  std::map<std::uint64_t, Done<ReadAnswer>> reads_;
  std::mutex handed_in_mutex_;  // of the next three
  std::vector<std::function<Event()>> handed_in_;
  int gathering_ = 0;
  bool called_ = false;
  std::uint64_t last_request_ = 0;
  std::atomic<Instant> leader_contact_{Instant::min()};  // as Node's; min(): nothing
};

}  // namespace muster::agent
