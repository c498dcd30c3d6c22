// How is one client of the door for metrics served, request after request?
//
// A driver (Asio), for asio_metrics_door.cpp alone, on the door's thread. Takes requests without a
// body only, so that their end is never in doubt.
#pragma once

#include <memory>
#include <string>

#include <asio/thread_pool.hpp>

#include "agent/http/asio_basic_auth.h"
#include "agent/http/asio_http_connection.h"
#include "agent/http/asio_metrics_door.h"
#include "agent/net/asio_connection.h"
#include "agent/net/http_head.h"
#include "base/time.h"

namespace muster::agent {

class DoorClient : public HttpConnection {
 public:
  // Shared by the clients of a door, and outlives them.
  struct House {
    const DoorOptions& options;
    const DoorPorts& ports;
    AsioHttpServer& server;
    asio::thread_pool& scrapers;
    AsioBasicAuth& auth;
    std::shared_ptr<const WebConfig> config;  // that holds now
    std::size_t scrapes = 0;                  // under way and waiting
  };
  // Pre: the connection's handshake is done.
  DoorClient(House& house, ConnectionPtr connection);

  void next_request() override;
  void end_after_answer();  // at once when nothing is asked
  // When it began to ask nothing; kNever: it asks something.
  [[nodiscard]] Instant idle_since() const { return busy_ || !in_.empty() ? kNever : idle_since_; }

 private:
  void on_deadline() override;  // it stopped in the middle of something
  void on_request(const HttpHead& head) override;
  void judged(AsioBasicAuth::Verdict verdict, Duration wait);
  void serve();
  void scrape();
  void answer(ApiResponse response);
  void refuse(int status, const std::string& why) override;
  void on_flushed() override;

  House& house_;
  const std::shared_ptr<AsioBasicAuth::Standing> standing_ =
      std::make_shared<AsioBasicAuth::Standing>();
  Instant idle_since_{};
  std::size_t requests_ = 0;

  // --- of the request that is being answered ---
  bool busy_ = false;
  bool head_only_ = false;
  bool keep_ = true;  // the connection, after this answer
  std::string method_;
  std::string path_;
  ScrapeAsked asked_;
};

}  // namespace muster::agent
