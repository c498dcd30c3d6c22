#include "agent/http/asio_consul_door.h"

#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <asio/write.hpp>

#include "agent/api/consul.h"
#include "agent/net/http_head.h"
#include "base/asio_sockets.h"

namespace muster::agent {
namespace {

constexpr Duration kConsulIdleMax = std::chrono::minutes(2);
constexpr Duration kConsulAcceptAgain = std::chrono::milliseconds(100);  // without descriptors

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

struct AsioConsulDoor::Hall {
  void accept();
  void take(std::shared_ptr<const View> newer);

  std::set<Client*> clients;  // before the context, whose end is theirs
  std::shared_ptr<const View> view;
  asio::io_context io{1};
  asio::ip::tcp::acceptor acceptor{io};
  asio::steady_timer pause{io};
  std::thread thread;
};

// Something is always being read or written, and keeps it alive: so who goes away is noticed.
class AsioConsulDoor::Client : public std::enable_shared_from_this<Client> {
 public:
  using Answers = std::map<std::string, std::shared_ptr<const std::string>>;  // by target

  Client(Hall& hall, asio::ip::tcp::socket socket)
      : hall_(hall), socket_(std::move(socket)), timer_(hall.io) {
    hall_.clients.insert(this);
  }
  ~Client() { hall_.clients.erase(this); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  void start() {
    if (hall_.clients.size() > kClientsMax) return refuse(429, "too many connections");
    wake_after(kConsulIdleMax);
    read();
  }

  void on_news(Answers& made) {
    if (!held_ || must_wait(*held_, *hall_.view)) return;
    auto& bytes = made[target_];
    if (!bytes) bytes = consul_bytes(consul_answer(*held_, *hall_.view));
    send(bytes);
  }

 private:
  void read() {
    socket_.async_read_some(
        asio::buffer(chunk_),
        [self = shared_from_this()](const asio::error_code& error, std::size_t size) {
          if (error || self->in_.size() > 2 * kHttpHeadBytesMax) return self->end();
          self->in_.append(self->chunk_.data(), size);
          self->read();
          if (!self->held_ && !self->sending_) self->next_request();
        });
  }

  void next_request() {
    const ParsedHead parsed = parse_request_head(in_);
    if (!parsed) return refuse(parsed.error().status, parsed.error().why);
    if (!*parsed) return;
    const HttpHead& head = **parsed;
    if (head.method != "GET" || head.length != 0 || head.body == HttpBody::Chunked) {
      return refuse(405, "muster only reads here: GET, without a body");
    }
    if (asks_by_a_name(head)) return refuse(421, "ask by address, or as localhost");
    last_ = !head.keep_alive || head.old;
    target_ = head.target;
    in_.erase(0, head.bytes);
    Result<ConsulRead> asked = parse_consul_read(target_);
    if (!asked)
      return send(
          consul_bytes(consul_refusal(http_status(asked.error().code), asked.error().text)));
    held_ = std::move(*asked);
    wake_after(held_->wait);
    Answers none;
    on_news(none);
  }

  void wake_after(Duration time) {
    timer_.expires_after(time);
    timer_.async_wait([weak = weak_from_this()](const asio::error_code& error) {
      const auto self = weak.lock();
      if (error || !self || self->timer_.expiry() > std::chrono::steady_clock::now()) return;
      if (!self->held_) return self->end();
      self->send(consul_bytes(consul_answer(*self->held_, *self->hall_.view)));
    });
  }

  void refuse(int status, const std::string& why) {
    last_ = true;
    send(consul_bytes(consul_refusal(status, why).with("Connection", "close")));
  }

  void send(const std::shared_ptr<const std::string>& bytes) {
    held_.reset();
    sending_ = true;
    wake_after(kConsulIdleMax);
    asio::async_write(
        socket_, asio::buffer(*bytes),
        [self = shared_from_this(), bytes](const asio::error_code& error, std::size_t /*size*/) {
          if (error || self->last_) return self->end();
          self->sending_ = false;
          self->next_request();
        });
  }

  void end() {
    held_.reset();
    asio::error_code ignored;  // it is closed in any case
    socket_.close(ignored);
  }

  Hall& hall_;
  asio::ip::tcp::socket socket_;
  asio::steady_timer timer_;
  std::array<char, 1024> chunk_{};
  std::string in_;
  std::string target_;
  std::optional<ConsulRead> held_;
  bool sending_ = false;
  bool last_ = false;  // the connection ends with this answer
};

void AsioConsulDoor::Hall::accept() {
  acceptor.async_accept([this](const asio::error_code& error, asio::ip::tcp::socket socket) {
    if (!error) std::make_shared<Client>(*this, std::move(socket))->start();
    if (!error) return accept();
    pause.expires_after(kConsulAcceptAgain);
    pause.async_wait([this](const asio::error_code& /*never cancelled*/) { accept(); });
  });
}

void AsioConsulDoor::Hall::take(std::shared_ptr<const View> newer) {
  const bool news = newer->services.index != view->services.index;
  view = std::move(newer);
  if (!news) return;
  Client::Answers made;
  for (Client* client : clients) client->on_news(made);
}

AsioConsulDoor::AsioConsulDoor() : hall_(std::make_unique<Hall>()) {}

Result<std::unique_ptr<AsioConsulDoor>> AsioConsulDoor::open(const Address& at,
                                                             std::shared_ptr<const View> view) {
  std::unique_ptr<AsioConsulDoor> door(new AsioConsulDoor);
  Hall& hall = *door->hall_;
  if (const auto error = listen_at(hall.acceptor, {asio::ip::make_address(at.host), at.port})) {
    return fail(Code::Unavailable,
                "cannot listen on " + at.text() + " (consul.listen): " + error.message());
  }
  hall.view = std::move(view);
  hall.accept();
  hall.thread = std::thread([&hall] { hall.io.run(); });
  return door;
}

AsioConsulDoor::~AsioConsulDoor() {
  hall_->io.stop();
  if (hall_->thread.joinable()) hall_->thread.join();
}

void AsioConsulDoor::published(std::shared_ptr<const View> view) {
  asio::post(hall_->io, [this, view = std::move(view)]() mutable { hall_->take(std::move(view)); });
}

}  // namespace muster::agent
