// How is one client of the HTTPS front served, request after request?
//
// A driver (Asio), for asio_tls_front.cpp alone, on the front's thread. Whatever waits, waits with
// bounded memory: nothing is read from one side before it has gone to the other.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "agent/http/asio_http_connection.h"
#include "agent/http/asio_upstream.h"
#include "agent/http/proxy_backend.h"
#include "agent/net/asio_connection.h"
#include "agent/net/http_head.h"
#include "base/time.h"

namespace muster::agent {

struct FrontOptions;

class FrontClient : public HttpConnection {
 public:
  // How other threads reach the front's, as long as there is one.
  class Inbox {
   public:
    explicit Inbox(asio::io_context& io) : io_(&io) {}
    void post(std::function<void()> task);
    void close();

   private:
    std::mutex mutex_;
    asio::io_context* io_;
  };
  // Shared by the clients of a front, and outlives them.
  struct House {
    const FrontOptions& options;
    AsioHttpServer& server;
    AsioUpstream& upstream;
    std::shared_ptr<Inbox> inbox;
    bool begins_shortcuts = false;  // that is in the inbox
  };
  // Pre: the connection's handshake is done. `claims`: what is said to the server of who it is.
  FrontClient(House& house, ConnectionPtr connection,
              std::vector<std::pair<std::string, std::string>> claims);

  void next_request() override;
  void compose();  // if it took the shortcut: waits no longer
  // If it has said its last while the server has its request: the port by which the server knows
  // that.
  [[nodiscard]] std::optional<std::uint16_t> note_if_gone();
  [[nodiscard]] bool certified() const;  // by an authority, which may cease to be trusted
  [[nodiscard]] const ssl_st* tls() const { return client_->channel->tls(); }

 private:
  void on_deadline() override;  // it stopped in the middle of something
  void on_end() override;
  [[nodiscard]] bool is_amid_request() const override { return !in_.empty() || !request_.done(); }
  // --- a request, on its way to the server ---
  void on_request(const HttpHead& head) override;
  void gather();
  bool take_shortcut();
  bool take_body(std::size_t bytes_max);  // false: it is no good, and this client is answered
  void on_upstream(const ConnectionPtr& upstream);
  void pump_up();
  bool fill_up();  // false: more of the body must come first
  // --- its answer ---
  void await_answer();
  void pump_down();
  bool take_answer();  // false: it is no good, and this client is ended
  void on_flushed() override;
  void give_back();
  void answer_ended();
  void finish();
  void refuse(int status, const std::string& why) override;

  House& house_;
  std::vector<std::pair<std::string, std::string>> claims_;
  ConnectionPtr upstream_;
  ProxyBackend::Compose compose_;  // instead of that
  std::uint64_t shortcuts_ = 0;

  std::string up_;          // to the server, not gone yet
  HttpBodyReader request_;  // its body
  bool chunked_up_ = false;
  bool sent_ = false;        // the request, whole
  bool keep_client_ = true;  // after this request
  bool head_only_ = false;
  bool only_reads_ = false;

  std::string answer_;    // from the server, not taken yet
  bool in_body_ = false;  // of the answer
  HttpBodyReader reply_;  // the answer's body
  bool chunked_down_ = false;
  bool keep_upstream_ = true;
  bool gone_ = false;      // the server was told so: that connection serves nobody else
  bool awaiting_ = false;  // likewise until the server says more
  bool waits_for_turn_ = false;
};

}  // namespace muster::agent
