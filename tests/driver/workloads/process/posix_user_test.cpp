#include "workloads/process/posix_user.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <nss.h>
#include <pwd.h>
#include <sys/resource.h>

#include "base/io/posix_file.h"

namespace muster::workloads {
namespace {

TEST(Users, AreFoundByNameAndByNumber) {
  const passwd* const daemon = ::getpwnam("daemon");
  if (daemon == nullptr) GTEST_SKIP() << "this machine has no user daemon";
  const std::string number = std::to_string(daemon->pw_uid);
  for (const std::string& user : {std::string("daemon"), number}) {
    const auto found = find_user(user);
    ASSERT_TRUE(found) << found.error().text;
    EXPECT_EQ(found->name, "daemon");
    EXPECT_EQ(std::to_string(found->uid), number);
    EXPECT_FALSE(found->groups.empty());
  }
}

// Otherwise a numeric user would count as having no passwd entry, and would run with the wrong
// group.
TEST(Users, AnUnreadableUserDatabaseIsNotReportedAsAnUnknownUser) {
  // Use one NSS service only: another that is already loaded might answer "no such user".
  ASSERT_EQ(::__nss_configure_lookup("passwd", "files"), 0);
  // UBSan needs a pipe when it first validates a virtual call. Trigger that now, because no
  // descriptor is free later in the test.
  ASSERT_EQ(std::error_code(EMFILE, std::generic_category()).message(), "Too many open files");
  const Descriptor last(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit none{static_cast<rlim_t>(last.get()), before.rlim_max};
  for (const char* user : {"1", "daemon", ""}) {
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
    const auto found = find_user(user);
    ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
    ASSERT_FALSE(found) << user;
    EXPECT_EQ(found.error().code, Code::Exhausted) << found.error().text;
    EXPECT_NE(found.error().text.find("Too many open files"), std::string::npos);
  }
}

}  // namespace
}  // namespace muster::workloads
