// One request to the Consul API, from its admission to its entry in the audit log.
//
// A driver (Asio), on the thread of ConsulServer. A call outlives its connection, so that a change
// is audited even if the client has disconnected.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <string>

#include <asio/io_context.hpp>

#include "agent/consul/routes.h"
#include "agent/net/http_head.h"
#include "identity/attempts.h"

namespace muster::agent {

// The state that all calls of one server share. Other threads may use only post() and
// `bytes_in_use`.
class ConsulContext {
 public:
  ConsulContext(HttpPorts ports, bool may_write, asio::io_context& io)
      : agent(std::move(ports)), write(may_write), view(agent.view()), io_(&io) {}

  void post(std::function<void()> work);  // to the server's thread; dropped after close()
  void close();

  const HttpPorts agent;
  const bool write;  // consul.write
  std::shared_ptr<const View> view;
  // Cache of the responses built from `view`, by request target. An entry is valid while its
  // response is being sent to some client.
  std::map<std::string, std::weak_ptr<const std::string>> answers;
  identity::Attempts attempts;
  std::random_device random;
  std::atomic<std::size_t> bytes_in_use{0};  // memory reserved by all existing calls

 private:
  std::mutex mutex_;
  asio::io_context* io_;
};

class AsioConsulCall final : public ConsulCall,
                             public std::enable_shared_from_this<AsioConsulCall> {
 public:
  class Connection {
   public:
    virtual void deliver(const ApiResponse& response) = 0;
    virtual void wake_after(Duration wait) = 0;  // calls on_deadline() after `wait`
    [[nodiscard]] virtual std::optional<std::uint32_t>
    user() = 0;  // of the client, on this machine

   protected:
    ~Connection() = default;
  };

  // `connection` must call detach() before it is destroyed. `address` is the client's address.
  AsioConsulCall(std::shared_ptr<ConsulContext> context, const ConsulRoute& route,
                 Connection& connection, const HttpHead& head, std::string address);
  ~AsioConsulCall() override;

  // Called before the body is read. On false, an error response has already been sent.
  [[nodiscard]] bool admit(const HttpHead& head);
  [[nodiscard]] bool add_to_body(std::string_view bytes);  // returns false as admit() does
  void start() { route_.handle(shared_from_this()); }
  [[nodiscard]] bool writes() const { return route_.writes(); }
  void on_view();
  void on_deadline();
  void detach();

  [[nodiscard]] const View& view() const override { return *context_->view; }
  [[nodiscard]] Instant now() const override;
  [[nodiscard]] std::optional<Duration> since_leader() const override {
    return context_->agent.since_leader();
  }
  void answer(ApiResponse response) override;
  void propose(CommandBody command, Done<Outcome> then) override;
  void update_ttl(health::TtlUpdated update) override {
    context_->agent.update_ttl(std::move(update));
  }
  void read(std::string path, std::string raw_query,
            std::function<void(ApiResponse)> then) override;
  void hold(Duration wait, std::function<bool(const View&)> should_resume,
            std::function<void()> then) override;

 private:
  [[nodiscard]] std::optional<ApiResponse> refusal_of(const HttpHead& head);
  [[nodiscard]] Status authorize();
  [[nodiscard]] ApiResponse too_large() const;
  void try_write(const WriteRequest& request, const Done<Outcome>& then);
  void try_read(const ReadRequest& request, const std::function<void(ApiResponse)>& then);
  [[nodiscard]] bool may_retry();
  void retry(std::function<void()> step);
  void end_hold();
  void audit(int status);
  // Wraps `then` in a callback that may be called on any thread, and that runs `then` on the
  // server's thread.
  template <class Value>
  Done<Value> on_server_thread(Done<Value> then);

  std::shared_ptr<ConsulContext> context_;
  const ConsulRoute& route_;
  Connection* connection_;  // null once the client has disconnected or got its response
  std::string path_;
  std::string raw_query_;
  std::string authorization_;  // a secret
  std::size_t reserved_bytes_;
  std::size_t body_bytes_ = 0;  // saved, because a command may move the body away
  Duration waited_for_transfers_{0};
  unsigned proposals_ = 0;
  bool answered_ = false;
  std::optional<Instant> retry_until_;  // set when the current step finds no coordinator
  std::function<bool(const View&)> should_resume_;  // this and after_hold_ are set during hold()
  std::function<void()> after_hold_;
};

}  // namespace muster::agent
