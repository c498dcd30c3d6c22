// Tests that the control thread leaves the kernel calls for floating IPs to another thread.
// tests/e2e/high_availability/test_addresses.py tests the floating IPs themselves.
#include "agent/runtime/workloads/asio_addresses.h"

#include <array>
#include <cerrno>
#include <cstddef>
#include <thread>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <gtest/gtest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include "agent/net/posix_clock.h"
#include "workloads/addresses/posix_addresses.h"

namespace muster::agent {
namespace {

bool forbid_this_thread_sockets() {
  std::array<sock_filter, 4> steps{{BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(seccomp_data, nr)),
                                    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_socket, 0, 1),
                                    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
                                    BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)}};
  const sock_fprog filter{steps.size(), steps.data()};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0;
}

TEST(AsioAddressesTest, TheControlThreadDoesNotAskTheKernelItself) {
  const std::string kernels_answer = workloads::find_interface("absent0").error().text;
  asio::io_context io;
  const auto waits = asio::make_work_guard(io);
  std::string why;
  AsioAddresses addresses(io, [&](const Event& event) { why = get<AddressChanged>(event).why; });
  std::thread([&] {
    ASSERT_TRUE(forbid_this_thread_sockets());
    ASSERT_NE(workloads::find_interface("absent0").error().text, kernels_answer);
    addresses.hold({7, {"192.0.2.1/24", "absent0"}, control_now() + std::chrono::minutes(1)});
    io.run_one_for(std::chrono::seconds(30));
  }).join();
  EXPECT_EQ(why, kernels_answer);
}

}  // namespace
}  // namespace muster::agent
