#include "agent/http/asio_http_connection.h"

#include <algorithm>
#include <utility>

#include <asio/post.hpp>

#include "agent/net/posix_clock.h"
#include "agent/net/posix_socket.h"

namespace muster::agent {
namespace {

constexpr Duration kLingerTimeout = std::chrono::seconds(2);

}  // namespace

HttpConnection::HttpConnection(AsioHttpServer& server, ConnectionPtr connection)
    : server_(server), client_(std::move(connection)) {
  if (!client_->channel) client_->channel.emplace(client_->socket.native_handle());
}

void HttpConnection::end() {
  if (client_->is_shut) return;
  const auto self = shared_from_this();
  client_->shut();
  release_answer();
  shared_out_.reset();
  on_end();
  server_.connections_.erase(this);
}

void HttpConnection::check_deadline(Instant now) {
  if (now >= deadline_ && !client_->is_shut) on_deadline();
}

void HttpConnection::set_timeout(Duration timeout) {
  deadline_ = std::min(control_now() + timeout, deadline_max_);
  server_.sweep_by(deadline_);
}

void HttpConnection::report_bad_request(const std::string& why) const {
  if (server_.options_.on_dropped) server_.options_.on_dropped("bad_request", why, client_->peer());
}

void HttpConnection::resume_on(Connection& connection, Channel::Outcome wanted, Step then) {
  connection.await(wanted, [self = shared_from_this(), then](const asio::error_code& error) {
    if (!error && !self->client_->is_shut) (*self.*then)();
  });
}

bool HttpConnection::read_more(Step then) {
  const Channel::Outcome outcome = client_->read_into(in_, scratch());
  if (outcome == Channel::Outcome::Done) return true;
  if (outcome != Channel::Outcome::Ended) {
    resume_on(*client_, outcome, then);
  } else if (lingering_ || !is_amid_request()) {
    end();
  } else {
    refuse(400, "the request is incomplete: nothing was done");
  }
  return false;
}

void HttpConnection::read_head() {
  while (true) {
    if (in_.empty()) {
      if (!read_more(&HttpConnection::read_head)) return;
      set_client_timeout();
    }
    const ParsedHead head = parse_request_head(in_, reading_);
    if (!head) {
      report_bad_request(head.error().why);
      return refuse(head.error().status, head.error().why);
    }
    if (*head) return on_request(**head);
    if (!read_more(&HttpConnection::read_head)) return;
  }
}

void HttpConnection::flush() {
  writing_ = false;
  const std::string_view bytes = shared_out_ ? *shared_out_ : out_;
  std::size_t sent = std::exchange(shared_sent_, 0);
  while (sent < bytes.size()) {
    const Channel::Step step = client_->channel->write(bytes.substr(sent));
    if (step.outcome == Channel::Outcome::Ended) return end();
    if (step.outcome != Channel::Outcome::Done) {
      if (shared_out_) {
        shared_sent_ = sent;
      } else {
        out_.erase(0, sent);
      }
      writing_ = true;
      set_client_timeout();
      return resume_on(*client_, step.outcome, &HttpConnection::flush);
    }
    sent += step.bytes;
    if (claim_) claim_->on_read(control_now());
  }
  out_.clear();
  if (std::exchange(shared_out_, nullptr)) release_answer();
  last_ ? linger() : on_flushed();
}

bool HttpConnection::claim_answer(const void* identity, std::size_t bytes) {
  static AnswerBudget budget;
  release_answer();
  if (bytes <= AnswerBudget::kFreeBytes) return true;
  // Keep the kernel's send buffer small. Otherwise it would hold megabytes, and a client that is
  // reading would look stalled for a long time.
  keep_little_unsent(client_->socket.native_handle());
  const auto evict = [&io = server_.io(), weak = weak_from_this()] {
    asio::post(io, [weak] {
      if (const auto self = weak.lock()) self->end();
    });
  };
  claim_ = budget.claim({identity, bytes, evict}, control_now());
  return claim_ != nullptr;
}

void HttpConnection::send(std::shared_ptr<const std::string> bytes) {
  shared_out_ = std::move(bytes);
  flush();
}

// Closing a connection with unread input resets it, and the client may then lose the response. So
// further input is read and discarded for a short time.
void HttpConnection::linger() {
  if (!std::exchange(lingering_, true)) {
    set_timeout(kLingerTimeout);
    client_->end_sending();
  }
  while (linger_bytes_left_ != 0) {
    in_.clear();
    if (!read_more(&HttpConnection::linger)) return;
    linger_bytes_left_ -= std::min(linger_bytes_left_, in_.size());
  }
  end();
}

}  // namespace muster::agent
