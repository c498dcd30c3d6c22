#include "workloads/fencing/posix_lease_keeper.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <ctime>
#include <map>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/timerfd.h>

#include "base/io/posix_passing.h"
#include "workloads/fencing/posix_overdue.h"
#include "workloads/fencing/posix_paused.h"
#include "workloads/fencing/posix_watchdog.h"
#include "workloads/systemd/sd_lease_unit.h"

namespace muster::workloads {
namespace {

// Between two looks at the table, and feedings; without a watchdog of any kind, the second.
constexpr Duration kKeeperTick = std::chrono::milliseconds(250);
constexpr Duration kKeeperIdleTick = std::chrono::seconds(5);
// Between two looks at what was killed, until it is overdue for so long that it hangs.
constexpr Duration kChaseTick = std::chrono::milliseconds(10);
constexpr Duration kChaseFor = std::chrono::seconds(1);
// To systemd. The longest bounds how late a guard is seen to of which this keeper never heard.
constexpr Duration kPromiseMin = std::chrono::milliseconds(100);
constexpr Duration kPromiseMax = std::chrono::seconds(1);
constexpr Duration kRestartTakes = std::chrono::milliseconds(600);  // RestartSec=, and its slack
constexpr int kKeeperNice = -10;

enum class KeeperRole { Own, Unit, After };

Instant keepers_now() {
  timespec now{};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return Instant(std::chrono::seconds(now.tv_sec) + Duration(now.tv_nsec));
}

class LeaseKeeper {
 public:
  LeaseKeeper(KeeperRole role, GuardTable table, Descriptor listener)
      : role_(role), table_(std::move(table)), listener_(std::move(listener)) {}

  void greet(Descriptor agent) {
    (void)send_with(agent.get(), std::as_bytes(std::span(&watchdog_news_, 1)), table_.descriptor());
    agents_.push_back(std::move(agent));
  }

  int run() {
    if (!timer_.good()) return 1;
    for (;;) {
      hear();  // first: an agent writes before it calls or goes
      GuardTable::Contents all = table_.read();
      const Instant next = see_to(all);
      if (all.whole && over(all)) break;
      sleep_until(next);
    }
    if (device_.armed()) disarm();  // the next keeper may be one that cannot open it
    return 0;
  }

