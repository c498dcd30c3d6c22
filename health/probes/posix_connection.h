// A socket of a probe that has a thread of its own: every call waits, and none beyond a deadline.
//
// A driver (POSIX). Errors have Code::Exhausted when this machine is at fault, NotFound when a name
// does not resolve, and Timeout or Unavailable when the target is at fault.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/io/posix_file.h"
#include "base/io/posix_open.h"
#include "base/ip_address.h"
#include "health/probes/probe_result.h"

namespace muster::health {

// Ends the waits of all ProbeDeadlines that were given its descriptor.
class StopSignal {
 public:
  [[nodiscard]] Status open();  // unless it is
  void raise() { write_end_.reset(); }
  [[nodiscard]] int descriptor() const { return read_end_.get(); }

 private:
  Descriptor read_end_;
  Descriptor write_end_;
};

enum class Ready { ToRead, ToWrite };

class ProbeDeadline {
 public:
  using Clock = std::chrono::steady_clock;

  // `stop`: a descriptor that becomes readable when nobody waits for the result any more.
  ProbeDeadline(Duration timeout, int stop) : timeout_(timeout), stop_(stop) {}

  [[nodiscard]] Duration elapsed() const { return Clock::now() - began_; }
  [[nodiscard]] Duration left() const { return timeout_ - elapsed(); }
  // Waits at most `most`. False: the socket is not ready.
  [[nodiscard]] bool wait(int socket, Ready ready, Duration most = Duration::max()) const;
  void pause(Duration time) const { static_cast<void>(wait(-1, Ready::ToRead, time)); }
  [[nodiscard]] bool is_over() const;
  [[nodiscard]] int stop() const { return stop_; }
  // "timed out after 500 ms, while " and `doing`.
  [[nodiscard]] tl::unexpected<Error> timed_out(std::string_view doing) const;

 private:
  Clock::time_point began_ = Clock::now();
  Duration timeout_;
  int stop_;
};

// Opens a file or a Unix socket of the node with the rights of the probe. An error: it cannot try.
using Opener = std::function<Result<Opened>(OpenFor, const std::string& path)>;

// Not empty, and of the IP family that the probe asks for. It may take longer than any deadline.
[[nodiscard]] Result<std::vector<IpAddress>> resolve_host(const std::string& host,
                                                          const ProbeSpec& probe);

enum class Transport { Tcp, Udp };
// Sockets that do not block. Each address gets its share of the
// time.
[[nodiscard]] Result<Descriptor> connect_to(const std::vector<IpAddress>& addresses,
                                            std::uint16_t port, Transport transport,
                                            const ProbeDeadline& deadline);
[[nodiscard]] Result<Descriptor> connect_to_unix(const std::string& path, const Opener& open,
                                                 const ProbeDeadline& deadline);
// Gives a socket without a connection its peer. False: errno says why not.
[[nodiscard]] bool begin_connect(int socket, const IpAddress& address, std::uint16_t port);

class ByteStream {
 public:
  ByteStream() = default;
  ByteStream(const ByteStream&) = delete;
  ByteStream& operator=(const ByteStream&) = delete;
  virtual ~ByteStream() = default;

  [[nodiscard]] virtual Status write(std::string_view bytes) = 0;
  // Appends at least one byte. Unavailable: the peer has closed the connection.
  [[nodiscard]] virtual Status read(std::string& into) = 0;
};

class PlainStream : public ByteStream {
 public:
  // Pre: both outlive it.
  PlainStream(int socket, const ProbeDeadline& deadline) : socket_(socket), deadline_(deadline) {}
  [[nodiscard]] Status write(std::string_view bytes) override;
  [[nodiscard]] Status read(std::string& into) override;

 private:
  int socket_;
  const ProbeDeadline& deadline_;
};

[[nodiscard]] std::size_t descriptor_limit();  // of this process
[[nodiscard]] std::string errno_text(int error);
[[nodiscard]] ProbeResult result_of(const ProbeOrder& order, const Error& error);

}  // namespace muster::health
