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
#include "workloads/addresses/posix_addresses.h"
#include "workloads/addresses/posix_connections.h"
#include "workloads/addresses/posix_duplicate_detection.h"

namespace muster::agent {

class AsioAddresses::Impl {
 public:
  Impl(asio::io_context& io, Happened happened) : io_(io), happened_(std::move(happened)) {
    const asio::steady_timer first(thread_);  // takes the descriptors of all, while there are some
  }
  ~Impl() {
    // The last renewal may be the one that has to last through a restart.
    asio::post(thread_, std::packaged_task<void()>([] {})).wait();
    thread_.stop();
    thread_.join();
  }
  [[nodiscard]] asio::thread_pool& thread() { return thread_; }

  // On that thread, as all below.
  void hold(const HoldAddress& order);
  void drop(const DropAddress& order);
  void end_connections(const EndConnections& order);

 private:
  using State = AddressChanged::State;
  using Ms = std::chrono::milliseconds;
  using Present = std::vector<workloads::PresentAddress>;

  static constexpr Ms kProbeEvery{50};
  // A former holder's kernel has let go by then: who still answers is no holder, or means to stay.
  static constexpr Ms kAnswerDelays{2000};
  static constexpr Ms kProbeQuicklyFor{5000};
  static constexpr Ms kResetsWithin{200};  // the control thread waits for them
  static constexpr Ms kLookEvery{1000};
  static constexpr Ms kLinkLookEvery{100};  // while it is down
  static constexpr Ms kImpossibleFor{2000};
  // After each announcement, until the next: a switch may not forward yet what a new port says.
  static constexpr std::array kAnnounceAfter{Ms{100}, Ms{400}, Ms{1000}, Ms{3500}};

  struct Claim {
    Claim(asio::thread_pool& on, HoldAddress first) : order(std::move(first)), timer(on) {}
    HoldAddress order;
    IpPrefix prefix;
    asio::steady_timer timer;
    bool idle = true;    // the timer is not set
    bool owns = false;   // no other claim here may touch the address
    bool there = false;  // on its interface, at the last look
    workloads::Interface interface;
    // Before it is added, and afterwards for as long as another host answers for it.
    std::optional<workloads::DuplicateDetection> check;
    Instant probe_at{};  // likewise afterwards
    std::size_t announced = 0;
    Instant announce_at{};
    std::optional<std::pair<State, std::string>> told;
  };
  using Held = std::shared_ptr<Claim>;

  void look(const Held& claim);
  // These four say when to look again.
  Result<Duration> advance(const Held& claim);
  Result<Duration> check(const Held& claim, const Present& present);
  Result<Duration> admit(const Held& claim, const Present& present);
  Result<Duration> keep(const Held& claim, const Present& present);
  Result<Present> survey(Claim& claim);
  void end_check(Claim& claim);
  void tell(const Held& claim, State state, const std::string& why);
  [[nodiscard]] bool owned(const IpAddress& ip) const;

