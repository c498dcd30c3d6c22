// Watches network links, and runs preflights: tests whether this node has the programs, files and
// images that a workload needs.
//
// A driver (Asio). Called on the control thread, where callbacks run too. Work that may block runs
// on separate threads, which start on first use.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <asio/thread_pool.hpp>

#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/runtime/workloads/asio_images.h"
#include "base/io/posix_lane.h"

namespace muster::agent {

class AsioFitness {
 public:
  // Pre: `io` and `images` outlive this object.
  AsioFitness(asio::io_context& io, AsioImages& images, std::string data_dir, Happened happened);
  ~AsioFitness();

  void watch(const WatchLinks& order);
  using Done = std::function<void(rpc::PreflightResult)>;
  // Runs a preflight. `variables` are for the workload's templates.
  void preflight(const RunPreflight& order, const configuration::Variables& variables, Done done);

 private:
  void poll_links();  // on links_thread_, which owns links_timer_ and links_
  // Continues a preflight after its file system tests. Does not answer if it has already timed out.
  void on_tested(const std::shared_ptr<Done>& done, const RunPreflight& order,
                 const rpc::PreflightResult& result);

  asio::io_context& io_;
  AsioImages& images_;
  const std::string data_dir_;
  Happened happened_;
  std::set<std::pair<std::string, std::uint64_t>> overdue_;  // revisions whose preflight hangs
  PosixLane preflights_;
  asio::thread_pool links_thread_{1};
  asio::steady_timer links_timer_{links_thread_};
  std::map<std::string, LinkChanged::State> links_;
};

}  // namespace muster::agent
