#include "agent/http/civetweb_worker_pool.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <latch>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include <civetweb.h>

#include "agent/net/posix_clock.h"

namespace muster::agent {
namespace {

constexpr auto kWakeEvery = std::chrono::milliseconds(10);
// After this time, an expected connection is assumed to have failed.
constexpr Duration kExpectedFor = std::chrono::seconds(2);

int refuse_request(mg_connection* connection, int status, const char* text) {
  Exchange exchange(connection, "");
  exchange.answer(problem(status, "refused", text == nullptr ? "" : text), true);
  return 0;
}

// Tests that enough threads can be created. civetweb itself continues if it cannot create a thread,
// even the accepting thread.
Status try_threads(int count) {
  std::latch tried(1);
  std::vector<std::jthread> threads;
  Status result;
  try {
    for (int i = 0; i < count; ++i) threads.emplace_back([&] { tried.wait(); });
  } catch (const std::system_error& error) {
    result = fail(Code::Unavailable, std::string("cannot serve HTTP: no thread: ") + error.what());
  }
  tried.count_down();
  return result;
}

}  // namespace

CivetwebWorkerPool::CivetwebWorkerPool(int threads, std::string proxy_secret, Serve serve)
    : threads_(threads),
      proxy_secret_(std::move(proxy_secret)),
      serve_(std::move(serve)),
      used_at_(control_now()) {}

Result<std::unique_ptr<CivetwebWorkerPool>> CivetwebWorkerPool::open(int threads,
                                                                     std::string proxy_secret,
                                                                     Serve serve) {
  std::unique_ptr<CivetwebWorkerPool> pool(
      new CivetwebWorkerPool(threads, std::move(proxy_secret), std::move(serve)));
  if (const Status started = pool->start(); !started) return tl::unexpected(started.error());
  return pool;
}

CivetwebWorkerPool::~CivetwebWorkerPool() {
  if (context_ == nullptr) return;
  // civetweb's acceptor tests its stop flag only every two seconds, and on each new connection.
  const auto wake = [this](const std::stop_token& stopped) {
    while (!stopped.stop_requested()) {
      std::array<char, 128> error{};
      mg_connection* connection =
          mg_connect_client(at_.host.c_str(), at_.port, 0, error.data(), error.size());
      if (connection != nullptr) mg_close_connection(connection);
      std::this_thread::sleep_for(kWakeEvery);
    }
  };
  const std::jthread waker = [&] {
    try {
      return std::jthread(wake);
    } catch (const std::system_error&) {
      return std::jthread();  // stopping then takes up to two seconds
    }
  }();
  mg_stop(context_);
}

Status CivetwebWorkerPool::start() {
  [[maybe_unused]] static const unsigned features = mg_init_library(0);
  if (Status enough = try_threads(threads_ + 1); !enough) return enough;
  const std::string port = at_.text();
  const std::string threads = std::to_string(threads_);
  // Leaves room for the headers that the proxy adds.
  const std::string head_bytes = std::to_string(kLenientHeadBytesMax + 1024);
  // A silent client holds a thread for request_timeout_ms, an idle one for keep_alive_timeout_ms.
  // clang-format off
  std::array<const char*, 23> options{
      "listening_ports", port.c_str(),
      "num_threads", threads.c_str(),
      "enable_keep_alive", "yes",
      "keep_alive_timeout_ms", "5000",
      "request_timeout_ms", "5000",
      "tcp_nodelay", "1",
      "max_request_size", head_bytes.c_str(),
      "decode_url", "no",
      "connection_queue", "128",
      "listen_backlog", "256",
      "enable_auth_domain_check", "no",
      nullptr};
  // clang-format on
  mg_callbacks callbacks{};
  callbacks.begin_request = &on_request;
  callbacks.http_error = &refuse_request;
  callbacks.log_message = &on_log;
  callbacks.init_connection = &on_opened;
  callbacks.connection_closed = &on_closed;
  std::array<char, 256> text{};
  mg_error_data error{};  // not positional, because civetweb 1.16 has one more field
  error.text = text.data();
  error.text_buffer_size = text.size();
  mg_init_data init{&callbacks, this, options.data()};
  context_ = mg_start2(&init, &error);
  mg_server_port bound{};
  if (context_ != nullptr && mg_get_server_ports(context_, 1, &bound) == 1) {
    at_.port = static_cast<std::uint16_t>(bound.port);
    return {};
  }
  const std::lock_guard lock(mutex_);
  const std::string why = last_log_.empty() ? std::string(text.data()) : last_log_;
  return fail(Code::Unavailable, "cannot serve HTTP: a port of 127.0.0.1 is needed for it: " + why);
}

bool CivetwebWorkerPool::has_room(Instant now) {
  const std::lock_guard lock(mutex_);
  if (now - used_at_ > kExpectedFor) expected_ = 0;
  return open_ + expected_ < threads_;
}

Address CivetwebWorkerPool::expect(Instant now) {
  const std::lock_guard lock(mutex_);
  ++expected_;
  used_at_ = now;
  return at_;
}

Duration CivetwebWorkerPool::unused_for(Instant now) {
  const std::lock_guard lock(mutex_);
  return open_ > 0 ? Duration::zero() : now - used_at_;
}

CivetwebWorkerPool& CivetwebWorkerPool::of(const mg_connection* connection) {
  return *static_cast<CivetwebWorkerPool*>(mg_get_user_data(mg_get_context(connection)));
}

int CivetwebWorkerPool::on_request(mg_connection* connection) {
  CivetwebWorkerPool& pool = of(connection);
  Exchange exchange(connection, pool.proxy_secret_);
  return pool.serve_(exchange);
}

int CivetwebWorkerPool::on_log(const mg_connection* connection, const char* message) {
  auto* pool = static_cast<CivetwebWorkerPool*>(mg_get_user_data(mg_get_context(connection)));
  if (pool != nullptr) {
    const std::lock_guard lock(pool->mutex_);
    pool->last_log_ = message;
  }
  return 1;  // handled: open() reports the last message in its Error
}

int CivetwebWorkerPool::on_opened(const mg_connection* connection, void** /*data*/) {
  CivetwebWorkerPool& pool = of(connection);
  const std::lock_guard lock(pool.mutex_);
  ++pool.open_;
  pool.expected_ = std::max(0, pool.expected_ - 1);
  return 0;
}

void CivetwebWorkerPool::on_closed(const mg_connection* connection) {
  CivetwebWorkerPool& pool = of(connection);
  const std::lock_guard lock(pool.mutex_);
  --pool.open_;
  pool.used_at_ = control_now();
}

}  // namespace muster::agent
