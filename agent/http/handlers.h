// Who may send a request, who answers it, and how does its thread wait for that?
//
// A part of agent/http/civetweb_server.h, between the connections (civetweb_exchange.h) and the
// agent (http_ports.h). Called on the server's threads, several at once; decides nothing about the
// cluster. api/routes.cpp names who answers. What may hold a thread for long is counted, so
// that some are always left.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <semaphore>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/http/civetweb_exchange.h"
#include "agent/http/civetweb_server.h"
#include "agent/http/encoding.h"
#include "agent/http/proxy_backend.h"
#include "agent/http/subscription.h"
#include "agent/http/waiters.h"
#include "agent/http/watches.h"
#include "api/api.h"
#include "api/http_ports.h"
#include "api/request.h"
#include "api/routes.h"
#include "identity/attempts.h"

namespace muster::agent {

// As Request::snapshot().
[[nodiscard]] Result<std::string> snapshot_of(const View& view);

class Handlers {
 public:
  Handlers(HttpPorts ports, const CivetwebServer::Options& options);

  int serve(Exchange& exchange);  // answers, and returns the status
  // ProxyBackend::shortcut. It takes the read of one key that may be answered and waits for no
  // news: of these there are the most, and their answers are small. This outlives what it returns.
  ProxyBackend::Compose shortcut(const std::string& request, std::function<void()> ready);
  void begin_shortcuts();
  // Those of ProxyBackend.
  [[nodiscard]] bool is_overloaded() const { return 2 * watching_ >= CivetwebServer::kWatchingMax; }
  void abandoned(std::set<std::uint16_t> ports);
  [[nodiscard]] const std::function<bool()>& is_transferring() const {
    return ports_.is_transferring;
  }
  void published(const std::shared_ptr<const View>& view) { watches_.published(view); }
  // Ends every wait; returns when the requests have their answers, or after `patience`.
  void stop(Duration patience) {
    subscription_.stop();
    waiters_->stop(patience);
  }

 private:
  // One of a bounded number of requests, for as long as it lives.
  class Admission {
   public:
    Admission(std::atomic<int>& count, int max) : count_(count), granted_(++count <= max) {}
    ~Admission() { --count_; }
    Admission(const Admission&) = delete;
    Admission& operator=(const Admission&) = delete;
    [[nodiscard]] bool granted() const { return granted_; }

   private:
    std::atomic<int>& count_;
    bool granted_;
  };
  // One that has a route, as who answers it sees it.
  struct OpenRequest final : Request {
    OpenRequest(Handlers& by, Exchange& from, const Route& its_route)
        : Request(by.ports_, its_route), handlers(by), exchange(from) {}
    [[nodiscard]] std::string_view path() const override { return exchange.path(); }
    [[nodiscard]] std::string_view raw_query() const override { return exchange.query(); }
    [[nodiscard]] std::string_view header(const char* field) const override {
      return exchange.header(field);
    }
    Result<Outcome> propose(CommandBody command, std::string command_id) override;
    ApiResponse read(ReadRequest asked_for) override { return handlers.ask(asked_for); }
    Result<ReadAnswer> newest_state() override;
    ApiResponse operate(Task task) override;
    ApiResponse follow(LiveTopics topics) override { return handlers.live(*this, topics); }
    [[nodiscard]] Result<ApplyManifest> workloads() const override;
    [[nodiscard]] alerting::WholeMatch whole_match() const override;
    [[nodiscard]] Result<std::string> snapshot(const View& view) const override;

    Handlers& handlers;
    Exchange& exchange;
    std::uint64_t asked = 0;     // of a change: Command::asked
    std::size_t body_bytes = 0;  // as read: a command may take the body
    bool may_join = false;       // it has a join token that is good, as far as is known here
  };

  struct AuditTrail {  // what is known of a request when it has its answer
    Caller caller;
    std::string id;
    std::string subject;
    bool recorded = false;   // a failure to prove something, of which there were not too many
    bool tentative = false;  // a refusal is not counted: the request comes again
  };
  struct KeyRead;