 private:
  void hear() {
    for (;;) {
      Descriptor caller(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
      if (!caller.good() && (errno == EINVAL || errno == ENOTSOCK)) listener_.reset();
      if (!caller.good()) break;
      ucred peer{};
      socklen_t size = sizeof peer;
      const bool known = ::getsockopt(caller.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0;
      if (known && peer.uid == ::geteuid()) greet(std::move(caller));
    }
    std::erase_if(agents_, [](const Descriptor& agent) {
      char call = 0;
      ssize_t got = 1;
      while (got > 0) got = ::recv(agent.get(), &call, 1, MSG_DONTWAIT);
      return got == 0 || errno != EAGAIN;
    });
  }

  // Leaves in `all` what is still to be seen to. Returns when.
  Instant see_to(GuardTable::Contents& all) {
    std::erase_if(all.entries, [](const auto& one) { return one.second.ended; });
    const Instant now = keepers_now();
    const bool fed = role_ == KeeperRole::Unit || !all.watchdog.empty();
    Instant next = now + (!all.whole ? kChaseTick : fed ? kKeeperTick : kKeeperIdleTick);
    Duration promise = kPromiseMax;
    OverdueCopies::Due due;
    for (const auto& [slot, entry] : all.entries) {
      Instant until = entry.copy.until;
      if (is_in_pause(entry.copy, now)) {
        until = keep_paused(entry) ? entry.copy.kill_at() : now;
        next = std::min(next, now + (entry.copy.driver == "systemd" ? kChaseTick : kKeeperTick));
      }
      if (until > now) {
        next = std::min(next, until);
        promise = std::min(promise, until - now - kSystemdTimerSlack);
        continue;
      }
      due.emplace(slot, entry);
      next = std::min(next, now + (until > now - kChaseFor ? kChaseTick : kKeeperTick));
    }
    paused_.sweep();
    if (role_ == KeeperRole::Unit) {
      promise = std::max(promise, kPromiseMin);
      promise_systemd(promise);
      next = std::min(next, now + promise / 4);
    }
    const OverdueCopies::Outcome outcome = overdue_.end(due, now);
    for (const GuardTable::Slot slot : outcome.ended) {
      table_.note_ended(slot, due.at(slot).sum);
      all.entries.erase(slot);
      tell(news_of(KeeperNews::Kind::Ended, "the lease keeper has ended " +
                                                guarded_text(due.at(slot).copy) +
                                                ": its lease was not renewed"));
    }
    if (all.whole) see_to_watchdog(all, outcome.survivors);
    return next;
  }

  static bool is_in_pause(const GuardedCopy& copy, Instant now) {
    return !copy.driver.empty() && (copy.paused || copy.until <= now) && now < copy.kill_at();
  }

  // False: it has to be ended.
  bool keep_paused(const GuardTable::Entry& entry) {
    const PausedInstances::Outcome outcome = paused_.hold(entry);
    if (outcome == PausedInstances::Outcome::Frozen) {
      tell(news_of(KeeperNews::Kind::Paused, "the lease keeper has paused " +
                                                 guarded_text(entry.copy) +
                                                 ": its lease was not renewed"));
    }
    return outcome != PausedInstances::Outcome::Failed;
  }

  void see_to_watchdog(const GuardTable::Contents& all, bool survivors) {
    const bool wanted = !all.entries.empty() && !all.watchdog.empty();
    // A keeper that was killed has left it armed: only who has it open can disarm it.
    if (!device_.armed() && !all.watchdog.empty() && (wanted || all.armed)) {
      table_.note_armed(true);
      const Status armed = device_.arm(all.watchdog);
      if (!armed) table_.note_armed(all.armed);
      const KeeperNews news = news_of(KeeperNews::Kind::Watchdog, armed ? "" : armed.error().text);
      const bool same = std::exchange(watchdog_news_, news).text == news.text;
      if (!std::exchange(watchdog_tried_, true) || !same) tell(news);
    }
    if (!device_.armed() || survivors) return;
    if (wanted && device_.path() == all.watchdog) return device_.feed();
    disarm();
  }

  void disarm() {
    device_.disarm();
    table_.note_armed(false);
  }

  [[nodiscard]] bool over(const GuardTable::Contents& all) {
    if (role_ != KeeperRole::After) return all.entries.empty() && agents_.empty();
    bool renewed = true;
    for (const auto& [slot, entry] : all.entries) {
      const Instant first = first_until_.try_emplace(slot, entry.copy.until).first->second;
      renewed = renewed && entry.copy.until > std::max(first, keepers_now() + kRestartTakes);
    }
    return renewed;
  }

  static KeeperNews news_of(KeeperNews::Kind kind, const std::string& text) {
    KeeperNews news{kind, {}};
    text.copy(news.text.data(), news.text.size() - 1);
    return news;
  }

  // To whoever takes it at once.
  void tell(const KeeperNews& news) const {
    for (const Descriptor& agent : agents_) {
      (void)send_with(agent.get(), std::as_bytes(std::span(&news, 1)), -1);
    }
    pollfd journal{STDERR_FILENO, POLLOUT, 0};
    if (news.text.front() == '\0' || ::poll(&journal, 1, 0) != 1) return;
    std::fprintf(stderr, "%s\n", news.text.data());
  }

  // On the clock of leases, which goes on while the machine is suspended.
  void sleep_until(Instant next) const {
    if (role_ == KeeperRole::After) next = std::min(next, keepers_now() + kPromiseMin / 4);
    const auto whole = std::chrono::floor<std::chrono::seconds>(next.time_since_epoch());
    itimerspec when{};
    when.it_value = {whole.count(), (next.time_since_epoch() - whole).count()};
    ::timerfd_settime(timer_.get(), TFD_TIMER_ABSTIME, &when, nullptr);
    const auto [bus, events] = overdue_.awaited();
    std::vector<pollfd> awaited{
        {timer_.get(), POLLIN, 0}, {listener_.get(), POLLIN, 0}, {bus, events, 0}};
    for (const Descriptor& agent : agents_) awaited.push_back({agent.get(), POLLIN, 0});
    ::poll(awaited.data(), awaited.size(), -1);
  }

  const KeeperRole role_;
  const GuardTable table_;
  Descriptor listener_;
  const Descriptor timer_{::timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC)};
  std::vector<Descriptor> agents_;
  PausedInstances paused_;
  OverdueCopies overdue_;
  WatchdogDevice device_;
  KeeperNews watchdog_news_;
  bool watchdog_tried_ = false;
  std::map<GuardTable::Slot, Instant> first_until_;  // as KeeperRole::After found them
};

// It is needed when the machine has too little of everything. Only root is given all of this.
void take_keepers_precedence() {
  ::prctl(PR_SET_NAME, "muster-lease", 0, 0, 0);
  const Descriptor score(::open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC));
  if (score.good()) (void)write_all(score.get(), "-1000");
  ::setpriority(PRIO_PROCESS, 0, kKeeperNice);
  ::mlockall(MCL_CURRENT | MCL_ONFAULT);
  for (const int number : {SIGHUP, SIGPIPE, SIGXFSZ}) ::signal(number, SIG_IGN);
}

int keep_for_agent() {
  const auto take = [](int number) { return Descriptor(::fcntl(number, F_DUPFD_CLOEXEC, 3)); };
  Descriptor agent = take(STDIN_FILENO);
  LeaseKeeper keeper(KeeperRole::Own, GuardTable(take(STDERR_FILENO)), take(STDOUT_FILENO));
  const Descriptor nowhere(::open("/dev/null", O_RDWR | O_CLOEXEC));
  for (const int number : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::dup2(nowhere.get(), number) < 0) return 1;
  }
  // It ends after those that it guards, whoever else is told to end.
  for (const int number : {SIGTERM, SIGINT}) ::signal(number, SIG_IGN);
  if (::chdir("/") != 0) return 1;
  take_keepers_precedence();
  keeper.greet(std::move(agent));
  return keeper.run();
}

int keep_for_systemd(KeeperRole role, const std::string& directory) {
  Descriptor listener = role == KeeperRole::Unit ? socket_from_systemd() : Descriptor();
  if (listener.good()) ::fcntl(listener.get(), F_SETFL, O_NONBLOCK);
  const std::string path = directory + "/" + kLeaseUnitTable;
  Descriptor file(::open(path.c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC));
  if (!file.good()) {
    std::perror(path.c_str());
    return 1;
  }
  take_keepers_precedence();
  return LeaseKeeper(role, GuardTable(std::move(file)), std::move(listener)).run();
}

}  // namespace

int lease_keeper_main(int argc, char** argv) {
  int type = 0;
  socklen_t size = sizeof type;
  ::getsockopt(STDIN_FILENO, SOL_SOCKET, SO_TYPE, &type, &size);
  if (argc == 0 && type == SOCK_SEQPACKET) return keep_for_agent();
  const std::string_view role = argc == 2 ? argv[0] : "";
  if (role == "unit") return keep_for_systemd(KeeperRole::Unit, argv[1]);
  if (role == "after") return keep_for_systemd(KeeperRole::After, argv[1]);
  std::fputs("muster: keep-leases is what an agent or systemd begins for leased workloads\n",
             stderr);
  return 2;
}

}  // namespace muster::workloads
