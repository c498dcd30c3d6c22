// What do a thousand agents cost a coordinator, and how fast do they find the next one? See
// run_agents() in load_frames.h: each is the product's own Session over a stream.
#include <algorithm>
#include <array>
#include <cstdio>
#include <deque>
#include <functional>
#include <map>
#include <optional>

#include <asio/co_spawn.hpp>
#include <asio/detached.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <asio/post.hpp>
#include <asio/redirect_error.hpp>
#include <asio/steady_timer.hpp>
#include <asio/use_awaitable.hpp>
#include <nlohmann/json.hpp>
#include <unistd.h>

#include "agent/core/node/session.h"
#include "agent/net/posix_clock.h"
#include "base/version.h"
#include "load_frames.h"
#include "load_gossip.h"
#include "load_report.h"

namespace muster::load {
namespace {

Instant now() { return Instant(Clock::now().time_since_epoch()); }

// With AgentOptions::take_work. One thread does the handshakes of thousands of machines. All at
// once they would delay its own heartbeats by seconds, so agents wait in line.
constexpr std::size_t kHandshakesMax = 64;
constexpr Duration kProbeTime = std::chrono::milliseconds(200);  // of a real witness
constexpr Duration kTimeInLineMax = std::chrono::seconds(60);

agent::SessionOptions session_options(const AgentOptions& options) {
  agent::SessionOptions session;
  if (options.take_work) session.connect_timeout = kTimeInLineMax;
  return session;
}

class Agents;

class Agent {
 public:
  Agent(Agents& all, const AgentOptions& options, std::string name);
  void settle();
  void on_leader_heard(const NodeName& leader, std::uint64_t term);

 private:
  void drain();
  void carry_out(agent::SessionEffect effect);
  void open(const agent::OpenStream& order, std::shared_ptr<void> permit);
  void on_frame(StreamId stream, const rpc::Frame& frame);
  [[nodiscard]] rpc::Register registration() const;
  void acknowledge(const rpc::Assignments& assignments);
  asio::awaitable<void> witness(rpc::WitnessRequest request);
  void sleep();
  void be_registered(bool registered);

  Agents& all_;
  std::string name_;
  std::string gossip_;
  std::shared_ptr<asio::ssl::context> tls_;
  agent::Session session_;
  std::map<StreamId, std::shared_ptr<FrameStream>> streams_;
  asio::steady_timer timer_;
  Instant sleeps_until_ = kNever;
  std::map<InstanceId, InstanceStatus> instances_;
  bool registered_ = false;  // the coordinator has answered the Register with assignments
};

class Agents {
 public:
  explicit Agents(const AgentOptions& options)
      : marker(options.marker),
        key(options.key),
        take_work(options.take_work),
        input_(io, ::dup(STDIN_FILENO)) {
    std::vector<NodeName> names;
    for (std::size_t i = 0; i < options.count; ++i) {
      names.push_back("bench-" + std::to_string(options.first + i));
      agents_.push_back(std::make_unique<Agent>(*this, options, names.back()));
    }
    for (std::size_t i = 0; i < names.size(); ++i) by_name_[names[i]] = agents_[i].get();
    members_.emplace(options.cluster, Address{options.gossip, 7946}, names,
                     [this](const NodeName& to, const NodeName& leader, std::uint64_t term) {
                       asio::post(io, [this, to, leader, term] {
                         const auto agent = by_name_.find(to);
                         if (agent != by_name_.end()) agent->second->on_leader_heard(leader, term);
                       });
                     });
    for (std::size_t i = 0; i < options.total; ++i) {
      const NodeName name = "bench-" + std::to_string(i);
      if (!by_name_.contains(name)) members_->add_other(name, {options.other_gossip, 7946});
    }
    std::vector<Address> seeds;
    for (const std::string& seed : options.seeds) seeds.push_back(*parse_address(seed));
    members_->start(seeds);
  }
  void run() {
    for (const auto& agent : agents_) agent->settle();
    input_.async_read_some(asio::buffer(ignored_),
                           [this](const asio::error_code&, std::size_t) { io.stop(); });
    io.run();
    // The kernel needs a while to close thousands of streams. No witness may get through meanwhile.
    members_.reset();
  }
  void count(int change) {
    registered_ += change;
    if (change < 0 || registered_ != static_cast<int>(agents_.size())) return;
    const nlohmann::json line = {{"registered", registered_},
                                 {"at", seconds(Clock::now().time_since_epoch())}};
    std::printf("%s\n", line.dump().c_str());
    std::fflush(stdout);
  }
  // One more knows of the last change of the marker, or of the key.
  void told() {
    told_.push_back(seconds(Clock::now().time_since_epoch()));
    if (told_.size() < agents_.size()) return;
    const nlohmann::json line = {{"told", told_[(told_.size() * 99 + 99) / 100 - 1]},
                                 {"last", told_.back()}};
    std::printf("%s\n", line.dump().c_str());
    std::fflush(stdout);
    told_.clear();
  }
  // `dial` gets a permit. The next in line goes when that is destroyed.
  using Permit = std::shared_ptr<void>;
  void when_in_turn(std::function<void(Permit)> dial) {
    if (!take_work) return dial(nullptr);
    line_.push_back(std::move(dial));
    serve_line();
  }
  void refused(const std::string& name, const std::string& why) {
    std::fprintf(stderr, "muster-load: %s is refused: %s\n", name.c_str(), why.c_str());
    io.stop();
  }

