#include "agent/runtime/workloads/asio_link_watch.h"

#include <chrono>
#include <string>
#include <vector>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <gtest/gtest.h>

namespace muster::agent {
namespace {

TEST(AsioLinkWatchTest, ReportsEachMissingLinkOnce) {
  asio::io_context io;
  const auto work = asio::make_work_guard(io);
  std::vector<LinkChanged> changes;
  AsioLinkWatch links(io, [&](const Event& event) { changes.push_back(get<LinkChanged>(event)); });
  links.watch({{"absent0"}});
  links.watch({std::vector<std::string>{"absent0", "absent1"}});
  for (int i = 0; i < 2; ++i) io.run_one_for(std::chrono::seconds(5));
  ASSERT_EQ(changes.size(), 2U);
  EXPECT_EQ(changes[0].interface, "absent0");
  EXPECT_EQ(changes[0].state, LinkChanged::State::Missing);
  EXPECT_EQ(changes[1].interface, "absent1");
}

}  // namespace
}  // namespace muster::agent
