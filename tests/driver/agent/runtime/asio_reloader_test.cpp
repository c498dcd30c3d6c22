#include "agent/runtime/asio_reloader.h"

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include <asio/executor_work_guard.hpp>
#include <asio/io_context.hpp>
#include <gtest/gtest.h>

#include "agent/config/yaml_config.h"
#include "tests/driver/temp_dir.h"

namespace muster::agent {
namespace {

class AsioReloaderTest : public ::testing::Test {
 protected:
  [[nodiscard]] Config first_config() const {
    Config config =
        parse_config("node: {name: n1}\nmasters: [{name: n1, rpc: \"127.0.0.1:7947\"}]\n", "f.yaml")
            .value();
    config.data_dir = dir_.path();
    return config;
  }

  // Waits for `count` reloads, and returns the results that `muster reload` would read.
  std::vector<ReloadResult> await_reloads(int count) {
    const auto work = asio::make_work_guard(io_);
    for (int i = 0; i < count; ++i) EXPECT_EQ(io_.run_one_for(std::chrono::seconds(5)), 1U);
    disk_.join();
    return load_reload_results(dir_.path()).value().newest_last;
  }

  const TempDir dir_;
  const Config first_ = first_config();
  Result<Config> file_ = first_;
  std::vector<std::string> applied_;
  std::vector<std::string> need_restart_;  // what each reload has reported
  asio::io_context io_;
  AsioWorker disk_{io_};
  AsioIdentity identity_{first_, io_, disk_, nullptr, nullptr, {}};
  AsioReloader reloader_{{"f.yaml", [this] { return file_; }},
                         first_,
                         {},
                         apply_layers(first_, {}).value(),
                         disk_,
                         {identity_, std::make_shared<Gate>(),
                          [this](const ReloadedConfig& renewed, const auto& /*collectors*/) {
                            applied_ = renewed.applied;
                          },
                          [](const auto& /*done*/) { return false; },
                          [this](const Event& event) {
                            need_restart_.push_back(get<ComponentChanged>(event).trouble);
                          }}};
};

TEST_F(AsioReloaderTest, AppliesAChangedSetting) {
  reloader_.start();
  file_->leave_on_terminate = !first_.leave_on_terminate;
  EXPECT_TRUE(reloader_.reload());
  const auto results = await_reloads(1);
  ASSERT_EQ(results.size(), 1U);
  EXPECT_TRUE(results[0].changed);
  EXPECT_EQ(applied_, std::vector<std::string>{"leave_on_terminate"});
  EXPECT_EQ(need_restart_, std::vector<std::string>{""});
  EXPECT_NE(reloader_.config().leave_on_terminate, first_.leave_on_terminate);
}

TEST_F(AsioReloaderTest, ReportsASettingThatNeedsARestart) {
  reloader_.start();
  file_->data_dir = "/var/lib/other";
  reloader_.reload();
  await_reloads(1);
  EXPECT_EQ(need_restart_, std::vector<std::string>{"data_dir"});
}

TEST_F(AsioReloaderTest, AnInvalidFileChangesNothing) {
  reloader_.start();
  file_ = fail(Code::InvalidArgument, "f.yaml:1:1: unknown key");
  reloader_.reload();
  const auto results = await_reloads(1);
  ASSERT_EQ(results.size(), 1U);
  EXPECT_FALSE(results[0].changed);
  ASSERT_EQ(results[0].refused.size(), 2U);
  EXPECT_EQ(results[0].refused[1], "f.yaml:1:1: unknown key");
  EXPECT_TRUE(applied_.empty());
}

TEST_F(AsioReloaderTest, RequestsDuringAReloadCauseOneMore) {
  reloader_.start();
  for (int i = 0; i < 3; ++i) reloader_.reload();
  EXPECT_EQ(await_reloads(2).size(), 2U);
}

}  // namespace
}  // namespace muster::agent
