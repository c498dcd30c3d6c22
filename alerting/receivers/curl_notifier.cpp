#include "alerting/receivers/curl_notifier.h"

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <system_error>
#include <utility>

#include "alerting/receivers/curl_answers.h"
#include "alerting/receivers/curl_mail.h"
#include "alerting/receivers/curl_messages.h"
#include "alerting/receivers/curl_receiver_kind.h"
#include "base/io/posix_file.h"
#include "base/problem.h"

namespace muster::alerting {
namespace {

// Only the first line of a response, or a short JSON body, is used.
constexpr std::size_t kAnswerBytesMax = std::size_t{64} << 10;
constexpr std::size_t kSecretBytesMax = 16384;
constexpr auto kDeferralMax = std::chrono::minutes(15);
constexpr auto kFollowUpMax = std::chrono::seconds(2);
constexpr std::size_t kThreadsMax = 64;

// Reads each secret file into Secret::text, without the surrounding white space that editors leave.
Result<Integration> with_secrets(Integration to) {
  for (Secret* secret : secrets_of(to)) {
    if (secret->file.empty()) continue;
    std::string& text = secret->text;
    if (!read_file(secret->file, kSecretBytesMax, text)) {
      return fail(Code::NotFound, "cannot read " + secret->file +
                                      " on this master: " + std::generic_category().message(errno));
    }
    if (text.starts_with("\xEF\xBB\xBF")) text.erase(0, 3);
    text.erase(text.find_last_not_of(" \t\r\n") + 1);
    text.erase(0, text.find_first_not_of(" \t\r\n"));
    if (text.empty() || !one_line_text(text))
      return fail(Code::InvalidArgument, secret->file + " is not one line of text");
  }
  return to;
}

DeliveryOutcome with_remark(DeliveryOutcome outcome, const std::string& remark) {
  if (!remark.empty()) outcome.error += (outcome.error.empty() ? "" : "; ") + remark;
  return outcome;
}

}  // namespace

// A server may defer some recipients and accept others, as with greylisting. A retry goes only to
// the deferred recipients, so the others get the mail once.
DeliveryOutcome CurlNotifier::send_to_remaining(Mail mail, const Integration& how) {
  std::unique_lock lock(mutex_);
  std::erase_if(deferred_, [&](const auto& one) {
    return std::chrono::abs(mail.at - one.second.since) > 2 * kDeferralMax;
  });
  auto known = deferred_.extract(mail.id);
  lock.unlock();
  DeferredRecipients rest = known ? std::move(known.mapped()) : DeferredRecipients{{}, mail.at};
  if (known) mail.only = rest.recipients;
  std::vector<std::string> deferred;
  DeliveryOutcome outcome = send_mail(mail, how, stopping_, deferred);
  if (succeeded(outcome.status)) rest.recipients = std::move(deferred);
  if (rest.recipients.empty()) return outcome;
  const bool given_up = is_rejection(outcome.status) || mail.at - rest.since >= kDeferralMax;
  outcome.status = given_up ? 200 : 0;
  lock.lock();
  if (!given_up) deferred_.emplace(mail.id, std::move(rest));
  return outcome;
}

void CurlNotifier::start(HttpRequest request, const std::shared_ptr<Exchange>& exchange,
                         std::function<void(DeliveryOutcome)> then) {
  request.body_bytes_max = kAnswerBytesMax;
  request.status_is_enough = !receiver_kind(exchange->to.channel).needs_success_body;
  transfers_.start(std::move(request), [exchange, then = std::move(then)](const HttpOutcome& got) {
    then(delivery_outcome(got, exchange->to));
  });
}

void CurlNotifier::on_answer(const std::shared_ptr<Exchange>& exchange, DeliveryOutcome outcome) {
  HttpMessage& message = exchange->message;
  if (outcome.status == 400 && message.plain) {
    HttpRequest plain = std::move(*message.plain);
    message.plain.reset();
    return start(std::move(plain), exchange,
                 [this, exchange, why = outcome.error](DeliveryOutcome next) {
                   if (succeeded(next.status))
                     next.error = "its markup was refused, so the default text was used: " + why;
                   on_answer(exchange, std::move(next));
                 });
  }
  if (outcome.status == 401 && exchange->token) {
    tokens_.forget(exchange->token->text);
    if (exchange->token->is_reused) outcome.status = 0;  // retry with a new token
  }
  if (!succeeded(outcome.status) || message.follow_ups.empty())
    return exchange->done(with_remark(std::move(outcome), message.problems));
  HttpRequest next = std::move(message.follow_ups.front());
  message.follow_ups.erase(message.follow_ups.begin());
  next.timeout = std::min<Duration>(next.timeout, kFollowUpMax);
  start(std::move(next), exchange, [this, exchange, outcome](const DeliveryOutcome& more) {
    const std::string remark = succeeded(more.status) ? "" : "an update failed: " + more.error;
    on_answer(exchange, with_remark(outcome, remark));
  });
}

void CurlNotifier::carry_out(const Deliver& order, const Done& done) {
  if (!order.to->config_error.empty()) return done({400, {}, order.to->config_error});
  Result<Integration> to = with_secrets(*order.to);
  if (!to) return done({0, {}, to.error().text});
  if (to->channel == Channel::Email) {
    const Mail mail = mail_for(*to, order.notification);
    DeliveryOutcome outcome = with_remark(send_to_remaining(mail, *to), mail.problems);
    if (!stopping_) done(std::move(outcome));
    return;
  }
  std::optional<AccessToken> token;
  if (const std::optional<OAuth2>& client = to->oauth2) {
    const Result<AccessToken> got = tokens_.token(*client, to->timeout, stopping_);
    if (stopping_) return;
    if (!got) return done({0, {}, without_secrets(got.error().text, *to)});
    token = *got;
    to->credentials.text = got->text;
  }
  Result<HttpMessage> message = message_for(*to, order.notification);
  if (!message) return done({0, {}, message.error().text});
  message->problems = without_secrets(std::move(message->problems), *to);
  const auto exchange = std::make_shared<Exchange>(
      Exchange{std::move(*to), std::move(*message), std::move(token), done});
  start(std::move(exchange->message.request), exchange,
        [this, exchange](DeliveryOutcome outcome) { on_answer(exchange, std::move(outcome)); });
}

void CurlNotifier::deliver(Deliver order, const Done& done) {
  // Mail and token requests block their thread while they wait, so half of the threads are reserved
  // for other deliveries.
  const std::size_t most =
      order.to->channel == Channel::Email || order.to->oauth2 ? kThreadsMax / 2 : kThreadsMax;
  if (workers_.busy() >= most) return done({0, {}, "too many notifications are under way"});
  const Status begun = workers_.run([this, order = std::move(order), done] {
    try {
      carry_out(order, done);
    } catch (const std::exception& error) {
      done({0, {}, std::string("cannot build the message: ") + error.what()});
    }
  });
  if (!begun) done({0, {}, begun.error().text});
}

}  // namespace muster::alerting