  const std::string marker;
  const std::string key;
  const bool take_work;
  asio::io_context io;
  agent::StreamIds ids;
  Rng rng{static_cast<std::uint64_t>(::getpid())};

 private:
  void serve_line() {
    while (handshakes_ < kHandshakesMax && !line_.empty()) {
      ++handshakes_;
      const auto dial = std::move(line_.front());
      line_.pop_front();
      dial(Permit(this, [this](void* /*unused*/) {
        --handshakes_;
        asio::post(io, [this] { serve_line(); });
      }));
    }
  }

  std::deque<std::function<void(Permit)>> line_;
  std::size_t handshakes_ = 0;
  std::vector<std::unique_ptr<Agent>> agents_;
  std::map<NodeName, Agent*> by_name_;
  std::optional<Members> members_;
  asio::posix::stream_descriptor input_;
  std::array<char, 1> ignored_{};
  int registered_ = 0;
  std::vector<double> told_;
};

Agent::Agent(Agents& all, const AgentOptions& options, std::string name)
    : all_(all),
      name_(std::move(name)),
      gossip_(options.gossip),
      tls_(tls_of(options, name_)),
      session_(session_options(options), masters_of(options), hello_of(options, name_), all.ids,
               all.rng, now()),
      timer_(all.io) {
  session_.set_wall({now(), agent::wall_now()});
}

void Agent::drain() {
  for (auto effects = session_.take_effects(); !effects.empty();
       effects = session_.take_effects()) {
    for (agent::SessionEffect& effect : effects) carry_out(std::move(effect));
  }
}

void Agent::settle() {
  drain();  // as in a real agent, the registration goes before the first heartbeat
  if (now() >= session_.deadline()) session_.tick(now());
  drain();
  if (session_.deadline() != sleeps_until_) sleep();
}

void Agent::sleep() {
  sleeps_until_ = session_.deadline();
  timer_.expires_at(Clock::time_point(sleeps_until_.time_since_epoch()));
  timer_.async_wait([this](const asio::error_code& error) {
    if (error) return;
    sleeps_until_ = kNever;
    settle();
  });
}

void Agent::carry_out(agent::SessionEffect effect) {
  if (const auto* order = get_if<agent::OpenStream>(&effect)) {
    return all_.when_in_turn([this, wanted = *order](Agents::Permit permit) {
      if (!all_.take_work || !session_.master_on(wanted.stream).empty())
        open(wanted, std::move(permit));
    });
  }
  if (const auto* order = get_if<agent::SendFrame>(&effect)) {
    const auto found = streams_.find(order->stream);
    if (found != streams_.end()) found->second->send(order->frame);
  } else if (const auto* close = get_if<agent::CloseStream>(&effect)) {
    const auto found = streams_.find(close->stream);
    if (found == streams_.end()) return;
    found->second->close();
    streams_.erase(found);
  } else if (std::holds_alternative<agent::SessionUp>(effect)) {
    session_.send(registration());
  } else if (std::holds_alternative<agent::SessionDown>(effect)) {
    be_registered(false);
  } else if (const auto* refused = std::get_if<agent::SessionRefused>(&effect)) {
    all_.refused(name_, refused->why);
  }
}

rpc::Register Agent::registration() const {
  rpc::Register hello;
  NodeInfo& info = hello.info;
  info.name = name_;
  info.boot = "bench";
  info.version = MUSTER_VERSION;
  info.gossip = {gossip_, 7946};
  if (!all_.marker.empty() || !all_.key.empty() || all_.take_work)
    info.state_version = kStateVersion;
  if (!all_.take_work) return hello;
  info.zone = std::string(1, "abc"[fnv1a64(name_) % 3]);
  info.labels = {{"role", "light"}};
  info.capacity = {32'000, std::uint64_t{128} << 30};
  for (const auto& [id, status] : instances_) hello.instances.push_back(status);
  return hello;
}

// Instances start and stop at once.
void Agent::acknowledge(const rpc::Assignments& assignments) {
  auto before = assignments.partial ? decltype(instances_)() : std::exchange(instances_, {});
  for (const rpc::RemovedAssignment& removed : assignments.removed)
    instances_.erase(removed.instance);
  rpc::StatusReport report;
  for (const rpc::Assignment& item : assignments.items) {
    const Phase phase = item.wanted == Wanted::Run ? Phase::Ready : Phase::Stopped;
    InstanceStatus& status =
        instances_.try_emplace(item.instance, before[item.instance]).first->second;
    if (status.phase == phase) continue;
    status.instance = item.instance;
    status.phase = phase;
    status.at = agent::wall_now();
    report.statuses.push_back(status);
  }
  if (!report.statuses.empty()) session_.send(std::move(report));
}

// It only connects, once to each address: thousands of light agents share one.
asio::awaitable<void> Agent::witness(rpc::WitnessRequest request) {
  asio::steady_timer probe_time(all_.io, kProbeTime);
  std::map<Address, bool> listens;
  rpc::WitnessReport report{request.id};
  for (const rpc::WitnessTarget& target : request.targets) {
    if (!listens.contains(target.gossip)) {
      asio::ip::tcp::socket socket(all_.io);
      asio::error_code error;
      co_await socket.async_connect(endpoint_of(target.gossip.text()),
                                    asio::redirect_error(asio::use_awaitable, error));
      listens[target.gossip] = !error;
    }
    (listens[target.gossip] ? report.reached : report.missed).push_back(target.node);
  }
  if (!report.missed.empty()) co_await probe_time.async_wait(asio::use_awaitable);
  session_.send(std::move(report));
  settle();
}

void Agent::open(const agent::OpenStream& order, std::shared_ptr<void> permit) {
  const StreamId stream = order.stream;
  FrameStream::Handlers handlers;
  handlers.on_reached = [this, stream] {
    session_.on_reached(stream, now());
    settle();
  };
  handlers.on_opened = [this, stream, held = std::move(permit)]() mutable {
    held.reset();
    session_.on_opened(stream, now());
    settle();
  };
  handlers.on_closed = [this, stream](const std::string& why) {
    streams_.erase(stream);
    session_.on_closed(stream, why, now());
    settle();
  };
  handlers.on_frame = [this, stream](const rpc::Frame& frame) { on_frame(stream, frame); };
  auto opened = std::make_shared<FrameStream>(all_.io, tls_, std::move(handlers));
  streams_[stream] = opened;
  opened->open(endpoint_of(order.to.text()));
}

void Agent::on_frame(StreamId stream, const rpc::Frame& frame) {
  const auto* assigned = get_if<rpc::Assignments>(&frame);
  if (assigned != nullptr && session_.owns(stream)) {
    be_registered(true);
    if (all_.take_work) acknowledge(*assigned);
  }
  if (const auto* request = get_if<rpc::WitnessRequest>(&frame))
    asio::co_spawn(all_.io, witness(*request), asio::detached);
  const auto* news = get_if<ServiceUpdate>(&frame);
  if (news != nullptr && news->changed.contains(all_.marker)) all_.told();
  const auto* supplies = get_if<ConfigUpdate>(&frame);
  if (supplies != nullptr && supplies->changed.contains(key_item_name(all_.key))) all_.told();
  session_.on_frame(stream, frame, now());
  settle();
}

void Agent::on_leader_heard(const NodeName& leader, std::uint64_t term) {
  session_.on_leader_heard(leader, term, now());
  settle();
}

void Agent::be_registered(bool registered) {
  if (registered == registered_) return;
  registered_ = registered;
  all_.count(registered ? 1 : -1);
}

}  // namespace

int run_agents(const AgentOptions& options) {
  Agents agents(options);
  agents.run();
  std::fflush(stdout);
  std::quick_exit(0);  // open streams hold what they call back
}

}  // namespace muster::load
