// A TLS client for tests, which sends exactly the bytes that it is given.
#pragma once

#include <cstdint>
#include <string>

#include <gtest/gtest.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/driver/agent/http/loopback.h"
#include "tests/driver/identity/openssl_tls_fixture.h"

namespace muster::agent::tls_test {

class Client {
 public:
  Client(std::uint16_t port, const identity::OpensslTls& tls)
      : socket_(connect_to(port)), ssl_(tls.begin(identity::TlsEnd::NodeClient)) {
    SSL_set_fd(ssl_.get(), socket_);
    EXPECT_EQ(SSL_do_handshake(ssl_.get()), 1);
  }
  ~Client() { ::close(socket_); }
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // Closes the sending side only.
  void end_sending() {
    SSL_shutdown(ssl_.get());
    ::shutdown(socket_, SHUT_WR);
  }
  void send(const std::string& bytes) {
    for (std::size_t sent = 0; sent < bytes.size();) {
      const int n =
          SSL_write(ssl_.get(), bytes.data() + sent, static_cast<int>(bytes.size() - sent));
      if (n <= 0) return;
      sent += static_cast<std::size_t>(n);
    }
  }
  // Reads until the text has this end or the connection is closed.
  std::string read_until(const std::string& end) {
    std::string text;
    char byte = 0;
    while (!text.ends_with(end) && SSL_read(ssl_.get(), &byte, 1) == 1) text += byte;
    return text;
  }
  std::string read_all() { return read_until("\x01 never"); }
  // Waits 50 ms for data.
  [[nodiscard]] bool hears_nothing() const {
    pollfd watched{socket_, POLLIN, 0};
    return ::poll(&watched, 1, 50) == 0;
  }

 private:
  int socket_;
  identity::Ssl ssl_;
};

}  // namespace muster::agent::tls_test
