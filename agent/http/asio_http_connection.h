// One client connection of an HTTP listener: reads request heads, writes responses, enforces a
// deadline, and closes.
//
// A driver (Asio), on the thread of its AsioHttpServer. A derived class handles the requests.
#pragma once

#include <cstddef>
#include <limits>
#include <memory>
#include <string>
#include <string_view>

#include "agent/http/answer_budget.h"
#include "agent/http/asio_http_server.h"
#include "agent/net/asio_connection.h"
#include "agent/net/http_head.h"
#include "base/time.h"

namespace muster::agent {

class HttpConnection : public std::enable_shared_from_this<HttpConnection> {
 public:
  // Pre: the TLS handshake, if any, is complete. Without a handshake the connection is plain HTTP.
  HttpConnection(AsioHttpServer& server, ConnectionPtr connection);
  virtual ~HttpConnection() = default;
  HttpConnection(const HttpConnection&) = delete;
  HttpConnection& operator=(const HttpConnection&) = delete;

  virtual void next_request() = 0;  // sets a timeout and calls read_head()
  void end();
  void check_deadline(Instant now);
  [[nodiscard]] Instant deadline() const { return deadline_; }

 protected:
  // `head` points into in_. The callee must erase the head from in_.
  virtual void on_request(const HttpHead& head) = 0;
  // Sends an error response, which is the last on this connection.
  virtual void refuse(int status, const std::string& why) = 0;
  virtual void on_deadline() = 0;
  virtual void on_flushed() = 0;  // out_ has been sent, and the connection stays open
  virtual void on_end() {}
  [[nodiscard]] virtual bool is_amid_request() const { return !in_.empty(); }

  // The value of linger_bytes_left_ for a listener that expects no large bodies.
  static constexpr std::size_t kLingerBytesMax = std::size_t{1} << 20;
  static constexpr const char* kNoRoomForAnswer =
      "too many large answers wait for their clients: try again in a second";

  using Step = void (HttpConnection::*)();
  void read_head();
  // Returns true if in_ has grown. Returns false if the connection has ended, or if `then` will be
  // called when more data arrives.
  bool read_more(Step then);
  void resume_on(Connection& connection, Channel::Outcome wanted, Step then);
  void flush();
  // Sends without copying, because thousands of clients may get the same response. Pre: out_ is
  // empty.
  void send(std::shared_ptr<const std::string> bytes);
  // Reserves memory for a response until release_answer(). Call it before sending. On false, the
  // request must be refused.
  [[nodiscard]] bool claim_answer(const void* identity, std::size_t bytes);
  void release_answer() { claim_.reset(); }
  void linger();
  void set_timeout(Duration timeout);
  void set_client_timeout() { set_timeout(server_.options_.client_timeout); }
  void report_bad_request(const std::string& why) const;
  [[nodiscard]] std::vector<char>& scratch() { return server_.scratch_; }

  template <class Derived>
  [[nodiscard]] static Step step(void (Derived::*then)()) {
    return static_cast<Step>(then);
  }
  template <class Derived>
  [[nodiscard]] std::shared_ptr<Derived> shared_as() {
    return std::static_pointer_cast<Derived>(shared_from_this());
  }

  AsioHttpServer& server_;
  ConnectionPtr client_;
  Reading reading_ = Reading::Strict;
  std::size_t linger_bytes_left_ = std::numeric_limits<std::size_t>::max();
  Instant deadline_ = kNever;
  Instant deadline_max_ = kNever;  // no timeout extends past this
  std::string in_;                 // received and not yet consumed
  std::string out_;                // not sent yet
  bool writing_ = false;           // waiting for the socket to become writable
  bool last_ = false;              // close the connection after out_

 private:
  bool lingering_ = false;
  std::unique_ptr<AnswerBudget::Claim> claim_;
  std::shared_ptr<const std::string> shared_out_;  // replaces out_ after send()
  std::size_t shared_sent_ = 0;
};

}  // namespace muster::agent
