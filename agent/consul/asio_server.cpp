#include "agent/consul/asio_server.h"

#include <optional>
#include <set>
#include <string>
#include <utility>

#include <asio/post.hpp>

#include "agent/consul/asio_call.h"
#include "agent/consul/reads.h"
#include "agent/http/asio_http_connection.h"
#include "agent/net/http_head.h"
#include "api/redaction.h"
#include "base/io/posix_socket_user.h"
#include "base/ip_address.h"
#include "base/problem.h"
#include "base/text.h"

namespace muster::agent {
namespace {

constexpr std::chrono::milliseconds kConsulIdleMax = std::chrono::minutes(2);
constexpr Duration kConsulBodyTimeout = std::chrono::seconds(30);

// Whether the Host header is a name other than localhost. Such requests are refused to prevent DNS
// rebinding: a web page could point its own host name at this address, and read the responses.
bool has_foreign_host_name(const HttpHead& head) {
  for (const auto& [name, value] : head.fields) {
    if (!equal_ignoring_case(name, "host")) continue;
    std::string_view host = value.substr(0, value.find(':'));
    if (host.ends_with('.')) host.remove_suffix(1);
    return !host.empty() && !host.starts_with('[') && !equal_ignoring_case(host, "localhost") &&
           !parse_ip(host);
  }
  return false;
}

std::shared_ptr<const std::string> consul_bytes(const ApiResponse& answer, bool last = false) {
  std::string out =
      "HTTP/1.1 " + std::to_string(answer.status) + (answer.status == 200 ? " OK" : " Refused");
  out += "\r\nContent-Type: " + answer.content_type +
         "\r\nContent-Length: " + std::to_string(answer.body.size());
  for (const auto& [name, value] : answer.headers)
    out.append("\r\n").append(name).append(": ").append(value);
  if (last) out += "\r\nConnection: close";
  return std::make_shared<const std::string>(out + "\r\n\r\n" + answer.body);
}

}  // namespace

class ConsulServer::Client final : public HttpConnection, private AsioConsulCall::Connection {
 public:
  Client(ConsulServer& owner, ConnectionPtr connection)
      : HttpConnection(*owner.server_, std::move(connection)),
        context_(owner.context_),
        view_(context_->view) {
    linger_bytes_left_ = kLingerBytesMax;
  }

  void next_request() override {
    if (std::exchange(first_, false) && server_.connection_count() > kClientsMax)
      return refuse(429, "too many connections");
    set_client_timeout();
    read_head();
  }

  void on_view() {
    if (call_) call_->on_view();
  }

  // Answers the blocked read if its result has changed. Returns the response, or null if none was
  // sent.
  std::shared_ptr<const std::string> on_services_changed() {
    return held_ && !must_wait(*held_, *view_) ? answer_held() : nullptr;
  }

 private:
  std::shared_ptr<const std::string> answer_held() {
    const auto known = context_->answers.find(target_);
    auto bytes = known == context_->answers.end() ? nullptr : known->second.lock();
    if (!bytes) {
      bytes = consul_bytes(consul_answer(*held_, *view_));
      if (context_->answers.size() < kClientsMax) context_->answers[target_] = bytes;
    }
    respond(bytes);
    return bytes;
  }

  void on_request(const HttpHead& head) override {
    if (has_foreign_host_name(head)) return refuse(421, "connect by IP address, or as localhost");
    last_ = !head.keep_alive || head.old;
    only_reads_ = head.method == "GET";
    body_ = HttpBodyReader(head);
    const std::string_view path = head.target.substr(0, head.target.find('?'));
    if (const ConsulRoute* route = find_consul_route(head.method, path))
      return begin_call(*route, head);
    Result<ConsulRead> asked = parse_consul_read(head.target);
    const bool known = head.method == "GET" && (asked || asked.error().code != Code::NotFound);
    const std::string request = known ? "" : std::string(head.method) + " " + in_quotes(path);
    last_ = last_ || !body_.done() || head.method == "HEAD";
    target_ = head.target;
    in_.erase(0, head.bytes);
    if (!known) return deliver(consul_unsupported(without_secrets(request)));
    if (!asked) return deliver(consul_refusal(http_status(asked.error().code), asked.error().text));
    if (const auto refusal = refuse_unsupported(asked->query, *view_)) return deliver(*refusal);
    body_ = {};
    held_ = std::move(*asked);
    if (!must_wait(*held_, *view_)) return on_deadline();
    set_timeout(held_->wait);
    if (!watching_) watch();
  }

  std::optional<std::uint32_t> user() override {
    if (!user_) user_ = user_of_client(client_->socket.native_handle());
    return user_;
  }

  void begin_call(const ConsulRoute& route, const HttpHead& head) {
    Connection& connection = *this;
    const auto call =
        std::make_shared<AsioConsulCall>(context_, route, connection, head, client_->peer().host);
    call_ = call;
    const bool admitted = call->admit(head);
    if (!admitted && last_) return;  // the connection is closing; linger() now owns in_
    const bool prompts = admitted && head.wants_continue && !body_.done();
    in_.erase(0, head.bytes);
    if (!admitted) return;
    set_timeout(kConsulBodyTimeout);
    if (!prompts) return read_body();
    closes_after_call_ = std::exchange(last_, false);
    send(std::make_shared<const std::string>("HTTP/1.1 100 Continue\r\n\r\n"));
  }

