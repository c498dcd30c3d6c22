// Answers the long polls that other agents send to a master for GET /v1/live.
//
// A driver (Asio). Lives on the control thread. A request (a follower) is held until there is an
// update for it or its wait time is over. In each round, a worker thread updates the rows
// (LiveRows) from the latest view and answers the followers that it can. Rounds run only while a
// request waits, and the rows are discarded a minute after the last request.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include "agent/http/asio_api_worker.h"
#include "api/live_rows.h"
#include "api/view.h"

namespace muster::agent {

class AsioLive {
 public:
  explicit AsioLive(asio::io_context& io) : timer_(io), worker_(io, 1) {}

  // `query` is untrusted input; see api/live_board.h. `view` is the latest view. `done` is
  // called on the control thread, but perhaps not at shutdown.
  void answer(const std::string& query, std::shared_ptr<const View> view, AsioApiWorker::Done done);
  void published(const std::shared_ptr<const View>& view);
  [[nodiscard]] std::size_t followers() const { return waiting_.size() + in_round_; }

 private:
  using Clock = std::chrono::steady_clock;
  struct Follower {
    std::string cursor;
    Clock::time_point until;
    AsioApiWorker::Done done;
    std::optional<ApiResponse> answer{};
  };
  using Followers = std::vector<Follower>;
  void begin_round();
  void end_round(Followers& followers, const ApiResponse& outcome);

  asio::steady_timer timer_;
  std::shared_ptr<const View> view_;  // not processed yet; null if there is nothing new
  std::shared_ptr<const View> last_;  // the last processed view; null without followers
  Followers waiting_;
  std::size_t in_round_ = 0;
  std::shared_ptr<LiveRows> rows_;  // belongs to the worker thread during a round
  AsioApiWorker worker_;
};

}  // namespace muster::agent
