#include "agent/http/asio_door_client.h"

#include <algorithm>
#include <utility>

#include <asio/post.hpp>

#include "agent/net/posix_clock.h"
#include "base/text.h"

namespace muster::agent {
namespace {

// Keys of TLS 1.2 are never changed: a connection ends long before one is worn out.
constexpr std::size_t kRequestsMax = 100'000;
constexpr std::string_view kHtmlType = "text/html; charset=utf-8";
constexpr std::string_view kPage =
    "<!DOCTYPE html>\n<html lang=\"en\"><head><title>muster</title></head>\n"
    "<body><h1>muster</h1><p><a href=\"/metrics\">Metrics</a></p></body></html>\n";

// The values of all fields of this name, as one list; `times`: how many there were.
std::string field(const HttpHead& head, std::string_view lower_name, int& times) {
  std::string out;
  times = 0;
  for (const auto& [name, value] : head.fields) {
    if (!equal_ignoring_case(name, lower_name)) continue;
    if (++times > 1) out += ", ";
    out += value;
  }
  return out;
}
std::string field(const HttpHead& head, std::string_view lower_name) {
  int times = 0;
  return field(head, lower_name, times);
}

std::string_view reason_of(int status) {
  switch (status) {
    case 200: return "OK";
    case 400: return "Bad Request";
    case 401: return "Unauthorized";
    case 404: return "Not Found";
    case 405: return "Method Not Allowed";
    case 408: return "Request Timeout";
    case 413: return "Content Too Large";
    case 429: return "Too Many Requests";
    case 503: return "Service Unavailable";
    default: return "Answer";
  }
}

std::string seconds_text(Duration wait) {
  return std::to_string(std::chrono::ceil<std::chrono::seconds>(wait).count());
}

}  // namespace

DoorClient::DoorClient(House& house, ConnectionPtr connection)
    : HttpConnection(house.server, std::move(connection)), house_(house) {
  linger_bytes_left_ = kLingerBytesMax;
}

void DoorClient::on_deadline() {
  if (busy_ || last_ || in_.empty()) return end();
  refuse(408, "the request did not come in time");
}

void DoorClient::end_after_answer() {
  keep_ = false;
  if (!busy_ && in_.empty()) end();
}

// --- a request ---
void DoorClient::next_request() {
  if (!keep_) return linger();  // that was decided while it was being answered
  busy_ = false;
  idle_since_ = control_now();
  // Who has been answered may stay; who has said nothing yet, or the half of it, may not for long.
  const bool rests = requests_ > 0 && in_.empty();
  set_timeout(rests ? house_.options.idle_patience : house_.options.client_patience);
  read_head();
}

void DoorClient::on_request(const HttpHead& head) {
  busy_ = true;
  deadline_ = kNever;  // from here it waits for us
  head_only_ = head.method == "HEAD";
  keep_ = keep_ && head.keep_alive && ++requests_ < kRequestsMax;
  if (head.body == HttpBody::Chunked || head.length > 0) {
    return refuse(413, "requests with a body are not taken here");
  }
  int times = 0;
  const std::string authorization = field(head, "authorization", times);
  if (times > 1) return refuse(400, "more than one Authorization field");
  method_ = head.method;
  const std::size_t mark = head.target.find('?');
  path_ = head.target.substr(0, mark);
  asked_.query = mark == std::string_view::npos ? "" : head.target.substr(mark + 1);
  asked_.accept = field(head, "accept");
  asked_.accept_encoding = field(head, "accept-encoding");
  asked_.timeout = field(head, "x-prometheus-scrape-timeout-seconds");
  in_.erase(0, head.bytes);  // `head` is gone with it
  if (house_.config->users.empty()) return serve();
  house_.auth.ask(house_.config, authorization, client_->peer(), standing_,
                  [self = shared_as<DoorClient>()](AsioBasicAuth::Verdict verdict, Duration wait) {
                    if (!self->client_->is_shut) self->judged(verdict, wait);
                  });
}

void DoorClient::judged(AsioBasicAuth::Verdict verdict, Duration wait) {
  using Verdict = AsioBasicAuth::Verdict;
  if (verdict == Verdict::Proved) return serve();
  ApiResponse response;
  if (verdict == Verdict::Busy) {
    response = problem(503, "busy", "too many passwords wait to be checked", "try again")
                   .with("Retry-After", seconds_text(wait));
  } else if (verdict == Verdict::MustWait) {
    response =
        problem(429, "too many failures", "too many requests from here failed authentication",
                "come again later, or ask from another address")
            .with("Retry-After", seconds_text(wait));
  } else {
    response = problem(401, "not authenticated",
                       verdict == Verdict::Wrong ? "no such user, or another password"
                                                 : "a name and a password are asked for",
                       "send those of one of the basic_auth_users")
                   .with("WWW-Authenticate", "Basic realm=\"muster metrics\", charset=\"UTF-8\"");
  }
  answer(std::move(response));
}

void DoorClient::serve() {
  if (path_ != "/metrics" && path_ != "/") {
    return answer(problem(404, "not found", "there is /metrics here, and at / a page that says so",
                          "ask the agent's own port for anything else"));
  }
  if (method_ != "GET" && !head_only_) {
    return answer(
        problem(405, "wrong method", "this takes GET and HEAD").with("Allow", "GET, HEAD"));
  }
  if (path_ == "/") return answer({200, std::string(kHtmlType), std::string(kPage)});
  scrape();
}

void DoorClient::scrape() {
  if (house_.scrapes == AsioMetricsDoor::kScrapesMax) {
    return answer(problem(503, "busy", "too many scrapes are under way", "try again in a second")
                      .with("Retry-After", "1"));
  }
  ++house_.scrapes;
  asio::post(house_.scrapers, [self = shared_as<DoorClient>(), &house = house_]() mutable {
    auto response = std::make_shared<ApiResponse>();
    try {
      *response = house.ports.scrape(self->asked_);
    } catch (const std::exception& error) {  // out of memory
      *response = problem(500, "internal error", error.what());
    }
    // The last to hold the client must be the loop, whose connection it has.
    asio::post(house.server.io(), [self = std::move(self), response = std::move(response), &house] {
      --house.scrapes;
      if (!self->client_->is_shut) self->answer(std::move(*response));
    });
  });
}

// --- its answer ---
void DoorClient::answer(ApiResponse response) {
  if (!head_only_ && !claim_answer(this, response.body.size()))
    response = problem(503, "busy", kNoRoomForAnswer).with("Retry-After", "1");
  const auto& headers = house_.config->headers;
  out_ = "HTTP/1.1 " + std::to_string(response.status) + " ";
  const auto line = [this](std::string_view name, std::string_view value) {
    out_ += name;
    out_ += ": ";
    out_ += value;
    out_ += "\r\n";
  };
  out_ += reason_of(response.status);
  out_ += "\r\n";
  line("Content-Type", response.content_type);
  line("Content-Length", std::to_string(response.body.size()));
  line("Cache-Control", "no-store");
  const bool said = std::any_of(headers.begin(), headers.end(), [](const auto& one) {
    return one.first == "X-Content-Type-Options";
  });
  if (!said) line("X-Content-Type-Options", "nosniff");
  for (const auto& [name, value] : headers) line(name, value);
  for (const auto& [name, value] : response.headers) line(name, value);
  if (!keep_) line("Connection", "close");
  out_ += "\r\n";
  if (!head_only_) out_ += response.body;
  last_ = !keep_;
  set_client_timeout();
  flush();
}

void DoorClient::refuse(int status, const std::string& why) {
  busy_ = true;
  keep_ = false;
  answer(problem(status, "refused", why));
}

void DoorClient::on_flushed() {
  out_.shrink_to_fit();
  release_answer();
  // Not from here: who sends many requests at once would make the stack as deep as they are many.
  asio::post(server_.io(), [self = shared_as<DoorClient>()] {
    if (!self->client_->is_shut) self->next_request();
  });
}

}  // namespace muster::agent
