// At which addresses is a host now, without waiting for the answer, and to which do datagrams go?
//
// Driver (Asio), on the thread of its io_context. Keeps answers for ten seconds; the number of
// names is bounded, for they come from other members.
#pragma once

#include <map>
#include <memory>
#include <string>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>

#include "base/io/asio_resolver.h"
#include "base/io/asio_sockets.h"
#include "base/time.h"

namespace muster::health {

class AsioNames : public std::enable_shared_from_this<AsioNames> {
 public:
  explicit AsioNames(asio::io_context& context) : resolver_(context) {}

  // The address of a numeric host, or those of a name resolved lately; or none: then it is being
  // resolved. Pre: owned by a shared_ptr.
  [[nodiscard]] AddressPerFamily look_up(const std::string& host);
  // Those of them that a socket bound to `own` sends to, as it takes them. Of two it is the one
  // that was heard() in the last seconds, else both: nothing else says which one is reached.
  [[nodiscard]] AddressPerFamily chosen(AddressPerFamily found, const asio::ip::address& own);
  void heard(const asio::ip::address& from);  // as the socket names it
  void cancel() { resolver_.cancel(); }

 private:
  struct Name {
    AddressPerFamily addresses;
    std::chrono::steady_clock::time_point until;
    bool asked = false;
  };
  AsioResolver resolver_;
  std::map<std::string, Name> names_;
  // Of addresses between which there was a choice: until when each counts as heard.
  std::map<asio::ip::address, std::chrono::steady_clock::time_point> heard_until_;
};

// For people, why nothing goes from `own` to `to`, where that comes of the kinds of addresses;
// else empty. `failure`: of the attempt, if one was made.
[[nodiscard]] std::string why_not_reached(const asio::ip::address& own, const asio::ip::address& to,
                                          const asio::error_code& failure);

}  // namespace muster::health
