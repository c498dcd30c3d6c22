#include "agent/http/civetweb_server.h"

#include <array>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "agent/http/civetweb_worker_pool.h"
#include "agent/http/handlers.h"
#include "agent/net/posix_clock.h"

namespace muster::agent {
namespace {

constexpr auto kStopPatience = std::chrono::milliseconds(500);
// civetweb begins all the threads that it is told at once. So it is started again for more.
constexpr std::array<int, 5> kPoolSizes{4, 12, 16, 32, 96};
static_assert(kPoolSizes[0] + kPoolSizes[1] + kPoolSizes[2] + kPoolSizes[3] + kPoolSizes[4] ==
              CivetwebServer::kThreads);

}  // namespace

class CivetwebServer::Server {
 public:
  Server(HttpPorts ports, Options options)
      : options_(std::move(options)), handlers_(std::move(ports), options_) {}
  ~Server() { stop(); }
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  Status add_pool() {
    auto pool =
        CivetwebWorkerPool::open(kPoolSizes.at(pools_.size()), options_.front,
                                 [this](Exchange& exchange) { return handlers_.serve(exchange); });
    if (!pool) return tl::unexpected<Error>(pool.error());
    pools_.push_back(std::move(*pool));
    return {};
  }
  ProxyBackend for_proxy() {
    return {[this] { return reserve_thread(control_now()); },
            kThreads,
            options_.front,
            [this](const std::string& request, std::function<void()> ready) {
              dismiss_spare(control_now());  // steady requests open no connection
              return handlers_.shortcut(request, std::move(ready));
            },
            [this] { handlers_.begin_shortcuts(); },
            options_.patience,
            [this] { return handlers_.is_overloaded(); },
            [this](std::set<std::uint16_t> ports) { handlers_.abandoned(std::move(ports)); },
            handlers_.is_transferring()};
  }
  void published(const std::shared_ptr<const View>& view) { handlers_.published(view); }
  // Once civetweb is told to stop it writes nothing more.
  void stop() { handlers_.stop(kStopPatience); }

 private:
  // The first crews are asked first, so that the last ones become spare. When no more threads can
  // be had, the connection waits for one that there is.
  Address reserve_thread(Instant now) {
    dismiss_spare(now);
    for (const auto& pool : pools_) {
      if (pool->has_room(now)) return pool->expect(now);
    }
    const bool more = pools_.size() < kPoolSizes.size() && add_pool();
    return (more ? pools_.back() : pools_.at(++overflow_ % pools_.size()))->expect(now);
  }
  void dismiss_spare(Instant now) {
    std::vector<std::unique_ptr<CivetwebWorkerPool>> spare;
    while (pools_.size() > 1 && pools_.back()->unused_for(now) > options_.spare_for) {
      spare.push_back(std::move(pools_.back()));
      pools_.pop_back();
    }
    if (spare.empty()) return;
    try {
      ending_ = std::jthread([spare = std::move(spare)]() mutable { spare.clear(); });
    } catch (const std::system_error&) {
      return;  // without a thread for that they have ended here
    }
  }

  Options options_;
  Handlers handlers_;
  std::vector<std::unique_ptr<CivetwebWorkerPool>> pools_;  // the front's thread, once that runs
  std::size_t overflow_ = 0;
  std::jthread ending_;  // a crew takes some 20 ms to end
};

Result<std::unique_ptr<CivetwebServer>> CivetwebServer::open(HttpPorts ports, Options options) {
  CHECK(!options.front.empty());
  auto server = std::make_unique<Server>(std::move(ports), std::move(options));
  if (const Status started = server->add_pool(); !started) {
    return tl::unexpected<Error>(started.error());
  }
  return std::unique_ptr<CivetwebServer>(new CivetwebServer(std::move(server)));
}

CivetwebServer::CivetwebServer(std::unique_ptr<Server> server) : server_(std::move(server)) {}
CivetwebServer::~CivetwebServer() = default;

ProxyBackend CivetwebServer::for_proxy() { return server_->for_proxy(); }
void CivetwebServer::stop() { server_->stop(); }

void CivetwebServer::published(const std::shared_ptr<const View>& view) {
  server_->published(view);
}

}  // namespace muster::agent
