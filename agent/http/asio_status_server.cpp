#include "agent/http/asio_status_server.h"

#include <mutex>
#include <utility>

#include <asio/post.hpp>

#include "agent/http/asio_http_connection.h"
#include "agent/net/posix_clock.h"

namespace muster::agent {
namespace {

constexpr std::size_t kStatusClientsMax = 1024;
constexpr std::chrono::milliseconds kStatusClientTimeout = std::chrono::seconds(10);
constexpr Duration kStatusTickEvery = std::chrono::milliseconds(500);
constexpr Duration kStatusAskEvery = std::chrono::seconds(5);
constexpr Duration kStatusOldAfter = std::chrono::seconds(20);

std::shared_ptr<const std::string> status_response(const std::string& status,
                                                   const char* more_headers,
                                                   const std::string& body) {
  return std::make_shared<const std::string>(
      "HTTP/1.1 " + status + "\r\nContent-Type: text/html; charset=utf-8\r\nContent-Length: " +
      std::to_string(body.size()) +
      "\r\nContent-Security-Policy: default-src 'none'; style-src 'unsafe-inline'; img-src data:"
      "\r\nX-Content-Type-Options: nosniff\r\nCache-Control: no-cache\r\n" +
      more_headers + "\r\n" + body);
}

}  // namespace

struct StatusServer::Inbox {
  std::mutex mutex;
  std::optional<std::string> html;
};

class StatusServer::Client final : public HttpConnection {
 public:
  Client(StatusServer& owner, ConnectionPtr connection)
      : HttpConnection(owner.server_, std::move(connection)), owner_(owner) {
    linger_bytes_left_ = kLingerBytesMax;
  }

  void next_request() override {
    set_client_timeout();
    read_head();
  }

 private:
  void on_request(const HttpHead& head) override {
    const bool is_head = head.method == "HEAD";
    if (!is_head && head.method != "GET") return refuse(405, "");
    if (head.target.substr(0, head.target.find('?')) != "/") return refuse(404, "");
    last_ = !head.keep_alive || head.old || !HttpBodyReader(head).done();
    in_.erase(0, head.bytes);
    const std::shared_ptr<const std::string>& whole = owner_.response_;
    set_client_timeout();
    send(is_head ? std::make_shared<const std::string>(*whole, 0, whole->find("\r\n\r\n") + 4)
                 : whole);
  }
  void refuse(int status, const std::string& /*why*/) override {
    last_ = true;
    send(status_response(std::to_string(status) + " Refused",
                         "Allow: GET, HEAD\r\nConnection: close\r\n", ""));
  }
  void on_deadline() override { end(); }
  // Posts the next step instead of calling it, or the stack would grow with each pipelined request.
  void on_flushed() override {
    asio::post(server_.io(), [self = shared_as<Client>()] {
      if (!self->client_->is_shut) self->next_request();
    });
  }

  StatusServer& owner_;
};

StatusServer::StatusServer(std::string title, HttpPorts agent)
    : title_(std::move(title)),
      agent_(std::move(agent)),
      server_(
          {.client_timeout = kStatusClientTimeout,
           .on_accepted =
               [this](const ConnectionPtr& connection) {
                 // Evict the client that has waited longest, so that idle clients cannot lock
                 // others out.
                 if (server_.connection_count() >= kStatusClientsMax)
                   std::ranges::min(server_.connections<Client>(), {}, &Client::deadline)->end();
                 set_options(connection->socket, kStatusClientTimeout);
                 server_.serve(std::make_shared<Client>(*this, connection));
               }}),
      inbox_(std::make_shared<Inbox>()) {}

Result<std::unique_ptr<StatusServer>> StatusServer::open(const Address& at, std::string title,
                                                         HttpPorts agent) {
  std::unique_ptr<StatusServer> listener(new StatusServer(std::move(title), std::move(agent)));
  if (const auto bound = listener->server_.listen({asio::ip::make_address(at.host), at.port});
      !bound) {
    return fail(Code::Unavailable, "cannot listen on " + at.text() +
                                       " (status_page.listen): " + bound.error().message());
  }
  listener->render();
  listener->tick();
  listener->server_.start();
  return listener;
}

// An exception from join() means a broken system, so terminating the process is correct.
// NOLINTNEXTLINE(bugprone-exception-escape)
StatusServer::~StatusServer() {
  server_.stop();
  server_.end_connections();
}

void StatusServer::render() {
  response_ = status_response(status_ ? "200 OK" : "503 Service Unavailable", "",
                              status_page(title_, status_));
}

void StatusServer::tick() {
  const Instant now = control_now();
  std::unique_lock lock(inbox_->mutex);
  std::optional<std::string> html = std::exchange(inbox_->html, std::nullopt);
  lock.unlock();
  if (html) {
    status_ = {std::move(*html), wall_now()};
    received_at_ = now;
    render();
  } else if (status_ && now > received_at_ + kStatusOldAfter &&
             !std::exchange(status_->is_old, true)) {
    render();
  }
  if (now >= ask_at_ && agent_.view()->registered) {
    ask_at_ = now + kStatusAskEvery;
    // If the read fails, the page is eventually marked as out of date.
    agent_.read({std::string(kStatusPagePath), "", {}},
                [inbox = inbox_](Result<ReadAnswer> answer) {
                  auto* response = answer ? std::get_if<ApiResponse>(&*answer) : nullptr;
                  if (response == nullptr || response->status != 200) return;
                  const std::lock_guard guard(inbox->mutex);
                  inbox->html = std::move(response->body);
                });
  }
  timer_.expires_after(kStatusTickEvery);
  timer_.async_wait([this](const asio::error_code& error) {
    if (!error) tick();
  });
}

}  // namespace muster::agent
