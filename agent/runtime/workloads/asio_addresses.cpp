#include "agent/runtime/workloads/asio_addresses.h"

#include <algorithm>
#include <array>
#include <future>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/packaged_task.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <asio/thread_pool.hpp>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/posix_urgency.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "base/io/asio_worker.h"
#include "workloads/addresses/posix_addresses.h"
#include "workloads/addresses/posix_connections.h"
#include "workloads/addresses/posix_duplicate_detection.h"

namespace muster::agent {

class AsioAddresses::Impl {
 public:
  Impl(asio::io_context& io, Happened happened) : io_(io), happened_(std::move(happened)) {
    // makes Asio open its descriptors now, while some are free
    const asio::steady_timer first(thread_);
  }
  ~Impl() {
    // Finish the queued work: the last renewal may have to last through a restart of the agent.
    asio::post(thread_, std::packaged_task<void()>([] {})).wait();
    thread_.stop();
    thread_.join();
  }
  [[nodiscard]] asio::thread_pool& thread() { return thread_; }

  // These and all functions below run on thread().
  void hold(const HoldAddress& order);
  void drop(const DropAddress& order);
  void end_connections(const EndConnections& order,
                       const workloads::ContainerProcesses& containers);

 private:
  using State = AddressChanged::State;
  using Ms = std::chrono::milliseconds;
  using Present = std::vector<workloads::PresentAddress>;

  static constexpr Ms kProbeEvery{50};
  // After this time, a former holder's kernel has dropped the address. A host that still answers is
  // not a former holder, or will keep the address anyway.
  static constexpr Ms kRivalWaitMax{2000};
  static constexpr Ms kProbeQuicklyFor{5000};
  static constexpr Ms kResetTimeout{200};  // the control thread waits for the TCP resets
  static constexpr Ms kPollInterval{1000};
  static constexpr Ms kLinkPollInterval{100};  // while the link is down
  static constexpr Ms kRetryDelay{2000};
  // The delays between announcements. A switch may not yet forward packets from a new port.
  static constexpr std::array kAnnounceAfter{Ms{100}, Ms{400}, Ms{1000}, Ms{3500}};

  struct Claim {
    Claim(asio::thread_pool& on, HoldAddress first) : order(std::move(first)), timer(on) {}
    HoldAddress order;
    IpPrefix prefix;
    asio::steady_timer timer;
    bool idle = true;         // the timer is not set
    bool owns = false;        // no other claim on this node may touch the address
    bool is_present = false;  // on its interface, at the last poll
    workloads::Interface interface;
    // Runs before the address is added, and afterwards for as long as another host answers for it.
    std::optional<workloads::DuplicateDetection> detection;
    Instant probe_at{};  // the next probe of `detection` after the address is added
    std::size_t announced = 0;
    Instant announce_at{};
    std::optional<std::pair<State, std::string>> reported;
    bool is_served = false;  // as reported
  };
  using Held = std::shared_ptr<Claim>;

  void poll(const Held& claim);
  // These four return the delay until the next poll.
  Result<Duration> advance(const Held& claim);
  Result<Duration> detect_duplicate(const Held& claim, const Present& present);
  Result<Duration> admit(const Held& claim, const Present& present);
  Result<Duration> renew(const Held& claim, const Present& present);
  Result<Present> read_interface(Claim& claim);
  void end_detection(Claim& claim);
  void report(const Held& claim, State state, const std::string& why, bool is_served = false);
  [[nodiscard]] bool owned(const IpAddress& ip) const;

