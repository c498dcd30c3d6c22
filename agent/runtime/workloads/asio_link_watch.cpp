#include "agent/runtime/workloads/asio_link_watch.h"

#include <chrono>
#include <utility>

#include <asio/post.hpp>

#include "workloads/addresses/posix_addresses.h"

namespace muster::agent {
namespace {

constexpr std::chrono::milliseconds kLinksEvery{250};

}  // namespace

std::optional<LinkChanged::State> state_of_link(const std::string& name) {
  const Result<workloads::Interface> found = workloads::find_interface(name);
  if (found) return found->up ? LinkChanged::State::Up : LinkChanged::State::Down;
  if (found.error().code == Code::NotFound) return LinkChanged::State::Missing;
  return std::nullopt;
}

AsioLinkWatch::~AsioLinkWatch() {
  thread_.stop();
  thread_.join();
}

void AsioLinkWatch::watch(const WatchLinks& order) {
  asio::post(thread_, [this, order] {
    const auto before = std::exchange(links_, {});
    for (const std::string& name : order.interfaces)
      links_[name] = before.contains(name) ? before.at(name) : LinkChanged::State::Up;
    poll_links();
  });
}

void AsioLinkWatch::poll_links() {
  for (auto& [name, known] : links_) {
    const LinkChanged::State state = state_of_link(name).value_or(known);
    if (std::exchange(known, state) != state)
      asio::post(io_, [this, event = LinkChanged{name, state}] { happened_(event); });
  }
  if (links_.empty()) return;
  timer_.expires_after(kLinksEvery);
  timer_.async_wait([this](const asio::error_code& cancelled) {
    if (!cancelled) poll_links();
  });
}

}  // namespace muster::agent
