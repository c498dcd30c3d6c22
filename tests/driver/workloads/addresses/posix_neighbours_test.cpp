#include "workloads/addresses/posix_neighbours.h"

#include <future>
#include <string>

#include <gtest/gtest.h>
#include <sched.h>

#include "workloads/process/posix_proc.h"

namespace muster::workloads {
namespace {

TEST(Neighbours, ListeningForAnIpv6AddressJoinsTheMulticastGroupOfItsProbes) {
  const auto groups_while_listening = []() -> std::optional<std::string> {
    if (::unshare(CLONE_NEWNET) != 0) return std::nullopt;  // this thread only
    const Result<Descriptor> listener =
        listen_to_neighbours(find_interface("lo").value(), parse_prefix("fd00::12:3456/64")->ip);
    if (!listener) return listener.error().text;
    return read_proc("/proc/thread-self/net/dev_mcast").value_or("");
  };
  const auto groups = std::async(std::launch::async, groups_while_listening).get();
  if (!groups) GTEST_SKIP() << "needs a network namespace";
  EXPECT_NE(groups->find("3333ff123456"), std::string::npos) << *groups;
}

}  // namespace
}  // namespace muster::workloads
