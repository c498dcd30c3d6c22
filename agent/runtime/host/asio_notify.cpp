#include "agent/runtime/host/asio_notify.h"

#include <atomic>
#include <optional>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <asio/thread_pool.hpp>

#include "agent/runtime/host/sd_notify.h"

namespace muster::agent {
namespace {

constexpr Duration kProlongEvery = std::chrono::seconds(5);
constexpr int kUntoldMax = 1024;

}  // namespace

class AsioNotify::Impl {
 public:
  explicit Impl(asio::io_context& io) : timer_(io), prolonging_(io) {
    if (heard_) thread_.emplace(1);
  }
  ~Impl() {
    if (thread_) thread_->join();
  }

  void begin(Duration at_most) {
    if (!heard_) return;
    timer_.expires_after(at_most);
    timer_.async_wait([this](const asio::error_code& error) {
      if (!error) ready();
    });
  }

  [[nodiscard]] bool awaited() const { return heard_ && !ready_; }

  void ready() {
    if (!awaited()) return;
    ready_ = true;
    tell("READY=1");
    feed();
  }

  void status(const std::string& line) {
    if (!heard_ || std::exchange(status_, line) == line) return;
    tell("STATUS=" + line);
  }

  void prolong() {
    if (!heard_) return;
    tell(extend_timeout_line(3 * kProlongEvery));
    prolonging_.expires_after(kProlongEvery);
    prolonging_.async_wait([this](const asio::error_code& error) {
      if (!error) prolong();
    });
  }

  void stopping() {
    if (heard_) tell("STOPPING=1");
  }

 private:
  // sd_notify() waits while systemd does not read.
  void tell(std::string lines) {
    if (!thread_ || untold_ >= kUntoldMax) return;
    ++untold_;
    asio::post(*thread_, [this, lines = std::move(lines)] {
      notify_systemd(lines);
      --untold_;
    });
  }

  void feed() {
    if (feed_every_ <= Duration::zero()) return;
    tell("WATCHDOG=1");
    timer_.expires_after(feed_every_);
    timer_.async_wait([this](const asio::error_code& error) {
      if (!error) feed();
    });
  }

  const bool heard_ = systemd_listens();
  const Duration feed_every_ = watchdog_interval() / 2;
  asio::steady_timer timer_;  // until ready() is due, then until the watchdog is
  asio::steady_timer prolonging_;
  std::string status_;
  bool ready_ = false;
  std::atomic<int> untold_ = 0;
  std::optional<asio::thread_pool> thread_;
};

AsioNotify::AsioNotify(asio::io_context& io) : impl_(std::make_unique<Impl>(io)) {}
AsioNotify::~AsioNotify() = default;

void AsioNotify::begin(Duration at_most) { impl_->begin(at_most); }
bool AsioNotify::awaited() const { return impl_->awaited(); }
void AsioNotify::ready() { impl_->ready(); }
void AsioNotify::status(const std::string& line) { impl_->status(line); }
void AsioNotify::prolong() { impl_->prolong(); }
void AsioNotify::stopping() { impl_->stopping(); }

}  // namespace muster::agent
