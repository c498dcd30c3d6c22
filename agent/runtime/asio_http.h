// How do people, programs and other agents get their answers from this agent over HTTP?
//
// A driver (the servers of agent/http behind their ports). Lives on the control thread; the servers
// have threads of their own, which ask through the ports.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include <asio/io_context.hpp>
#include <asio/thread_pool.hpp>

#include "agent/api/http_ports.h"
#include "agent/api/view.h"
#include "agent/config/config.h"
#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/http/asio_held_reads.h"
#include "agent/http/asio_metrics_door.h"
#include "agent/http/asio_tls_front.h"
#include "agent/http/civetweb_server.h"
#include "agent/runtime/asio_identity.h"
#include "agent/runtime/asio_metrics.h"
#include "agent/runtime/asio_network.h"
#include "agent/runtime/asio_notifications.h"
#include "agent/runtime/asio_plans.h"
#include "agent/runtime/posix_audit.h"
#include "base/published.h"
#include "collector/prometheus_exposition.h"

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
    const Published<std::vector<Setting>>& settings;
    Happened happened;
  };
  explicit AsioHttp(Behind behind);

  Status open();  // binds every port
  void stop();    // no request comes in any more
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

 private:
  Status open_server();
  Status open_door();
  HttpPorts http_ports();
  void reply(StreamId stream, rpc::ReadReply answer);
  void offer_changes(HttpPorts& ports);
  void start_task(TaskRequest request, Done<ApiResponse> done);
  [[nodiscard]] std::shared_ptr<const ClusterState> who_may_ask() const;
  Result<Caller> authenticate(const Credentials& shown);  // on the threads of HTTP
  void audit(const AuditRecord& record);                  // likewise

  Behind behind_;
  std::unique_ptr<PosixAudit> audit_;
  std::unique_ptr<CivetwebServer> server_;
  std::unique_ptr<AsioTlsFront> front_;    // null: plain, and IPv4
  std::unique_ptr<AsioMetricsDoor> door_;  // null: metrics.listen is not set
  AsioHeldReads held_reads_;
  AsioPlans plans_;
  std::map<std::uint64_t, Done<Outcome>> writes_;
  std::map<std::uint64_t, Done<ReadAnswer>> reads_;
  std::uint64_t last_request_ = 0;
  std::atomic<Instant> leader_contact_{Instant::min()};  // as Node's; min(): nothing
};

}  // namespace muster::agent
