#include "base/io/asio_resolver.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <asio/post.hpp>

#include "base/io/posix_lookup.h"

namespace muster {
namespace {

// How long a lookup waits for the previous one before it gets a thread of its own.
constexpr Duration kLookupWaitMax = std::chrono::milliseconds(20);

asio::ip::address asio_address_of(const HostAddress& address) {
  if (address.ip.six) return asio::ip::address_v6(address.ip.bytes, address.zone);
  asio::ip::address_v4::bytes_type bytes{};
  std::copy_n(address.ip.bytes.begin(), bytes.size(), bytes.begin());
  return asio::ip::address_v4(bytes);
}

Result<AddressPerFamily> first_of_each_family(const std::string& host) {
  const auto found = look_up_host(host);
  if (!found) return tl::unexpected(found.error());
  AddressPerFamily first;
  for (const HostAddress& one : *found) {
    if (first.empty() || (first.size() == 1 && first.front().is_v6() != one.ip.six))
      first.push_back(asio_address_of(one));
  }
  return first;
}

}  // namespace

void AsioResolver::resolve(const std::string& host, Done done) {
  if (!lookups_) {
    lookups_ = std::make_shared<Lookups>();
    lane_.emplace(kLookupWaitMax);
  }
  const auto [lookup, is_new] = lookups_->try_emplace(host, Lookup{make_work_guard(io_), {}});
  lookup->second.waiting.push_back(std::move(done));
  if (!is_new) return;
  const auto deliver = [host,
                        lookups = std::weak_ptr(lookups_)](const Result<AddressPerFamily>& found) {
    if (lookups.expired()) return;
    const auto finished = lookups.lock()->extract(host);
    for (const Done& waiting : finished.mapped().waiting) {
      if (!lookups.expired()) waiting(found);  // an earlier one may have called cancel()
    }
  };
  lane_->run([&io = io_, host, deliver]() -> PosixLane::Finish {
    return [&io, deliver, found = first_of_each_family(host)] {
      asio::post(io, [deliver, found] { deliver(found); });
    };
  });
}

void AsioResolver::cancel() {
  if (lane_) lane_->close(Duration{0});
  lane_.reset();
  lookups_.reset();
}

}  // namespace muster