  void read_body() {
    const auto call = call_;
    if (!call) return;
    while (!body_.done()) {
      const auto piece = in_.empty() ? HttpBodyReader::Piece{} : body_.take(in_);
      if (!piece) return refuse(piece.error().status, piece.error().why);
      if (!call->add_to_body(piece->payload)) return;
      in_.erase(0, piece->used);
      if (piece->used == 0 && !read_more(step(&Client::read_body))) return;
    }
    call->start();
    if (!watching_) watch();
  }

  // Keeps reading the socket while a read is blocked, to notice when the client disconnects.
  void watch() {
    watching_ = false;
    if (!held_ && (!call_ || call_->writes() || !body_.done())) return;
    while (read_more(step(&Client::watch))) {
      if (in_.size() > 2 * kHttpHeadBytesMax) return end();
    }
    watching_ = true;
  }

  void on_deadline() override {
    if (call_ && !body_.done()) return refuse(408, "the rest of the body did not come in time");
    if (call_) return call_->on_deadline();
    if (!held_) return end();
    answer_held();
  }
  void on_end() override { forget_request(); }
  [[nodiscard]] bool is_amid_request() const override { return call_ && !body_.done(); }

  void forget_request() {
    held_.reset();
    if (const auto call = std::exchange(call_, nullptr)) call->detach();
  }

  void wake_after(Duration wait) override { set_timeout(wait); }
  void deliver(const ApiResponse& response) override {
    last_ = last_ || closes_after_call_ || !body_.done();
    respond(consul_bytes(response, last_));
  }

  void refuse(int status, const std::string& why) override {
    last_ = true;
    deliver(consul_refusal(status, why));
  }

  void respond(std::shared_ptr<const std::string> bytes) {
    if (!claim_answer(bytes.get(), bytes->size()) && only_reads_)
      bytes = consul_bytes(consul_refusal(429, kNoRoomForAnswer), last_);
    forget_request();
    set_client_timeout();
    send(std::move(bytes));
  }

  // Posts the next step instead of calling it, or the stack would grow with each pipelined request.
  void on_flushed() override {
    asio::post(server_.io(), [self = shared_as<Client>()] {
      if (self->client_->is_shut) return;
      self->call_ ? self->read_body() : self->next_request();
    });
  }

  std::shared_ptr<ConsulContext> context_;
  const std::shared_ptr<const View>& view_;
  std::shared_ptr<AsioConsulCall> call_;  // set until the call is answered
  HttpBodyReader body_;
  bool closes_after_call_ = false;
  std::string target_;
  std::optional<std::uint32_t> user_;
  std::optional<ConsulRead> held_;
  bool only_reads_ = false;
  bool first_ = true;
  bool watching_ = false;
};

ConsulServer::ConsulServer(bool write, HttpPorts agent) {
  const auto serve = [this](const ConnectionPtr& connection) {
    set_options(connection->socket, kConsulIdleMax);
    server_->serve(std::make_shared<Client>(*this, connection));
  };
  server_ = std::make_unique<AsioHttpServer>(
      HttpServerOptions{.client_timeout = kConsulIdleMax, .on_accepted = serve});
  context_ = std::make_shared<ConsulContext>(std::move(agent), write, server_->io());
}

Result<std::unique_ptr<ConsulServer>> ConsulServer::open(const Address& at, bool write,
                                                         HttpPorts agent) {
  std::unique_ptr<ConsulServer> consul(new ConsulServer(write, std::move(agent)));
  if (const auto bound = consul->server_->listen({asio::ip::make_address(at.host), at.port});
      !bound) {
    return fail(Code::Unavailable,
                "cannot listen on " + at.text() + " (consul.listen): " + bound.error().message());
  }
  consul->server_->start();
  return consul;
}

// An exception from join() means a broken system, so terminating the process is correct.
// NOLINTNEXTLINE(bugprone-exception-escape)
ConsulServer::~ConsulServer() {
  context_->close();
  server_->stop();
  server_->end_connections();
}

void ConsulServer::published(std::shared_ptr<const View> view) {
  asio::post(server_->io(), [this, view = std::move(view)]() mutable {
    const bool changed = view->services.index != context_->view->services.index;
    context_->view = std::move(view);
    context_->answers.clear();
    auto clients = server_->connections<Client>();
    for (const auto& client : clients) client->on_view();
    if (changed) answer_waiting(std::move(clients));
  });
}

// Answers the blocked reads in batches of a few megabytes, and lets the sockets send between
// batches. Only sending shows which clients are reading, so that the memory for the others can be
// freed.
void ConsulServer::answer_waiting(std::vector<std::shared_ptr<Client>> clients) {
  std::set<std::shared_ptr<const std::string>> responses;  // kept alive for reuse by later clients
  for (std::size_t bytes = 0; !clients.empty() && bytes <= AnswerBudget::kBytesMax / 8;
       clients.pop_back()) {
    const auto answer = clients.back()->on_services_changed();
    if (answer != nullptr && responses.insert(answer).second) bytes += answer->size();
  }
  if (clients.empty()) return;
  asio::post(server_->io(),
             [this, rest = std::move(clients), responses = std::move(responses)]() mutable {
               answer_waiting(std::move(rest));
             });
}

}  // namespace muster::agent