  ApiResponse answer(Exchange& exchange, AuditTrail& trail);
  // The refusal, or nothing and the request.
  std::optional<ApiResponse> admit(Exchange& exchange, AuditTrail& trail,
                                   std::optional<OpenRequest>& request);
  int finish(Exchange& exchange, const AuditTrail& trail, const std::function<ApiResponse()>& make);
  enum class Asking : std::uint8_t { Read, Change };
  Error no_answer(Asking asked = Asking::Read, Duration waited = {});
  template <class Value, class Ask>
  Result<Value> wait_for(Asking asking, Duration patience, Ask ask,
                         const std::function<bool()>& waits_longer = {});

  // --- who asks: handlers_callers.cpp ---
  [[nodiscard]] bool misdirected(const Exchange& exchange, const Route& route);
  Result<Caller> authenticate(const Exchange& exchange);
  std::optional<ApiResponse> authorize(const Exchange& exchange, const Route& route,
                                       AuditTrail& trail);
  std::optional<ApiResponse> authorize_again(const OpenRequest& request);
  std::optional<ApiResponse> only_at_masters(const Exchange& exchange, const Route& route);
  std::optional<ApiResponse> must_wait(const Exchange& exchange);
  std::optional<ApiResponse> failed(const Exchange& exchange, AuditTrail& trail);
  ApiResponse join(OpenRequest& request, AuditTrail& trail);
  std::optional<ApiResponse> admit_joining(OpenRequest& request);
  void audit(const Exchange& exchange, const AuditTrail& trail, int status);

  // --- reads ---
  ApiResponse read(OpenRequest& request);
  ApiResponse own_read(const OpenRequest& request);
  ApiResponse cluster_read(const OpenRequest& request);
  ApiResponse read_without_quorum(const OpenRequest& request);
  ApiResponse stale_read(const OpenRequest& request, const std::string& query);
  std::optional<ApiResponse> forwarded_wait(const OpenRequest& request, Blocking& held,
                                            const std::string& query);
  ApiResponse ask(const ReadRequest& read);
  ApiResponse answer_from(std::optional<Result<ReadAnswer>> got, const ReadRequest& read);

  std::optional<ApiResponse> await_change(const OpenRequest& request, Blocking& held);

  // --- changes: handlers_changes.cpp ---
  ApiResponse change(OpenRequest& request);

  // --- server-sent events: handlers_streams.cpp ---
  [[nodiscard]] bool is_abandoned(const OpenRequest& request);
  ApiResponse stream(OpenRequest& request);
  ApiResponse live(const OpenRequest& request, LiveTopics topics);
  ApiResponse ask_live(const OpenRequest& request, std::string query, bool here);
  ApiResponse batch(const OpenRequest& request, const std::string& cursor, Blocking& read,
                    bool wait);
  ApiResponse first_batch(const OpenRequest& request, std::string& cursor, Blocking& read);

  // So long a forwarded read waits for news before it is asked again; masters hold it longer.
  static constexpr Duration kForwardedWait = std::chrono::seconds(3);

  HttpPorts ports_;
  CivetwebServer::Options options_;
  std::shared_ptr<Waiters> waiters_ = std::make_shared<Waiters>();
  Watches watches_;
  Subscription subscription_{ports_};
  Encoding encoding_;
  std::vector<std::pair<ReadRequest, Done<ReadAnswer>>> shortcuts_;  // the front's thread
  std::atomic<int> waiting_{0};                                      // for the control thread
  std::atomic<int> watching_{0};                                     // for news
  std::counting_semaphore<> making_{4};                              // of answers from the state
  std::mutex abandoned_mutex_;
  std::set<std::uint16_t> abandoned_;
  std::mutex attempts_mutex_;
  identity::Attempts attempts_;
};

// What `ask` has somebody put into the slot that it is given; it fails as that fails, or when
// nothing came in time.
template <class Value, class Ask>
Result<Value> Handlers::wait_for(Asking asking, Duration patience, Ask ask,
                                 const std::function<bool()>& waits_longer) {
  Asking asked = Asking::Read;  // what was never passed on has changed nothing
  const auto pass_on = [&](const auto& slot) {
    asked = asking;
    ask([slot](Result<Value> value) { slot->put(std::move(value)); });
  };
  auto got = waiters_->wait<Result<Value>>(patience, pass_on, waits_longer);
  if (got) return std::move(*got);
  return tl::unexpected<Error>(no_answer(asked, patience));
}

}  // namespace muster::agent
