// What came as one HTTP request, and how is it answered?
//
// A part of agent/http/civetweb_server.h: the only part that touches a connection. One thread, for
// as long as the request lasts. Everything in it is outside data.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "agent/net/http_head.h"
#include "api/response.h"
#include "api/web_ui.h"
#include "base/model/identity.h"

struct mg_connection;

namespace muster::agent {

class Exchange {
 public:
  // `front`: the secret of the process's own TLS front; empty: there is none.
  Exchange(mg_connection* connection, std::string_view front);
  // Without a connection, of a request without a body. What `head` points into must outlive it.
  Exchange(HttpHead head, std::string_view front);
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  [[nodiscard]] std::string_view method() const { return method_; }
  [[nodiscard]] std::string_view path() const { return path_; }  // as it came, percent-encoded
  [[nodiscard]] std::string_view query() const { return query_; }
  [[nodiscard]] std::string_view header(const char* name) const;  // empty: it has none
  [[nodiscard]] bool has_header(const char* name) const;
  [[nodiscard]] RequestOrigin sender(bool tls) const;
  // Where the client is, numeric, without a port.
  [[nodiscard]] const std::string& address() const { return address_; }
  // From which the connection came: one of the front's. 0: it has none.
  [[nodiscard]] std::uint16_t port() const { return port_; }
  // That the client proved to have, in front of this server.
  [[nodiscard]] const std::optional<UserIdentity>& certificate() const { return certificate_; }
  // The client has shown this node's own certificate, and no token.
  [[nodiscard]] bool is_own_node() const { return is_own_node_; }
  // Of a client on this machine, if FrontOptions::names_users is set.
  [[nodiscard]] std::optional<std::uint32_t> user() const { return user_; }
  // It came around the TLS front and must not be answered.
  [[nodiscard]] bool bypassed_front() const { return bypassed_front_; }
  // Its head can be read in two ways: it must be refused, with this.
  [[nodiscard]] const std::optional<HttpRefusal>& unclear() const { return unclear_; }

  // The whole body. Fails with 413 when it is larger than `bytes_max`, and when it ended or stopped
  // before its end (RFC 9112, 8): what is there of it then means nothing. With `keeps_end`, a
  // larger body is read up to 64 MiB, and the last `bytes_max` bytes that were read are returned.
  [[nodiscard]] tl::expected<std::string, HttpRefusal> body(std::size_t bytes_max,
                                                            bool keeps_end = false);
  // `close`: the connection ends with this answer. So it does when not all of it could be written.
  void answer(const ApiResponse& response, bool close);
  // Without a connection: the bytes of the answer.
  [[nodiscard]] std::string take_written() { return std::move(written_); }

  // An answer without end: false, once the client is gone.
  bool begin_stream(const ApiResponse& head);
  bool stream(std::string_view bytes);
  // begin_stream() was called: it takes no other answer.
  [[nodiscard]] bool streams() const { return streams_; }

 private:
  void read_front(std::string_view front);
  [[nodiscard]] const HttpField* field(std::string_view name) const;
  void drain();
  // All of it; false: the client takes no more, and the connection is at its end.
  bool write(std::string_view bytes);

  mg_connection* connection_ = nullptr;
  HttpHead head_;
  std::string written_;
  std::string_view method_;
  std::string_view path_;
  std::string_view query_;
  std::string address_;
  std::uint16_t port_ = 0;
  std::optional<UserIdentity> certificate_;
  bool is_own_node_ = false;
  std::optional<std::uint32_t> user_;
  bool bypassed_front_ = false;
  std::optional<HttpRefusal> unclear_;
  bool streams_ = false;
  bool waits_for_continue_ = false;  // with its body
  bool last_ = false;                // no other request can follow on this connection
};

}  // namespace muster::agent
