#include "agent/runtime/workloads/posix_workload_context.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include "tests/driver/temp_dir.h"

namespace muster::agent {
namespace {

class WorkloadContextTest : public testing::Test {
 protected:
  WorkloadContextTest() {
    config_.data_dir = dir_.file("data");
    std::filesystem::create_directory(config_.data_dir);
  }
  std::string published() const { return config_.data_dir + "/public/ca.pem"; }
  void secure() {
    config_.identity.dir = dir_.file("identity");
    std::filesystem::create_directory(config_.identity.dir);
    write_file(config_.identity.dir + "/ca.pem", "first\n");
  }

  TempDir dir_;
  Config config_;
};

TEST_F(WorkloadContextTest, TheAgentIdFollowsTheDataDirectoryAndNotItsPath) {
  const std::string id = workload_context(config_).agent_id;
  EXPECT_EQ(id.size(), 16U);
  std::filesystem::rename(config_.data_dir, dir_.file("moved"));
  std::filesystem::create_directory(config_.data_dir);
  EXPECT_NE(workload_context(config_).agent_id, id) << "another machine's disk, or a container's";
  config_.data_dir = dir_.file("moved");
  EXPECT_EQ(workload_context(config_).agent_id, id);
}

TEST_F(WorkloadContextTest, TheAgentIdOutlastsANewDeviceNumberButIsNotCopied) {
  const std::string id = workload_context(config_).agent_id;
  const std::string stored = read_file(config_.data_dir + "/agent_id");
  ASSERT_TRUE(stored.starts_with(id));
  const std::string inode = stored.substr(id.size());
  const std::string on_former_device = "0123456789abcdef";
  write_file(config_.data_dir + "/agent_id", on_former_device + inode);
  EXPECT_EQ(workload_context(config_).agent_id, on_former_device);
  std::filesystem::copy(config_.data_dir, dir_.file("copy"));
  config_.data_dir = dir_.file("copy");
  EXPECT_NE(workload_context(config_).agent_id, on_former_device);
}

TEST_F(WorkloadContextTest, HasTheAgentsAddressInTheFormatOfTheCli) {
  EXPECT_EQ(workload_context(config_).env.at("MUSTER_HTTP_ADDRESS"), "127.0.0.1:7948");
  EXPECT_FALSE(workload_context(config_).env.contains("MUSTER_CA"));
  secure();
  config_.listen.address = "0.0.0.0";
  EXPECT_EQ(workload_context(config_).env.at("MUSTER_HTTP_ADDRESS"), "https://127.0.0.1:7948");
  EXPECT_EQ(workload_context(config_).env.at("MUSTER_CA"), published());
  config_.listen.address = "10.0.0.5";
  EXPECT_EQ(workload_context(config_).env.at("MUSTER_HTTP_ADDRESS"), "https://10.0.0.5:7948");
}

TEST_F(WorkloadContextTest, PublishesTheCurrentCaCertificates) {
  EXPECT_TRUE(publish_ca_certificates(config_));
  EXPECT_FALSE(std::filesystem::exists(published())) << "a plain cluster has none";
  secure();
  const mode_t before = ::umask(077);
  EXPECT_TRUE(publish_ca_certificates(config_));
  ::umask(before);
  EXPECT_EQ(read_file(published()), "first\n");
  struct stat info {};
  ASSERT_EQ(::stat(published().c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777, 0644U);
  ASSERT_EQ(::stat((config_.data_dir + "/public").c_str(), &info), 0);
  EXPECT_EQ(info.st_mode & 0777, 0755U);
  write_file(config_.identity.dir + "/ca.pem", "second\nfirst\n");
  EXPECT_TRUE(publish_ca_certificates(config_));
  EXPECT_EQ(read_file(published()), "second\nfirst\n");
  std::filesystem::remove(config_.identity.dir + "/ca.pem");
  EXPECT_FALSE(publish_ca_certificates(config_));
  EXPECT_EQ(read_file(published()), "second\nfirst\n");
}

TEST_F(WorkloadContextTest, HidesTheAgentsDirectories) {
  secure();
  config_.snapshots.dir = dir_.file("snapshots");
  config_.metrics.textfile_directory = config_.data_dir + "/textfiles";
  const WorkloadContext context = workload_context(config_);
  const workloads::MountIsolation& mounts = context.isolation;
  EXPECT_EQ(mounts.hidden, (std::vector<std::string>{config_.data_dir, config_.identity.dir,
                                                     config_.snapshots.dir, context.files_dir}));
  EXPECT_EQ(mounts.shown, (std::vector<std::string>{config_.data_dir + "/public",
                                                    config_.data_dir + "/textfiles"}));
}

}  // namespace
}  // namespace muster::agent
