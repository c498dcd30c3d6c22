#include "agent/http/civetweb_exchange.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include <civetweb.h>

#include "agent/net/posix_clock.h"
#include "base/text.h"

namespace muster::agent {
namespace {

constexpr std::size_t kDrainBytesMax = std::size_t{16} << 20;    // of a body that is not wanted
constexpr std::size_t kSkippedBytesMax = std::size_t{64} << 20;  // to reach the end of a body
constexpr std::size_t kJoinedBytesMax = std::size_t{64} << 10;
constexpr std::size_t kWriteBytesMax = std::size_t{1} << 20;

std::string_view view_of(const char* text) { return text == nullptr ? std::string_view() : text; }

// As long for every wrong guess.
bool same_secret(std::string_view given, std::string_view secret) {
  unsigned char difference = given.size() == secret.size() ? 0 : 1;
  for (std::size_t i = 0; i < given.size(); ++i) {
    const char expected = i < secret.size() ? secret[i] : '\0';
    difference = static_cast<unsigned char>(difference | (given[i] ^ expected));
  }
  return difference == 0;
}

}  // namespace

Exchange::Exchange(mg_connection* connection, std::string_view front) : connection_(connection) {
  const mg_request_info& info = *mg_get_request_info(connection);
  method_ = view_of(info.request_method);
  path_ = view_of(info.local_uri_raw);
  query_ = view_of(info.query_string);
  address_ = view_of(info.remote_addr);
  port_ = static_cast<std::uint16_t>(info.remote_port);
  head_.old = view_of(info.http_version) == "1.0";
  head_.fields.reserve(static_cast<std::size_t>(std::max(info.num_headers, 0)));
  for (int i = 0; i < info.num_headers; ++i) {
    head_.fields.emplace_back(view_of(info.http_headers[i].name),
                              view_of(info.http_headers[i].value));
  }
  unclear_ = check_framing(head_);
  last_ = head_.old || unclear_;
  waits_for_continue_ = !head_.old && has_header("Expect");
  if (!front.empty()) read_front(front);
}

Exchange::Exchange(HttpHead head, std::string_view front)
    : head_(std::move(head)),
      method_(head_.method),
      path_(head_.target.substr(0, head_.target.find('?'))),
      query_(head_.target.substr(std::min(head_.target.size(), path_.size() + 1))) {
  CHECK(head_.body == HttpBody::None);
  read_front(front);
}

void Exchange::read_front(std::string_view front) {
  bypassed_front_ = !same_secret(header("X-Muster-Front"), front);
  if (bypassed_front_) return;
  address_ = header("X-Muster-Peer-Address");
  is_own_node_ = has_header("X-Muster-Peer-Own-Node") && !has_header("Authorization");
  const std::string_view id = header("X-Muster-Peer-Uid");
  if (std::uint32_t number = 0;
      std::from_chars(id.data(), id.data() + id.size(), number).ec == std::errc())
    user_ = number;
  const auto role = parse_role(header("X-Muster-Peer-Role"));
  if (!role || header("X-Muster-Peer-Name").empty()) return;
  UserIdentity user;
  user.name = header("X-Muster-Peer-Name");
  user.role = *role;
  user.serial = header("X-Muster-Peer-Serial");
  user.cluster = header("X-Muster-Peer-Cluster");
  const std::string_view expires = header("X-Muster-Peer-Expires");
  std::int64_t milliseconds = 0;  // long ago, when it is not said
  std::from_chars(expires.data(), expires.data() + expires.size(), milliseconds);
  user.expires = WallTime(std::chrono::milliseconds(milliseconds));
  certificate_ = std::move(user);
}

const HttpField* Exchange::field(std::string_view name) const {
  const auto found =
      std::find_if(head_.fields.begin(), head_.fields.end(),
                   [&](const HttpField& one) { return equal_ignoring_case(one.first, name); });
  return found == head_.fields.end() ? nullptr : &*found;
}

std::string_view Exchange::header(const char* name) const {
  const HttpField* const found = field(name);
  return found == nullptr ? std::string_view() : found->second;
}

bool Exchange::has_header(const char* name) const { return field(name) != nullptr; }

RequestOrigin Exchange::sender(bool tls) const {
  return {has_header("Origin") ? std::optional(header("Origin")) : std::nullopt,
          header("Sec-Fetch-Site"), header("Host"), tls};
}

tl::expected<std::string, HttpRefusal> Exchange::body(std::size_t bytes_max, bool keeps_end) {
  const auto refuse = [this](int status, const char* why) {
    last_ = true;
    return tl::unexpected<HttpRefusal>(HttpRefusal{status, why});
  };
  const long long announced = mg_get_request_info(connection_)->content_length;
  const bool chunked = has_header("Transfer-Encoding");
  if (!chunked && !keeps_end && announced > static_cast<long long>(bytes_max))
    return refuse(413, "too large");
  std::string body;
  if (!chunked && announced <= 0) return body;  // without either field there is none
  const std::uint64_t whole = chunked ? 0 : static_cast<std::uint64_t>(announced);
  body.reserve(std::min<std::uint64_t>(whole, bytes_max));
  if (std::exchange(waits_for_continue_, false)) write("HTTP/1.1 100 Continue\r\n\r\n");
  std::array<char, 16 * 1024> bytes{};
  for (std::uint64_t total = 0; chunked || total < whole;) {
    const int got = mg_read(connection_, bytes.data(), bytes.size());
    if (got < 0) return refuse(400, "the request ended before its body did");
    if (got == 0 && chunked) break;  // the empty chunk
    if (got == 0) return refuse(408, "the rest of the body did not come in time");
    body.append(bytes.data(), static_cast<std::size_t>(got));
    total += static_cast<std::uint64_t>(got);
    if (body.size() <= bytes_max) continue;
    if (!keeps_end) return refuse(413, "too large");
    body.erase(0, body.size() - bytes_max);
    if (total <= kSkippedBytesMax) continue;
    last_ = true;
    break;
  }
  return body;
}

// What the client still sends is read and thrown away, so that it reads the answer and no reset.
void Exchange::drain() {
  if (waits_for_continue_) return;  // it sends nothing
  std::array<char, 16 * 1024> bytes{};
  std::size_t total = 0;
  while (total < kDrainBytesMax) {
    const int got = mg_read(connection_, bytes.data(), bytes.size());
    if (got <= 0) return;
    total += static_cast<std::size_t>(got);
  }
}

namespace {

std::string head_of(mg_connection* connection, const ApiResponse& response) {
  std::string out = "HTTP/1.1 " + std::to_string(response.status) + " ";
  out += mg_get_response_code_text(connection, response.status);
  out += "\r\nDate: " + http_date(wall_now());  // caches count an answer's age from it
  out += "\r\nContent-Type: ";
  out += response.content_type;
  out += "\r\nX-Content-Type-Options: nosniff\r\n";
  if (response.header("Cache-Control").empty()) out += "Cache-Control: no-store\r\n";
  for (const auto& [name, value] : response.headers) {
    out += name;
    out += ": ";
    out += value;
    out += "\r\n";
  }
  return out;
}

}  // namespace

void Exchange::answer(const ApiResponse& response, bool close) {
  if (response.status == 413) {
    drain();
    close = true;
  }
  std::string out = head_of(connection_, response);
  if (response.status != 304) {
    out += "Content-Length: " + std::to_string(response.body.size()) + "\r\n";
  }
  if (close || last_) {
    if (connection_ != nullptr) mg_disable_keep_alive(connection_);
    out += "Connection: close\r\n";
  }
  out += "\r\n";
  const bool with_body = method_ != "HEAD" && response.status != 304;
  // Headers and a small body leave in one write: civetweb's own way costs a delayed ACK a request.
  const bool joined = response.body.size() <= kJoinedBytesMax;
  if (with_body && joined) out += response.body;
  if (write(out) && with_body && !joined) write(response.body);
}

bool Exchange::begin_stream(const ApiResponse& head) {
  streams_ = true;
  mg_disable_keep_alive(connection_);
  std::string out = head_of(connection_, head);
  out += "Connection: close\r\n\r\n";
  const bool with_body = method_ != "HEAD";
  if (with_body) out += head.body;
  return write(out) && with_body;
}

bool Exchange::stream(std::string_view bytes) { return write(bytes); }

// A client that takes nothing for request_timeout_ms gets a part, which mg_write() counts and does
// not call an error: whatever came next would be taken for the rest.
bool Exchange::write(std::string_view bytes) {
  if (connection_ == nullptr) {
    written_ += bytes;
    return true;
  }
  while (!bytes.empty()) {
    const std::size_t size = std::min(kWriteBytesMax, bytes.size());
    if (mg_write(connection_, bytes.data(), size) != static_cast<int>(size)) {
      mg_disable_keep_alive(connection_);
      return false;
    }
    bytes.remove_prefix(size);
  }
  return true;
}

}  // namespace muster::agent