  asio::io_context& io_;
  Happened happened_;
  asio::thread_pool thread_{1};
  std::map<std::pair<InstanceId, FloatingAddress>, Held> claims_;
  workloads::NeighbourSender announcer_;
  AsioWorker closing_{io_};  // closes probe sockets and connections, which blocks
};

void AsioAddresses::Impl::hold(const HoldAddress& order) {
  // An address's lifetime is as short as a lease, so this thread needs a high priority. If that is
  // not permitted, the control thread has already logged it.
  if (claims_.empty()) std::ignore = take_precedence();
  Held& claim = claims_[{order.instance, order.address}];
  if (!claim) claim = std::make_shared<Claim>(thread_, order);
  claim->order = order;
  const std::optional<IpPrefix> prefix = parse_prefix(order.address.ip);
  if (!prefix) return report(claim, State::Impossible, "floatingAddress.ip is no address");
  claim->prefix = *prefix;
  if (claim->is_present || claim->idle) poll(claim);
}

void AsioAddresses::Impl::drop(const DropAddress& order) {
  if (const auto gone = claims_.extract({order.instance, order.address}))
    end_detection(*gone.mapped());
  const std::optional<IpPrefix> prefix = parse_prefix(order.address.ip);
  if (!prefix || owned(prefix->ip)) return;
  // Remove the address even without a claim: an earlier agent may have added it.
  const auto reset = [&] {
    const auto uses_it = [&](const workloads::TcpConnection& one) {
      return one.local_ip == prefix->ip || one.remote_ip == prefix->ip;
    };
    if (const auto ended = workloads::end_tcp_connections(uses_it, kResetTimeout); !ended)
      say(Level::Warning, "clients of " + prefix->ip.text() + " may hang: " + ended.error().text);
  };
  if (const Status removed =
          workloads::remove_address(order.address, order.resets ? reset : std::function<void()>());
      !removed) {
    say(Level::Warning, removed.error().text + "; it stays until its lifetime ends");
  }
}

void AsioAddresses::Impl::end_connections(const EndConnections& order,
                                          const workloads::ContainerProcesses& containers) {
  // The new holder probed for the address before it took it, so the old holder had already been
  // silent for the duration of those probes.
  const Duration probing = workloads::DuplicateDetection::kProbes * kProbeEvery - Ms{10};
  const workloads::DeadConnections dead{
      order.ip, std::chrono::steady_clock::now() - order.moved_ago - probing};
  closing_.run([dead, containers] {
    if (const Status ended = workloads::end_dead_connections(dead, containers); !ended)
      say(Level::Warning,
          dead.ip.text() + " has moved, and its clients here may hang: " + ended.error().text);
  });
}

bool AsioAddresses::Impl::owned(const IpAddress& ip) const {
  return std::any_of(claims_.begin(), claims_.end(), [&](const auto& one) {
    return one.second->owns && one.second->prefix.ip == ip;
  });
}

void AsioAddresses::Impl::poll(const Held& claim) {
  claim->idle = control_now() >= claim->order.until;
  if (claim->idle) return end_detection(*claim);
  const Result<Duration> pause = advance(claim);
  Duration next = pause.value_or(kRetryDelay);
  if (!pause) {
    end_detection(*claim);
    // An internal error is probably transient if the address has worked until now.
    const bool is_transient = claim->is_present && pause.error().code == Code::Internal;
    claim->is_present = is_transient;
    if (is_transient) next = kLinkPollInterval;
    report(claim, is_transient ? State::Waiting : State::Impossible, pause.error().text);
  }
  claim->timer.expires_after(next);
  // If the claim still exists, so does this object.
  claim->timer.async_wait([this, weak = std::weak_ptr(claim)](const std::error_code& cancelled) {
    if (const Held still = weak.lock(); still && !cancelled) poll(still);
  });
}

Result<Duration> AsioAddresses::Impl::advance(const Held& claim) {
  const IpAddress& ip = claim->prefix.ip;
  if (!claim->owns && owned(ip)) {
    report(claim, State::Waiting, "another instance on this node has " + ip.text());
    return kProbeEvery;
  }
  claim->owns = true;
  const Result<Present> present = read_interface(*claim);
  if (!present) return tl::unexpected(present.error());
  const bool was_present = claim->is_present;
  claim->is_present = std::any_of(present->begin(), present->end(),
                                  [&](const auto& one) { return one.prefix.ip == ip; });
  if (was_present && !claim->is_present) {
    say(Level::Warning, ip.text() + " has gone from " + claim->interface.name + ": it is put back");
    end_detection(*claim);
  }
  if (!claim->is_present || !claim->interface.up) claim->announced = 0;
  if (!claim->interface.up) {
    end_detection(*claim);
    report(claim, State::Waiting, "the link of " + claim->interface.name + " is down");
    if (!claim->is_present) return kLinkPollInterval;
  }
  if (!claim->is_present && claim->interface.neighbours) return detect_duplicate(claim, *present);
  return admit(claim, *present);
}

// Refreshes the claim's interface, and returns the addresses on it.
Result<AsioAddresses::Impl::Present> AsioAddresses::Impl::read_interface(Claim& claim) {
  const Result<workloads::Interface> found =
      workloads::find_interface(claim.order.address.interface);
  if (!found) return tl::unexpected(found.error());
  if (found->index != claim.interface.index || found->mac != claim.interface.mac) {
    end_detection(claim);
    claim.announced = 0;
  }
  claim.interface = *found;
  const IpAddress& ip = claim.prefix.ip;
  const bool is_first_poll = found->up && !claim.is_present && !claim.detection;
  Result<Present> present = workloads::read_addresses(ip.six, is_first_poll ? 0 : found->index);
  if (!present) return present;
  for (const workloads::PresentAddress& one : *present) {
    if (one.prefix.ip != ip || one.floats) continue;
    return fail(Code::Conflict, ip.text() + " is one of this node's own addresses");
  }
  std::erase_if(*present, [&](const auto& one) { return one.interface != found->index; });
  return present;
}

Result<Duration> AsioAddresses::Impl::detect_duplicate(const Held& claim, const Present& present) {
  using Detection = HoldAddress::Detection;
  if (!claim->detection) {
    auto begun = workloads::DuplicateDetection::begin(claim->interface, claim->prefix.ip);
    if (!begun) return tl::unexpected(begun.error());
    claim->detection = std::move(*begun);
  }
  workloads::DuplicateDetection& detection = *claim->detection;
  const Instant now = control_now();
  const HoldAddress& order = claim->order;
  detection.step(announcer_, now);
  if (detection.is_free()) {
    end_detection(*claim);
    return admit(claim, present);
  }
  if (detection.rival().empty()) return kProbeEvery;
  const bool tries_port = order.detection != Detection::Decides && order.port != 0;
  if (tries_port) detection.try_port(order.port, order.must_serve, now);
  const bool only_delays = tries_port || order.detection == Detection::Delays;
  if (only_delays && now - detection.silent_since() >= kRivalWaitMax && detection.is_answered()) {
    detection.leave_port();  // a pending connection would reach this node's own instance
    return admit(claim, present);
  }
  const Duration contested = now - detection.contested_since();
  report(claim, State::Waiting, detection.rival(), order.must_serve && contested > kRivalWaitMax);
  return contested >= kProbeQuicklyFor && detection.is_answered() ? kPollInterval : kProbeEvery;
}

Result<Duration> AsioAddresses::Impl::admit(const Held& claim, const Present& present) {
  if (claim->order.detection != HoldAddress::Detection::Only) return renew(claim, present);
  report(claim, State::Free, "onAcquire runs");
  return kPollInterval;
}

Result<Duration> AsioAddresses::Impl::renew(const Held& claim, const Present& present) {
  const Instant now = control_now();
  if (claim->detection && now >= claim->probe_at) {
    claim->probe_at = now + kPollInterval;
    claim->detection->step(announcer_, now);
    if (claim->detection->is_free()) end_detection(*claim);
  }
  if (now >= claim->order.until) return Duration::zero();
  const auto lifetime = std::chrono::ceil<std::chrono::seconds>(claim->order.until - now);
  const Status put = workloads::put_address(claim->interface, claim->prefix, lifetime, present);
  if (!put) return tl::unexpected(put.error());
  claim->is_present = true;
  if (!claim->interface.up) return kLinkPollInterval;
  const auto must_announce = [&] {
    return claim->interface.neighbours && claim->announced <= kAnnounceAfter.size();
  };
  if (must_announce() && (claim->announced == 0 || now >= claim->announce_at)) {
    // A failed announcement is not fatal: the neighbours will ask for the address sooner or later.
    const Status sent = announcer_.announce(claim->interface, claim->prefix.ip);
    if (!sent && claim->announced == 0) say(Level::Warning, sent.error().text);
    if (claim->announced < kAnnounceAfter.size()) {
      claim->announce_at = now + kAnnounceAfter[claim->announced];
    }
    ++claim->announced;
  }
  report(claim, State::Held, claim->detection ? claim->detection->rival() : "");
  return must_announce() ? std::min<Duration>(claim->announce_at - now, kPollInterval)
                         : kPollInterval;
}

void AsioAddresses::Impl::end_detection(Claim& claim) {
  if (!claim.detection) return;
  closing_.run(
      [detection = std::exchange(claim.detection, std::nullopt)]() mutable { detection.reset(); });
}

void AsioAddresses::Impl::report(const Held& claim, State state, const std::string& why,
                                 bool is_served) {
  const bool was_served = std::exchange(claim->is_served, is_served);
  if (claim->reported == std::pair(state, why) && was_served == is_served) return;
  if (state == State::Held && !why.empty())
    say(Level::Warning, why + ": this node has added it anyway");
  if (state != State::Held && claim->reported && claim->reported->first == State::Held) {
    say(Level::Warning,
        "no client can reach " + claim->prefix.ip.text() + " here any more: " + why);
  }
  claim->reported.emplace(state, why);
  asio::post(io_, [this, weak = std::weak_ptr(claim),
                   event = AddressChanged{claim->order.instance, state, why,
                                          claim->order.address.ip, is_served}] {
    if (!weak.expired()) happened_(event);
  });
}

AsioAddresses::AsioAddresses(asio::io_context& io, Happened happened)
    : impl_(std::make_shared<Impl>(io, std::move(happened))) {}
// Held addresses stay, until the next agent takes them over or their lifetime ends.
AsioAddresses::~AsioAddresses() = default;

void AsioAddresses::hold(const HoldAddress& order) {
  asio::post(impl_->thread(), [impl = impl_.get(), order] { impl->hold(order); });
}

void AsioAddresses::end_connections(const EndConnections& order,
                                    workloads::ContainerProcesses containers) {
  asio::post(impl_->thread(), [impl = impl_.get(), order, all = std::move(containers)] {
    impl->end_connections(order, all);
  });
}

void AsioAddresses::drop(const DropAddress& order) {
  asio::post(impl_->thread(), std::packaged_task<void()>([&] { impl_->drop(order); })).get();
}

}  // namespace muster::agent
