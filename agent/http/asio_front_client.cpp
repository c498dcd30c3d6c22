#include "agent/http/asio_front_client.h"

#include <algorithm>
#include <utility>

#include <asio/post.hpp>

#include "agent/http/asio_tls_front.h"
#include "agent/net/posix_clock.h"
#include "agent/net/posix_socket.h"
#include "api/api.h"
#include "base/hosts.h"

namespace muster::agent {
namespace {

constexpr Duration kIdlePatience = std::chrono::seconds(60);  // between two requests
constexpr std::size_t kPieceMax = std::size_t{32} << 10;      // carried at a time
constexpr std::size_t kGatheredMax = std::size_t{64} << 10;   // of a body, before its turn
// Each byte of a body extends its deadline, so a large body can arrive at 1 Mbit/s.
constexpr Duration kTimePerByte = std::chrono::microseconds(8);

}  // namespace

void FrontClient::Inbox::post(std::function<void()> task) {
  const std::lock_guard lock(mutex_);
  if (io_ != nullptr) asio::post(*io_, std::move(task));
}

void FrontClient::Inbox::close() {
  const std::lock_guard lock(mutex_);
  io_ = nullptr;
}

FrontClient::FrontClient(House& house, ConnectionPtr connection,
                         std::vector<std::pair<std::string, std::string>> claims)
    : HttpConnection(house.server, std::move(connection)),
      house_(house),
      claims_(std::move(claims)) {
  if (tls() == nullptr) reading_ = Reading::Lenient;
}

bool FrontClient::certified() const {
  return std::any_of(claims_.begin(), claims_.end(),
                     [](const auto& claim) { return claim.first == "X-Muster-Peer-Name"; });
}

void FrontClient::on_deadline() {
  const ProxyBackend& server = house_.options.server;
  if (compose_ && server.is_transferring && server.is_transferring())
    return set_timeout(server.shortcut_timeout);
  if (compose_) return compose();
  if (last_ || !out_.empty()) return end();
  if (waits_for_turn_) return refuse(503, "too many requests wait here: try again");
  if (upstream_ != nullptr || (in_.empty() && request_.done())) return end();
  refuse(408, "the request did not come in time");
}

std::optional<std::uint16_t> FrontClient::note_if_gone() {
  if (upstream_ == nullptr || !sent_ || !peer_has_gone(client_->socket.native_handle()))
    return std::nullopt;
  asio::error_code error;
  const std::uint16_t port = upstream_->socket.local_endpoint(error).port();
  if (error) return std::nullopt;  // it is broken, which pump_down() finds
  gone_ = true;
  return port;
}

void FrontClient::on_end() {
  house_.upstream.forget(this);
  if (upstream_ != nullptr) house_.upstream.discard(std::exchange(upstream_, nullptr));
}

// --- a request, on its way to the server ---
void FrontClient::next_request() {
  head_only_ = false;
  deadline_max_ = kNever;
  set_timeout(kIdlePatience);
  read_head();
}

void FrontClient::on_request(const HttpHead& head) {
  std::vector<HttpField> more;
  more.reserve(claims_.size());
  for (const auto& [name, value] : claims_) more.emplace_back(name, value);
  up_ = relayed_head(head, more);
  request_ = HttpBodyReader(head);
  chunked_up_ = head.body == HttpBody::Chunked;
  keep_client_ = head.keep_alive;
  head_only_ = head.method == "HEAD";
  only_reads_ = head.method == "GET";
  sent_ = in_body_ = false;
  const bool wants_continue = head.wants_continue;
  const bool bodiless = head.body == HttpBody::None;
  in_.erase(0, head.bytes);  // `head` is gone with it
  if (bodiless && take_shortcut()) return;
  if (wants_continue) {
    out_ = "HTTP/1.1 100 Continue\r\n\r\n";
    flush();
    if (client_->is_shut) return;
  }
  deadline_max_ = control_now() + house_.options.body_patience;
  gather();
}

bool FrontClient::take_shortcut() {
  const ProxyBackend& server = house_.options.server;
  if (!server.shortcut) return false;
  compose_ = server.shortcut(
      up_,
      [inbox = house_.inbox, weak = std::weak_ptr(shared_as<FrontClient>()), n = ++shortcuts_] {
        inbox->post([weak, n] {
          if (const auto self = weak.lock(); self && self->shortcuts_ == n) self->compose();
        });
      });
  if (!compose_) return false;
  if (!std::exchange(house_.begins_shortcuts, true)) {
    house_.inbox->post([&house = house_] {
      house.begins_shortcuts = false;
      house.options.server.begin_shortcuts();
    });
  }
  up_.clear();
  sent_ = true;
  set_timeout(server.shortcut_timeout);
  return true;
}

void FrontClient::compose() {
  if (!compose_ || client_->is_shut) return;
  const auto self = shared_from_this();
  answer_ = std::exchange(compose_, nullptr)();
  if (take_answer()) flush();
}

// The server gives a thread to a request as soon as it begins: so a small one is passed on when it
// is whole, however slowly it came.
void FrontClient::gather() {
  while (true) {
    if (!take_body(kGatheredMax)) return;
    if (request_.done() || up_.size() >= kGatheredMax) break;
    set_client_timeout();
    if (!read_more(step(&FrontClient::gather))) return;
  }
  set_timeout(house_.options.turn_patience);
  waits_for_turn_ = true;
  server_.sweep_by(control_now() + AsioUpstream::kIdle / 2);
  house_.upstream.acquire(this, request_.done() ? "" : client_of(client_->peer().host),
                          [self = shared_as<FrontClient>()](const ConnectionPtr& upstream) {
                            self->on_upstream(upstream);
                          });
}

bool FrontClient::take_body(std::size_t bytes_max) {
  std::size_t used = 0;
  while (!request_.done() && up_.size() < bytes_max) {
    const auto piece = request_.take(std::string_view(in_).substr(used));
    if (!piece) {
      report_bad_request(piece.error().why);
      refuse(piece.error().status, piece.error().why + ": nothing was done");
      return false;
    }
    if (piece->used == 0) break;
    used += piece->used;
    if (!piece->payload.empty()) {
      up_ += chunked_up_ ? chunk_of(piece->payload) : std::string(piece->payload);
    }
  }
  in_.erase(0, used);
  if (deadline_max_ != kNever) deadline_max_ += kTimePerByte * static_cast<Duration::rep>(used);
  return true;
}

void FrontClient::on_upstream(const ConnectionPtr& upstream) {
  if (client_->is_shut) {
    if (upstream != nullptr) house_.upstream.release(upstream);
    return;
  }
  waits_for_turn_ = false;
  if (upstream == nullptr) return refuse(503, "this agent is starting or stopping: try again");
  upstream_ = upstream;
  keep_upstream_ = true;
  if (!fill_up()) return;
  pump_up();
  if (upstream_ != nullptr) await_answer();
}

void FrontClient::pump_up() {
  while (upstream_ != nullptr) {
    if (up_.empty()) {
      if (sent_) return;
      if (!fill_up()) return;
      continue;
    }
    const Channel::Step written = upstream_->channel->write(up_);
    // What the server has answered is worth more than that it does not read on.
    if (written.outcome == Channel::Outcome::Ended) return;
    if (written.outcome != Channel::Outcome::Done) {
      set_client_timeout();
      return resume_on(*upstream_, written.outcome, step(&FrontClient::pump_up));
    }
    up_.erase(0, written.bytes);
  }
}

bool FrontClient::fill_up() {
  if (!take_body(kPieceMax)) return false;
  if (request_.done()) {
    if (chunked_up_) up_ += chunk_of("");
    sent_ = true;
    deadline_ = deadline_max_ = kNever;  // the server's own limits hold from here
    return true;
  }
  if (!up_.empty()) return true;
  set_client_timeout();
  return read_more(step(&FrontClient::pump_up));
}

// --- its answer ---
void FrontClient::await_answer() {
  if (std::exchange(awaiting_, true)) return;
  resume_on(*upstream_, Channel::Outcome::WantsRead, step(&FrontClient::pump_down));
}

void FrontClient::pump_down() {
  awaiting_ = false;
  if (upstream_ == nullptr || writing_) return;
  const Channel::Outcome outcome = upstream_->read_into(answer_, scratch());
  if (outcome == Channel::Outcome::Ended) return answer_ended();
  if (outcome != Channel::Outcome::Done) return await_answer();
  if (!take_answer()) return;
  if (in_body_ && reply_.done()) give_back();  // whoever reads slowly holds no thread of the server
  flush();
}

bool FrontClient::take_answer() {
  while (!in_body_) {
    const ParsedHead head = parse_answer_head(answer_, head_only_);
    if (!head) {
      refuse(502, "the HTTP server behind the TLS proxy: " + head.error().why);
      return false;
    }
    if (!*head) return true;
    const std::size_t bytes = (*head)->bytes;
    if ((*head)->status >= 200) {
      // A thread of the server holds it. A change has been made, so its answer is never refused.
      if (!claim_answer(this, (*head)->bodiless ? 0 : (*head)->length) && only_reads_) {
        refuse(503, kNoRoomForAnswer);
        return false;
      }
      in_body_ = true;
      reply_ = HttpBodyReader(**head);
      chunked_down_ = (*head)->body == HttpBody::Chunked && !(*head)->bodiless;
      keep_upstream_ = (*head)->keep_alive;
      const bool head_of_stream = head_only_ && (*head)->body == HttpBody::None && !keep_upstream_;
      keep_client_ = keep_client_ && sent_ && !reply_.until_close() && !head_of_stream;
      std::vector<HttpField> more;
      if (!keep_client_) more.emplace_back("Connection", "close");
      out_ += relayed_head(**head, more);
    }
    answer_.erase(0, bytes);
  }
  std::size_t used = 0;
  while (!reply_.done()) {
    const auto piece = reply_.take(std::string_view(answer_).substr(used));
    if (!piece) {
      end();  // its head has gone: nothing else can be said
      return false;
    }
    if (piece->used == 0) break;
    used += piece->used;
    if (!piece->payload.empty()) {
      out_ += chunked_down_ ? chunk_of(piece->payload) : std::string(piece->payload);
    }
    if (reply_.done() && chunked_down_) out_ += chunk_of("");
  }
  answer_.erase(0, used);
  return true;
}

void FrontClient::on_flushed() {
  if (in_body_ && reply_.done()) return finish();
  if (upstream_ == nullptr) return;  // it was a "100 Continue"
  if (sent_) deadline_ = kNever;
  await_answer();
}

// The server has closed the connection.
void FrontClient::answer_ended() {
  if (in_body_ && reply_.until_close()) {
    last_ = true;
    return flush();
  }
  if (in_body_) return end();  // cut short: so is what the client gets
  refuse(502,
         "the HTTP server behind the TLS proxy closed the connection: it may or may not have been "
         "done");
}

void FrontClient::give_back() {
  const ConnectionPtr upstream = std::exchange(upstream_, nullptr);
  release_answer();
  if (upstream == nullptr) return;
  if (keep_upstream_ && !gone_ && sent_ && up_.empty() && answer_.empty()) {
    house_.upstream.release(upstream);
  } else {
    house_.upstream.discard(upstream);
  }
  up_.clear();
  answer_.clear();
}

void FrontClient::finish() {
  give_back();
  in_body_ = false;
  if (!sent_) {  // it was refused before its body was whole
    last_ = true;
    return linger();
  }
  if (!keep_client_) return end();
  next_request();
}

void FrontClient::refuse(int status, const std::string& why) {
  house_.upstream.forget(this);
  waits_for_turn_ = false;
  deadline_max_ = kNever;
  if (upstream_ != nullptr) house_.upstream.discard(std::exchange(upstream_, nullptr));
  if (in_body_ || last_) return end();
  ApiResponse refusal = problem(status, "refused", why);
  if (status == 503) refusal.with("Retry-After", "1");
  out_ += last_answer(refusal, head_only_);
  last_ = true;
  set_client_timeout();
  if (!writing_) flush();
}

}  // namespace muster::agent