  asio::io_context& io_;
  Happened happened_;
  asio::thread_pool thread_{1};
  std::map<std::pair<InstanceId, FloatingAddress>, Held> claims_;
  workloads::NeighbourVoice voice_;
  asio::thread_pool closing_{1};  // of checks and connections, which blocks
};

void AsioAddresses::Impl::hold(const HoldAddress& order) {
  // A lifetime is as short as a lease. Where this is forbidden, the control thread has said so.
  if (claims_.empty()) std::ignore = take_precedence();
  Held& claim = claims_[{order.instance, order.address}];
  if (!claim) claim = std::make_shared<Claim>(thread_, order);
  claim->order = order;
  const std::optional<IpPrefix> prefix = parse_prefix(order.address.ip);
  if (!prefix) return tell(claim, State::Impossible, "floatingAddress.ip is no address");
  claim->prefix = *prefix;
  if (claim->there || claim->idle) look(claim);
}

void AsioAddresses::Impl::drop(const DropAddress& order) {
  if (const auto gone = claims_.extract({order.instance, order.address})) end_check(*gone.mapped());
  const std::optional<IpPrefix> prefix = parse_prefix(order.address.ip);
  if (!prefix || owned(prefix->ip)) return;
  // Also without a claim: an earlier agent may have added it.
  const auto reset = [&] {
    const auto uses_it = [&](const workloads::TcpConnection& one) {
      return one.local_ip == prefix->ip || one.remote_ip == prefix->ip;
    };
    if (const auto ended = workloads::end_tcp_connections(uses_it, kResetsWithin); !ended)
      say(Level::Warning, "clients of " + prefix->ip.text() + " may hang: " + ended.error().text);
  };
  if (const Status removed =
          workloads::remove_address(order.address, order.resets ? reset : std::function<void()>());
      !removed) {
    say(Level::Warning, removed.error().text + "; it stays until its lifetime ends");
  }
}

void AsioAddresses::Impl::end_connections(const EndConnections& order) {
  asio::post(closing_, [order, told_at = control_now()] {
    // The new holder has probed for the address, so the former one has been silent for that long.
    const Duration probing = workloads::DuplicateDetection::kProbes * kProbeEvery - Ms{10};
    const auto is_dead = [&](const workloads::TcpConnection& one) {
      return one.remote_ip == order.ip && !one.is_connecting &&
             one.silent_for - probing - (control_now() - told_at) >= order.moved_ago;
    };
    if (const auto ended = workloads::end_tcp_connections(is_dead, std::chrono::seconds(10));
        !ended)
      say(Level::Warning,
          order.ip.text() + " has moved, and its clients here may hang: " + ended.error().text);
  });
}

bool AsioAddresses::Impl::owned(const IpAddress& ip) const {
  return std::any_of(claims_.begin(), claims_.end(), [&](const auto& one) {
    return one.second->owns && one.second->prefix.ip == ip;
  });
}

void AsioAddresses::Impl::look(const Held& claim) {
  claim->idle = control_now() >= claim->order.until;
  if (claim->idle) return end_check(*claim);
  const Result<Duration> pause = advance(claim);
  Duration next = pause.value_or(kImpossibleFor);
  if (!pause) {
    end_check(*claim);
    // What has worked until now, and is not forbidden, may well work again.
    const bool passing = claim->there && pause.error().code == Code::Internal;
    claim->there = passing;
    if (passing) next = kLinkLookEvery;
    tell(claim, passing ? State::Waiting : State::Impossible, pause.error().text);
  }
  claim->timer.expires_after(next);
  // Who has a claim is still there.
  claim->timer.async_wait([this, weak = std::weak_ptr(claim)](const std::error_code& cancelled) {
    if (const Held still = weak.lock(); still && !cancelled) look(still);
  });
}

Result<Duration> AsioAddresses::Impl::advance(const Held& claim) {
  const IpAddress& ip = claim->prefix.ip;
  if (!claim->owns && owned(ip)) {
    tell(claim, State::Waiting, "another instance on this node has " + ip.text());
    return kProbeEvery;
  }
  claim->owns = true;
  const Result<Present> present = survey(*claim);
  if (!present) return tl::unexpected(present.error());
  const bool was_there = claim->there;
  claim->there = std::any_of(present->begin(), present->end(),
                             [&](const auto& one) { return one.prefix.ip == ip; });
  if (was_there && !claim->there) {
    say(Level::Warning, ip.text() + " has gone from " + claim->interface.name + ": it is put back");
    end_check(*claim);
  }
  if (!claim->there || !claim->interface.up) claim->announced = 0;
  if (!claim->interface.up) {
    end_check(*claim);
    tell(claim, State::Waiting, "the link of " + claim->interface.name + " is down");
    if (!claim->there) return kLinkLookEvery;
  }
  if (!claim->there && claim->interface.neighbours) return check(claim, *present);
  return admit(claim, *present);
}

// What its interface has.
Result<AsioAddresses::Impl::Present> AsioAddresses::Impl::survey(Claim& claim) {
  const Result<workloads::Interface> found =
      workloads::find_interface(claim.order.address.interface);
  if (!found) return tl::unexpected(found.error());
  if (found->index != claim.interface.index || found->mac != claim.interface.mac) {
    end_check(claim);
    claim.announced = 0;
  }
  claim.interface = *found;
  const IpAddress& ip = claim.prefix.ip;
  const bool is_first_look = found->up && !claim.there && !claim.check;
  Result<Present> present = workloads::read_addresses(ip.six, is_first_look ? 0 : found->index);
  if (!present) return present;
  for (const workloads::PresentAddress& one : *present) {
    if (one.prefix.ip != ip || one.floats) continue;
    return fail(Code::Conflict, ip.text() + " is one of this node's own addresses");
  }
  std::erase_if(*present, [&](const auto& one) { return one.interface != found->index; });
  return present;
}

Result<Duration> AsioAddresses::Impl::check(const Held& claim, const Present& present) {
  using Check = HoldAddress::Check;
  if (!claim->check) {
    auto begun = workloads::DuplicateDetection::begin(claim->interface, claim->prefix.ip);
    if (!begun) return tl::unexpected(begun.error());
    claim->check = std::move(*begun);
  }
  workloads::DuplicateDetection& check = *claim->check;
  const Instant now = control_now();
  const HoldAddress& order = claim->order;
  check.step(voice_, now);
  if (check.is_free()) {
    end_check(*claim);
    return admit(claim, present);
  }
  if (check.rival().empty()) return kProbeEvery;
  const bool tries_port = order.check == Check::Only && order.port != 0;
  if (tries_port) check.try_port(order.port, now);
  const Duration contested = now - check.contested_since();
  const bool only_delays = tries_port || order.check == Check::Delays;
  if (only_delays && contested >= kAnswerDelays && check.is_answered())
    return admit(claim, present);
  tell(claim, State::Waiting, check.rival());
  return contested >= kProbeQuicklyFor && check.is_answered() ? kLookEvery : kProbeEvery;
}

Result<Duration> AsioAddresses::Impl::admit(const Held& claim, const Present& present) {
  if (claim->order.check != HoldAddress::Check::Only) return keep(claim, present);
  tell(claim, State::Free, "onAcquire runs");
  return kLookEvery;
}

Result<Duration> AsioAddresses::Impl::keep(const Held& claim, const Present& present) {
  const Instant now = control_now();
  if (claim->check && now >= claim->probe_at) {
    claim->probe_at = now + kLookEvery;
    claim->check->step(voice_, now);
    if (claim->check->is_free()) end_check(*claim);
  }
  if (now >= claim->order.until) return Duration::zero();
  const auto lifetime = std::chrono::ceil<std::chrono::seconds>(claim->order.until - now);
  const Status put = workloads::put_address(claim->interface, claim->prefix, lifetime, present);
  if (!put) return tl::unexpected(put.error());
  claim->there = true;
  if (!claim->interface.up) return kLinkLookEvery;
  const auto owed = [&] {
    return claim->interface.neighbours && claim->announced <= kAnnounceAfter.size();
  };
  if (owed() && (claim->announced == 0 || now >= claim->announce_at)) {
    // Whose packets do not get out is asked for the address sooner or later.
    const Status said = voice_.announce(claim->interface, claim->prefix.ip);
    if (!said && claim->announced == 0) say(Level::Warning, said.error().text);
    if (claim->announced < kAnnounceAfter.size()) {
      claim->announce_at = now + kAnnounceAfter[claim->announced];
    }
    ++claim->announced;
  }
  tell(claim, State::Held, claim->check ? claim->check->rival() : "");
  return owed() ? std::min<Duration>(claim->announce_at - now, kLookEvery) : kLookEvery;
}

void AsioAddresses::Impl::end_check(Claim& claim) {
  if (!claim.check) return;
  asio::post(closing_,
             [check = std::exchange(claim.check, std::nullopt)]() mutable { check.reset(); });
}

void AsioAddresses::Impl::tell(const Held& claim, State state, const std::string& why) {
  if (claim->told == std::pair(state, why)) return;
  if (state == State::Held && !why.empty())
    say(Level::Warning, why + ": this node has added it all the same");
  if (state != State::Held && claim->told && claim->told->first == State::Held) {
    say(Level::Warning,
        "no client can reach " + claim->prefix.ip.text() + " here any more: " + why);
  }
  claim->told.emplace(state, why);
  asio::post(io_,
             [this, weak = std::weak_ptr(claim),
              event = AddressChanged{claim->order.instance, state, why, claim->order.address.ip}] {
               if (!weak.expired()) happened_(event);
             });
}

AsioAddresses::AsioAddresses(asio::io_context& io, Happened happened)
    : impl_(std::make_shared<Impl>(io, std::move(happened))) {}
// What is held stays: for the next agent, or until its lifetime ends.
AsioAddresses::~AsioAddresses() = default;

void AsioAddresses::hold(const HoldAddress& order) {
  asio::post(impl_->thread(), [impl = impl_.get(), order] { impl->hold(order); });
}

void AsioAddresses::end_connections(const EndConnections& order) {
  asio::post(impl_->thread(), [impl = impl_.get(), order] { impl->end_connections(order); });
}

void AsioAddresses::drop(const DropAddress& order) {
  asio::post(impl_->thread(), std::packaged_task<void()>([&] { impl_->drop(order); })).get();
}

}  // namespace muster::agent
