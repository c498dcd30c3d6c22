// Socket IO for probes that run on their own thread. Calls block, but not beyond a deadline.
//
// A driver (POSIX). The error code is Exhausted when this machine is at fault, NotFound when a name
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

// Interrupts the waits of all ProbeDeadlines that were given this signal's descriptor.
class StopSignal {
 public:
  [[nodiscard]] Status open();  // does nothing if already open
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

  // `stop`: a descriptor that becomes readable when the result is no longer needed.
  ProbeDeadline(Duration timeout, int stop) : timeout_(timeout), stop_(stop) {}

  [[nodiscard]] Duration elapsed() const { return Clock::now() - began_; }
  [[nodiscard]] Duration left() const { return timeout_ - elapsed(); }
  // Waits for at most `most`. Returns false if the socket is not ready.
  [[nodiscard]] bool wait(int socket, Ready ready, Duration most = Duration::max()) const;
  void pause(Duration time) const { static_cast<void>(wait(-1, Ready::ToRead, time)); }
  [[nodiscard]] bool is_over() const;
  [[nodiscard]] int stop() const { return stop_; }
  // Returns an error such as "timed out after 500 ms, while " followed by `doing`.
  [[nodiscard]] tl::unexpected<Error> timed_out(std::string_view doing) const;

 private:
  Clock::time_point began_ = Clock::now();
  Duration timeout_;
  int stop_;
};

// Opens a file or a Unix socket on the node with the probe's permissions. An error means that the
// attempt could not even be made.
using Opener = std::function<Result<Opened>(OpenFor, const std::string& path)>;

// Returns at least one address, of the IP family that the probe asks for. The lookup may take
// longer than any deadline.
[[nodiscard]] Result<std::vector<IpAddress>> resolve_host(const std::string& host,
                                                          const ProbeSpec& probe);

enum class Transport { Tcp, Udp };
// These return non-blocking sockets. Each address gets an equal share of the remaining time.
[[nodiscard]] Result<Descriptor> connect_to(const std::vector<IpAddress>& addresses,
                                            std::uint16_t port, Transport transport,
                                            const ProbeDeadline& deadline);
[[nodiscard]] Result<Descriptor> connect_to_unix(const std::string& path, const Opener& open,
                                                 const ProbeDeadline& deadline);
// Starts to connect an unconnected socket. Returns false and sets errno unless it is connected at
// once.
[[nodiscard]] bool begin_connect(int socket, const IpAddress& address, std::uint16_t port);

class ByteStream {
 public:
  ByteStream() = default;
  ByteStream(const ByteStream&) = delete;
  ByteStream& operator=(const ByteStream&) = delete;
  virtual ~ByteStream() = default;

  [[nodiscard]] virtual Status write(std::string_view bytes) = 0;
  // Appends at least one byte. Fails with Unavailable if the peer has closed the connection.
  [[nodiscard]] virtual Status read(std::string& into) = 0;
  // Call instead of a read. Fails if the server turns out to have refused the connection.
  [[nodiscard]] virtual Status finish() { return {}; }
};

class PlainStream : public ByteStream {
 public:
  // Pre: `socket` and `deadline` outlive this object.
  PlainStream(int socket, const ProbeDeadline& deadline) : socket_(socket), deadline_(deadline) {}
  [[nodiscard]] Status write(std::string_view bytes) override;
  [[nodiscard]] Status read(std::string& into) override;

 private:
  int socket_;
  const ProbeDeadline& deadline_;
};

[[nodiscard]] std::size_t descriptor_limit();  // the most files that this process may open
[[nodiscard]] std::string errno_text(int error);
[[nodiscard]] ProbeResult result_of(const ProbeOrder& order, const Error& error);

}  // namespace muster::health
