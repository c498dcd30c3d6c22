#include "agent/http/civetweb_server.h"

#include <array>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "agent/http/civetweb_crew.h"
#include "agent/http/handlers.h"
#include "agent/net/posix_clock.h"

namespace muster::agent {
namespace {

constexpr auto kStopPatience = std::chrono::milliseconds(500);
// civetweb begins all the threads that it is told at once. So it is started again for more.
constexpr std::array<int, 5> kCrews{4, 12, 16, 32, 96};
static_assert(kCrews[0] + kCrews[1] + kCrews[2] + kCrews[3] + kCrews[4] ==
              CivetwebServer::kThreads);

}  // namespace

class CivetwebServer::Server {
 public:
  Server(HttpPorts ports, Options options)
      : options_(std::move(options)), handlers_(std::move(ports), options_) {}
  ~Server() { stop(); }
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  Status add_crew() {
    auto crew =
        CivetwebCrew::open(kCrews.at(crews_.size()), options_.front,
                           [this](Exchange& exchange) { return handlers_.serve(exchange); });
    if (!crew) return tl::unexpected<Error>(crew.error());
    crews_.push_back(std::move(*crew));
    return {};
  }
  BehindFront for_front() {
    return {[this] { return vacancy(control_now()); },
            kThreads,
            options_.front,
            [this](const std::string& request, std::function<void()> ready) {
              dismiss_spare(control_now());  // steady requests open no connection
              return handlers_.shortcut(request, std::move(ready));
            },
            [this] { handlers_.begin_shortcuts(); },
            options_.patience,
            [this] { return handlers_.crowded(); },
            [this](std::set<std::uint16_t> ports) { handlers_.abandoned(std::move(ports)); },
            handlers_.is_transferring()};
  }
  void published(const std::shared_ptr<const View>& view) { handlers_.published(view); }
  // Once civetweb is told to stop it writes nothing more.
  void stop() { handlers_.stop(kStopPatience); }

 private:
  // The first crews are asked first, so that the last ones become spare. When no more threads can
  // be had, the connection waits for one that there is.
  Address vacancy(Instant now) {
    dismiss_spare(now);
    for (const auto& crew : crews_) {
      if (crew->has_room(now)) return crew->expect(now);
    }
    const bool more = crews_.size() < kCrews.size() && add_crew();
    return (more ? crews_.back() : crews_.at(++overflow_ % crews_.size()))->expect(now);
  }
  void dismiss_spare(Instant now) {
    std::vector<std::unique_ptr<CivetwebCrew>> spare;
    while (crews_.size() > 1 && crews_.back()->unused_for(now) > options_.spare_for) {
      spare.push_back(std::move(crews_.back()));
      crews_.pop_back();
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
  std::vector<std::unique_ptr<CivetwebCrew>> crews_;  // the front's thread, once that runs
  std::size_t overflow_ = 0;
  std::jthread ending_;  // a crew takes some 20 ms to end
};

Result<std::unique_ptr<CivetwebServer>> CivetwebServer::open(HttpPorts ports, Options options) {
  CHECK(!options.front.empty());
  auto server = std::make_unique<Server>(std::move(ports), std::move(options));
  if (const Status started = server->add_crew(); !started) {
    return tl::unexpected<Error>(started.error());
  }
  return std::unique_ptr<CivetwebServer>(new CivetwebServer(std::move(server)));
}

CivetwebServer::CivetwebServer(std::unique_ptr<Server> server) : server_(std::move(server)) {}
CivetwebServer::~CivetwebServer() = default;

BehindFront CivetwebServer::for_front() { return server_->for_front(); }
void CivetwebServer::stop() { server_->stop(); }

void CivetwebServer::published(const std::shared_ptr<const View>& view) {
  server_->published(view);
}

}  // namespace muster::agent
