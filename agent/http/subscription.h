// Lets all viewers of GET /v1/live on one agent share one subscription to the coordinator.
//
// Used by the threads of the server in agent/http/civetweb_server.h. It has no thread of its own.
// If no poll is in progress, a viewer polls for all, with its own token, while the others wait. So
// there is no polling without viewers, and a slow viewer does not delay the others.
#pragma once

#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include "api/http_ports.h"
#include "api/live_board.h"

namespace muster::agent {

class Subscription {
 public:
  // The minimum time between a response of the coordinator and the next poll.
  static constexpr Duration kPause = std::chrono::milliseconds(250);
  // The coordinator responds after this time even without changes, which confirms to viewers that
  // their rows are current.
  static constexpr Duration kWait = std::chrono::seconds(2);

  explicit Subscription(const HttpPorts& agent);  // `agent` must outlive this object

  // Reads kLivePath with this query from the coordinator, or from this agent if `here`. Blocks.
  using Ask = std::function<ApiResponse(std::string query, bool here)>;
  struct Viewer {
    LiveTopics topics;
    std::string cursor;       // the viewer's position; untrusted input
    std::uint64_t round = 0;  // the last round that the viewer has seen; 0 for a new viewer
  };
  // Blocks until the next poll succeeds or fails, or until the server stops. Returns immediately
  // for a new viewer if the last poll is recent.
  [[nodiscard]] LiveBoard::Update next(Viewer& viewer, const Ask& ask);
  void stop();

 private:
  using Clock = std::chrono::steady_clock;
  void poll_for_all(std::unique_lock<std::mutex>& lock, const Ask& ask);
  [[nodiscard]] std::string take(const ApiResponse& answer);  // returns an error text, or ""

  const HttpPorts& agent_;
  std::mutex mutex_;
  std::condition_variable answered_;
  LiveBoard board_;
  std::string cursor_;  // the position on the polled board
  std::uint64_t round_ = 0;
  Clock::time_point round_ended_{};
  std::optional<WallTime> current_at_;  // when the rows were last known to be current
  std::string source_;                  // the node that the rows came from
  bool stale_ = true;
  bool polling_ = false;
  bool stopping_ = false;
};

}  // namespace muster::agent
