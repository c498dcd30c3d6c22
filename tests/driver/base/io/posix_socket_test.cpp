#include "base/io/posix_socket.h"

#include <array>
#include <cerrno>

#include <gtest/gtest.h>
#include <sys/socket.h>

#include "base/io/posix_file.h"

namespace muster {
namespace {

TEST(SendAll, AClosedPeerCausesAnErrorInsteadOfASignal) {
  std::array<int, 2> ends{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
  const Descriptor own(ends[0]);
  {
    const Descriptor peer(ends[1]);
    EXPECT_TRUE(send_all(own.get(), "show proc\n"));
  }
  EXPECT_FALSE(send_all(own.get(), "show proc\n"));
  EXPECT_EQ(errno, EPIPE);
}

}  // namespace
}  // namespace muster
