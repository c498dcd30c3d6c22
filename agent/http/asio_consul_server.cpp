#include "agent/http/asio_consul_server.h"

#include <map>
#include <optional>
#include <string>
#include <utility>

#include <asio/post.hpp>

#include "agent/api/consul.h"
#include "agent/http/asio_http_connection.h"
#include "agent/net/http_head.h"
#include "base/ip_address.h"

namespace muster::agent {
namespace {

constexpr std::chrono::milliseconds kConsulIdleMax = std::chrono::minutes(2);

// A page in a browser can make its own name mean this address, and then read the answers.
bool asks_by_a_name(const HttpHead& head) {
  for (const auto& [name, value] : head.fields) {
    if (!same_word(name, "host")) continue;
    std::string_view host = value.substr(0, value.find(':'));
    if (host.ends_with('.')) host.remove_suffix(1);
    return !host.empty() && !host.starts_with('[') && !same_word(host, "localhost") &&
           !parse_ip(host);
  }
  return false;
}

std::shared_ptr<const std::string> consul_bytes(const ApiResponse& answer) {
  std::string out =
      "HTTP/1.1 " + std::to_string(answer.status) + (answer.status == 200 ? " OK" : " Refused");
  out += "\r\nContent-Type: " + answer.content_type +
         "\r\nContent-Length: " + std::to_string(answer.body.size());
  for (const auto& [name, value] : answer.headers)
    out.append("\r\n").append(name).append(": ").append(value);
  return std::make_shared<const std::string>(out + "\r\n\r\n" + answer.body);
}

}  // namespace

class ConsulServer::Client : public HttpConnection {
 public:
  using Answers = std::map<std::string, std::shared_ptr<const std::string>>;  // by target

  Client(ConsulServer& owner, ConnectionPtr connection)
      : HttpConnection(*owner.server_, std::move(connection)), view_(owner.view_) {
    linger_bytes_left_ = kLingerBytesMax;
  }

  void next_request() override {
    if (std::exchange(first_, false) && server_.connection_count() > kClientsMax)
      return refuse(429, "too many connections");
    set_client_timeout();
    read_head();
  }

  void on_news(Answers& made) {
    if (!held_ || must_wait(*held_, *view_)) return;
    std::shared_ptr<const std::string>& bytes = made[target_];
    if (!bytes) bytes = consul_bytes(consul_answer(*held_, *view_));
    respond(bytes);
  }

 private:
  void on_request(const HttpHead& head) override {
    if (head.method != "GET" || head.length != 0 || head.body == HttpBody::Chunked) {
      return refuse(405, "muster only reads here: GET, without a body");
    }
    if (asks_by_a_name(head)) return refuse(421, "ask by address, or as localhost");
    last_ = !head.keep_alive || head.old;
    target_ = head.target;
    in_.erase(0, head.bytes);
    Result<ConsulRead> asked = parse_consul_read(target_);
    if (!asked)
      return respond(
          consul_bytes(consul_refusal(http_status(asked.error().code), asked.error().text)));
    held_ = std::move(*asked);
    if (!must_wait(*held_, *view_)) return on_deadline();
    set_timeout(held_->wait);
    if (!watching_) watch();
  }

  // Reads while a request is held, to notice a client that goes away.
  void watch() {
    watching_ = false;
    if (!held_) return;
    while (read_more(step(&Client::watch))) {
      if (in_.size() > 2 * kHttpHeadBytesMax) return end();
    }
    watching_ = true;
  }

  void on_deadline() override {
    held_ ? respond(consul_bytes(consul_answer(*held_, *view_))) : end();
  }
  void on_end() override { held_.reset(); }
  [[nodiscard]] bool is_amid_request() const override { return false; }

  void refuse(int status, const std::string& why) override {
    last_ = true;
    respond(consul_bytes(consul_refusal(status, why).with("Connection", "close")));
  }

  void respond(std::shared_ptr<const std::string> bytes) {
    held_.reset();
    set_client_timeout();
    send(std::move(bytes));
  }

  // Not from here: a client that pipelines its requests would make the stack as deep as they are
  // many.
  void on_flushed() override {
    asio::post(server_.io(), [self = shared_as<Client>()] {
      if (!self->client_->is_shut) self->next_request();
    });
  }

  const std::shared_ptr<const View>& view_;
  std::string target_;
  std::optional<ConsulRead> held_;
  bool first_ = true;
  bool watching_ = false;
};

ConsulServer::ConsulServer(std::shared_ptr<const View> view) : view_(std::move(view)) {
  const auto serve = [this](const ConnectionPtr& connection) {
    set_options(connection->socket, kConsulIdleMax);
    server_->serve(std::make_shared<Client>(*this, connection));
  };
  server_ = std::make_unique<AsioHttpServer>(
      HttpServerOptions{.client_timeout = kConsulIdleMax, .on_accepted = serve});
}

Result<std::unique_ptr<ConsulServer>> ConsulServer::open(const Address& at,
                                                         std::shared_ptr<const View> view) {
  std::unique_ptr<ConsulServer> consul(new ConsulServer(std::move(view)));
  if (const auto bound = consul->server_->listen({asio::ip::make_address(at.host), at.port});
      !bound) {
    return fail(Code::Unavailable,
                "cannot listen on " + at.text() + " (consul.listen): " + bound.error().message());
  }
  consul->server_->start();
  return consul;
}

// What join() may throw means a broken system: the end of the process is right then.
// NOLINTNEXTLINE(bugprone-exception-escape)
ConsulServer::~ConsulServer() {
  server_->stop();
  server_->end_connections();
}

void ConsulServer::published(std::shared_ptr<const View> view) {
  asio::post(server_->io(), [this, view = std::move(view)]() mutable {
    const bool changed = view->services.index != view_->services.index;
    view_ = std::move(view);
    if (!changed) return;
    Client::Answers made;
    for (const auto& client : server_->connections<Client>()) client->on_news(made);
  });
}

}  // namespace muster::agent
