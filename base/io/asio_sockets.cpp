#include "base/io/asio_sockets.h"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include <asio/steady_timer.hpp>

namespace muster {
namespace {

using asio::ip::tcp;

constexpr auto kHeadStart = std::chrono::milliseconds(100);

// Races two connection attempts. One attempt always uses the caller's socket, so that the race
// notices when the caller closes the socket.
class Race : public std::enable_shared_from_this<Race> {
 public:
  Race(tcp::socket& socket, std::function<bool()> wanted,
       std::function<void(const asio::error_code&)> done)
      : socket_(socket),
        spare_(socket.get_executor()),
        head_start_(socket.get_executor()),
        wanted_(std::move(wanted)),
        done_(std::move(done)) {}

  void begin(const tcp::endpoint& first, const std::optional<tcp::endpoint>& second) {
    second_ = second;
    attempt(first);
    if (!second_) return;
    head_start_.expires_after(kHeadStart);
    head_start_.async_wait([self = shared_from_this()](const asio::error_code&) {
      if (!self->second_) return;
      self->spare_.async_connect(*self->second_,
                                 [self](const asio::error_code& error) { self->on_spare(error); });
    });
  }

 private:
  void attempt(const tcp::endpoint& to) {
    socket_.async_connect(
        to, [self = shared_from_this()](const asio::error_code& error) { self->on_own(error); });
  }

  std::optional<tcp::endpoint> take_second() {
    asio::error_code ignored;
    head_start_.cancel();
    spare_.close(ignored);
    return std::exchange(second_, std::nullopt);
  }

  void note(const asio::error_code& error) {
    if (!failure_ || failure_ == asio::error::connection_refused) failure_ = error;
  }

  void on_own(const asio::error_code& error) {
    const auto second = take_second();
    if (spare_won_ || !wanted_()) return;
    if (!error) return done_(error);
    note(error);
    if (!second) return done_(failure_);
    asio::error_code ignored;
    socket_.close(ignored);
    attempt(*second);
  }

  void on_spare(const asio::error_code& error) {
    if (!std::exchange(second_, std::nullopt) || !wanted_()) return;
    if (error) return note(error);
    spare_won_ = true;
    socket_ = std::move(spare_);
    done_(error);
  }

  tcp::socket& socket_;
  tcp::socket spare_;
  asio::steady_timer head_start_;
  std::function<bool()> wanted_;
  std::function<void(const asio::error_code&)> done_;
  std::optional<tcp::endpoint> second_;  // set while this address is left for spare_ to try
  asio::error_code failure_;
  bool spare_won_ = false;
};

}  // namespace

asio::error_code listen_at(tcp::acceptor& acceptor, const tcp::endpoint& at) {
  asio::error_code error = open_dual_stack(acceptor, at);
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor.bind(at, error);
  if (!error) acceptor.listen(asio::socket_base::max_listen_connections, error);
  return error;
}

void connect_either(tcp::socket& socket, const AddressPerFamily& to, std::uint16_t port,
                    std::function<bool()> wanted,
                    std::function<void(const asio::error_code&)> done) {
  std::optional<tcp::endpoint> second;
  if (to.size() > 1) second.emplace(to[1], port);
  std::make_shared<Race>(socket, std::move(wanted), std::move(done))
      ->begin(tcp::endpoint(to.front(), port), second);
}

}  // namespace muster
