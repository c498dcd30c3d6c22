// Receives DNS queries and sends the replies.
//
// A driver (UDP and TCP, RFC 7766) with its own thread. It does not interpret the messages.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "base/error.h"
#include "base/ids.h"
#include "base/io/posix_file.h"
#include "base/ip_address.h"
#include "discovery/names/posix_dns_forwarder.h"

namespace muster::discovery {

struct DnsPorts {
  std::uint16_t udp = 0;
  std::uint16_t tcp = 0;
};

class PosixDnsServer {
 public:
  // Above this limit, the TCP connection that has gone longest without a query is closed.
  static constexpr std::size_t kStreamsMax = 256;
  static constexpr std::chrono::seconds kIdleMax{10};  // between two complete queries

  // The servers to which a query is forwarded, or nothing if this server answers it.
  using Forwarding = std::optional<std::vector<NameServer>>;
  [[nodiscard]] static Forwarding to_resolvers() { return std::vector<NameServer>(); }

  struct Ports {  // all are called on the server's thread
    std::function<bool(const IpAddress& from)> admits;
    // An empty result means that no reply is sent.
    std::function<std::string(std::string_view message, bool tcp)> answer;
    // Called before `answer`. Optional.
    std::function<Forwarding(const IpAddress& from, std::string_view message, bool tcp)> forwards{};
  };
  // Fails with Unavailable if the port is in use, or the address is not this machine's. Set
  // `may_be_absent` for the address of a bridge, which does not always exist. Pre: `at` is numeric.
  [[nodiscard]] static Result<std::unique_ptr<PosixDnsServer>> open(const Address& at, Ports ports,
                                                                    bool may_be_absent = false);
  ~PosixDnsServer();
  PosixDnsServer(const PosixDnsServer&) = delete;
  PosixDnsServer& operator=(const PosixDnsServer&) = delete;

  // The ports that the server listens on. The kernel chooses them if open() was given port 0.
  [[nodiscard]] DnsPorts ports() const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Stream {
    Descriptor socket;
    Clock::time_point until;
    IpAddress from;
    std::string in{};
    std::string out{};
    // Not null while the connection's query is being forwarded. Holds the response once it has
    // arrived.
    std::shared_ptr<std::optional<std::string>> forwarded{};
  };
  PosixDnsServer() = default;
  void serve_datagrams();
  [[nodiscard]] Forwarding forwarding(const IpAddress& from, std::string_view message,
                                      bool tcp) const {
    return ports_.forwards ? ports_.forwards(from, message, tcp) : std::nullopt;
  }
  void run();
  void accept_stream();
  [[nodiscard]] bool serve(Stream& stream);  // false if the connection is over

  Ports ports_;
  Descriptor datagrams_;
  Descriptor listener_;
  Descriptor stop_;
  std::list<Stream> streams_;
  PosixDnsForwarder forwarder_;
  std::thread thread_;
};

}  // namespace muster::discovery
