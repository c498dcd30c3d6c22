// Delivers notifications to receivers, over HTTP or by mail.
//
// A driver (libcurl; reads secret files). It never retries; its callers decide about that. A 2xx
// status counts as delivered whatever happens to the response body, unless Slack reports an error
// in the body. Only 307 and 308 redirects within the same host are followed. Other redirects are
// named in DeliveryOutcome::error, with anything that looks like a secret removed.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

#include "alerting/delivery.h"
#include "alerting/receivers/curl_mail.h"
#include "alerting/receivers/curl_messages.h"
#include "alerting/receivers/curl_oauth.h"
#include "base/io/curl_transfers.h"
#include "base/io/posix_workers.h"

namespace muster::alerting {

class CurlNotifier {
 public:
  using Done = std::function<void(DeliveryOutcome)>;

  CurlNotifier() = default;
  // Drops the deliveries in flight within about a second.
  ~CurlNotifier() { stopping_ = true; }
  CurlNotifier(const CurlNotifier&) = delete;
  CurlNotifier& operator=(const CurlNotifier&) = delete;

  // Returns immediately. Each message is built on its own thread, because that reads files and may
  // take milliseconds. `done` is called once, on any thread, unless this object is destroyed first.
  // Only one thread may call this function.
  void deliver(Deliver order, const Done& done);

 private:
  struct DeferredRecipients {  // Recipients that the server deferred while it accepted the mail for
                               // others.
    std::vector<std::string> recipients;
    WallTime since{};
  };
  struct Exchange {  // The sequence of requests of one delivery.
    Integration to;
    HttpMessage message;
    std::optional<AccessToken> token;
    Done done;
  };
  void start(HttpRequest request, const std::shared_ptr<Exchange>& exchange,
             std::function<void(DeliveryOutcome)> then);
  void on_answer(const std::shared_ptr<Exchange>& exchange, DeliveryOutcome outcome);
  [[nodiscard]] DeliveryOutcome send_to_remaining(Mail mail, const Integration& how);
  void carry_out(const Deliver& order, const Done& done);

  std::atomic<bool> stopping_ = false;
  std::mutex mutex_;
  std::map<std::string, DeferredRecipients> deferred_;  // by Mail::id; guarded by mutex_
  AccessTokens tokens_;
  CurlTransfers transfers_;
  PosixWorkers workers_;  // destroyed before the members that the workers use
};

}  // namespace muster::alerting
