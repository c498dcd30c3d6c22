// How do questions of DNS come in, and answers go out?
//
// A driver (UDP and TCP, RFC 7766) with a thread of its own. It knows nothing of what is said.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

#include "base/error.h"
#include "base/ids.h"
#include "base/io/posix_file.h"
#include "base/ip_address.h"
#include "discovery/names/posix_dns_forwarder.h"

namespace muster::discovery {

class PosixDnsServer {
 public:
  // With one more, the one goes that has asked nothing for longest.
  static constexpr std::size_t kStreamsMax = 256;
  static constexpr std::chrono::seconds kIdleMax{10};  // from one whole question to the next

  struct Ports {  // all on the server's thread
    std::function<bool(const IpAddress& from)> admits;
    std::function<std::string(std::string_view message, bool tcp)> answer;  // empty: silence
    // It goes to the node's resolvers instead. May be left out.
    std::function<bool(const IpAddress& from, std::string_view message)> forwards{};
  };
  // Unavailable: the port is taken, or the address is not this machine's. Pre: `at` is numeric.
  // `may_be_absent`: the address is a bridge's, which comes and goes.
  [[nodiscard]] static Result<std::unique_ptr<PosixDnsServer>> open(const Address& at, Ports ports,
                                                                    bool may_be_absent = false);
  ~PosixDnsServer();
  PosixDnsServer(const PosixDnsServer&) = delete;
  PosixDnsServer& operator=(const PosixDnsServer&) = delete;

 private:
  using Clock = std::chrono::steady_clock;
  struct Stream {
    Descriptor socket;
    Clock::time_point until;
    IpAddress from;
    std::string in{};
    std::string out{};
    // Not null while its query is forwarded; holds the response once that has come.
    std::shared_ptr<std::optional<std::string>> forwarded{};
  };
  PosixDnsServer() = default;
  void serve_datagrams();
  [[nodiscard]] bool forwards(const IpAddress& from, std::string_view message) const {
    return ports_.forwards && ports_.forwards(from, message);
  }
  void run();
  void accept_stream();
  [[nodiscard]] bool serve(Stream& stream);  // false: it has ended

  Ports ports_;
  Descriptor datagrams_;
  Descriptor listener_;
  Descriptor stop_;
  std::list<Stream> streams_;
  PosixDnsForwarder forwarder_;
  std::thread thread_;
};

}  // namespace muster::discovery
