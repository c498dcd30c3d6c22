#include "workloads/process/posix_launcher.h"

#include <array>
#include <cerrno>
#include <system_error>

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "base/io/posix_passing.h"
#include "workloads/process/posix_open_as.h"
#include "workloads/process/protobuf_launch.h"

namespace muster::workloads {
namespace {

constexpr timeval kLauncherTimeout{10, 0};  // systemd starts nothing for seconds during a reload

tl::unexpected<Error> launcher_error(const char* what) {
  const int error = errno == EAGAIN ? ETIMEDOUT : errno;
  return fail(Code::Internal, what + (": " + std::generic_category().message(error)) +
                                  "; see `systemctl status 'muster-launcher*'`");
}

bool set_launcher_timeouts(const Descriptor& socket) {
  const auto limit = [&](int option) {
    return ::setsockopt(socket.get(), SOL_SOCKET, option, &kLauncherTimeout,
                        sizeof kLauncherTimeout) == 0;
  };
  return limit(SO_RCVTIMEO) && limit(SO_SNDTIMEO);
}

// Waits for the keeper's reply. If `stop` becomes readable first, this side of the socket is shut
// down, which makes the keeper kill its command and then reply.
std::optional<Parcel> await_answer(const Descriptor& keeper, int stop) {
  std::array<pollfd, 2> both{{{keeper.get(), POLLIN, 0}, {stop, POLLIN, 0}}};
  while (::poll(both.data(), both.size(), -1) < 0) {
    if (errno != EINTR) return std::nullopt;
  }
  ::shutdown(keeper.get(), SHUT_WR);
  return receive_parcel(keeper.get());
}

}  // namespace

Result<Shortcomings> Launcher::connect() {
  Descriptor fresh(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  socket_.copy(address.sun_path, sizeof address.sun_path - 1);
  if (!fresh.good() || !set_launcher_timeouts(fresh) ||
      ::connect(fresh.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) {
    return launcher_error("cannot reach the launcher of workloads");
  }
  const std::optional<Parcel> greeting = receive_parcel(fresh.get());
  if (!greeting) return launcher_error("the launcher of workloads does not start");
  launcher_ = std::move(fresh);
  return decode_shortcomings(greeting->bytes);
}

Result<Descriptor> Launcher::call_keeper() {
  std::array<int, 2> ends{-1, -1};
  const bool paired = ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0;
  Descriptor ours(ends[0]);
  const Descriptor theirs(ends[1]);
  if (!paired || !set_launcher_timeouts(ours))
    return fail(Code::Exhausted, "no descriptor is free");
  const std::lock_guard lock(mutex_);
  if (launcher_.good() && send_parcel(launcher_.get(), "", theirs.get())) return ours;
  if (const auto greeted = connect(); !greeted) return tl::unexpected(greeted.error());
  if (send_parcel(launcher_.get(), "", theirs.get())) return ours;
  return launcher_error("the launcher of workloads has ended");
}

void Launcher::prepare(const Launch& request) {
  if (socket_.empty()) return;
  Result<Descriptor> keeper = call_keeper();
  if (!keeper || !send_parcel(keeper->get(), encode_launch(request))) return;
  const std::lock_guard lock(mutex_);
  prepared_[request.start.instance] = std::move(*keeper);
}

void Launcher::forget_prepared_except(const std::set<InstanceId>& running) {
  const std::lock_guard lock(mutex_);
  std::erase_if(prepared_, [&](const auto& one) { return !running.contains(one.first); });
}

Descriptor Launcher::take_prepared(InstanceId instance) {
  const std::lock_guard lock(mutex_);
  auto entry = prepared_.extract(instance);
  return entry ? std::move(entry.mapped()) : Descriptor();
}

Result<Launched> Launcher::launch(Launch launch, int stop) {
  if (socket_.empty()) return launch_child(here_, std::move(launch), stop);
  const std::string order = encode_launch(launch);
  Result<Descriptor> keeper =
      launch.workload.empty() ? Descriptor() : take_prepared(launch.start.instance);
  bool asked = keeper->good() && send_parcel(keeper->get(), order, launch.start.output);
  if (!asked) {
    keeper = call_keeper();
    if (!keeper) return tl::unexpected(keeper.error());
    asked = send_parcel(keeper->get(), order, launch.start.output);
  }
  const std::optional<Parcel> answer = asked ? await_answer(*keeper, stop) : std::nullopt;
  if (!answer) return launcher_error("the launcher of workloads does not answer");
  return decode_launched(answer->bytes);
}

Result<Opened> Launcher::open(const Permit& permit, OpenFor purpose, const std::string& path,
                              int stop) {
  if (socket_.empty()) return open_as(permit, purpose, path);
  Launch order;
  order.start.command = {path};
  order.start.user = permit.user;
  order.start.as_root = permit.may_be_root;
  order.opens = purpose;
  const Result<Descriptor> keeper = call_keeper();
  if (!keeper) return tl::unexpected(keeper.error());
  std::optional<Parcel> answer =
      send_parcel(keeper->get(), encode_launch(order)) ? await_answer(*keeper, stop) : std::nullopt;
  if (!answer) return launcher_error("the launcher of workloads does not answer");
  return decode_launched(answer->bytes).map([&](const Launched& launched) {
    const int error = launched.end.exit.code;
    const bool was_dropped = error == 0 && !answer->descriptor.good();
    return Opened{std::move(answer->descriptor), was_dropped ? EMFILE : error};
  });
}

Result<Shortcomings> Launcher::shortcomings() {
  if (socket_.empty()) return shortcomings_of(here_);
  const std::lock_guard lock(mutex_);
  return connect();
}

}  // namespace muster::workloads
