// Looks at what workloads need of this node: links, programs, files and images.
//
// A driver (asio). Called on the control thread, on which answers come too. What may block is done
// on threads of its own, which it begins when they are first needed.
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
  using Checked = std::function<void(rpc::PreflightResult)>;
  // `variables`: for its templates.
  void check(const RunPreflight& order, const configuration::Variables& variables, Checked done);

 private:
  void look_at_links();  // on links_thread_, which has links_timer_ and links_
  // Of the checks that need the file systems. Nothing happens if it is answered already.
  void on_checked(const std::shared_ptr<Checked>& done, const RunPreflight& order,
                  const rpc::PreflightResult& result);

  asio::io_context& io_;
  AsioImages& images_;
  const std::string data_dir_;
  Happened happened_;
  std::set<std::pair<std::string, std::uint64_t>> overdue_;  // revisions of which a check hangs
  PosixLane checks_;
  asio::thread_pool links_thread_{1};
  asio::steady_timer links_timer_{links_thread_};
  std::map<std::string, LinkChanged::State> links_;
};

}  // namespace muster::agent
