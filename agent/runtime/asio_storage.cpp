#include "agent/runtime/asio_storage.h"

#include <string>
#include <utility>
#include <vector>

#include <asio/post.hpp>

#include "agent/core/state_size.h"
#include "agent/net/posix_clock.h"
#include "agent/runtime/host/posix_masters.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/workloads/posix_workload_context.h"
#include "base/wire/protobuf_codec.h"
#include "configuration/posix_files.h"
#include "failover/consensus/sqlite_log_store.h"
#include "failover/consensus/state_validation.h"
#include "workloads/logs/posix_logs.h"
#include "workloads/process/posix_start_validation.h"

namespace muster::agent {

constexpr Duration kDiskHangsAfter = std::chrono::seconds(20);

AsioStorage::AsioStorage(const Config& config, std::string files_dir, asio::io_context& io,
                         std::unique_ptr<workloads::SqliteInstances> instances,
                         std::unique_ptr<failover::SqliteLog> log, Happened happened)
    : config_(config),
      files_dir_(std::move(files_dir)),
      io_(io),
      happened_(std::move(happened)),
      logs_(config.logs),
      snapshots_(config, encoder_,
                 [this](const Result<std::string>& path) {
                   after_encoding();
                   asio::post(io_, [this, trouble = path ? "" : path.error().text] {
                     happened_(ComponentChanged{"snapshots", trouble});
                   });
                   if (path) return say(Level::Info, "snapshot kept: " + *path);
                   say(Level::Warning, "no snapshot was kept: " + path.error().text);
                 }),
      instances_(std::move(instances)),
      log_(std::move(log)) {}

void AsioStorage::start() {
  if (log_ == nullptr) return;
  log_->start(
      {[this](std::vector<std::uint64_t> tickets) {
         const std::uint64_t last = tickets.back();
         asio::post(io_, [this, last] { happened_(LogDurable{last}); });
       },
       [this](bool failing, const Error& error) {
         asio::post(io_, [this, failing, why = error.text] { happened_(LogHealth{failing, why}); });
       }});
}

void AsioStorage::join() {
  disk_.join();
  encoder_.join();
}

void AsioStorage::set(const SnapshotsConfig& snapshots, const LogsConfig& logs) {
  snapshots_.set(snapshots.interval, snapshots.keep);
  if (snapshots.interval == Duration::zero())  // no later snapshot would clear a failure
    asio::post(io_, [this] { happened_(ComponentChanged{"snapshots", ""}); });
  logs_ = logs;
}

void AsioStorage::look_after(const std::shared_ptr<const View>& view) {
  may_trim_ = view->master == nullptr || !is_large_with_alerts(*view->master->state);
  const bool is_large = view->master != nullptr && is_large_cluster(*view->master->state, 0);
  if (std::exchange(is_large_master_, is_large) != is_large) limit_retained_memory(is_large);
  const Instant now = control_now();
  snapshots_.look(*view, now);
  if (test_started_at_ != kNever) {
    if (now - test_started_at_ >= kDiskHangsAfter)
      on_checked("its state directory does not answer");
    return;
  }
  test_started_at_ = now;
  if (may_trim_) disk_.run([this] { regular_trim_.run_if_due(); });
  // The output relay rotates its own files. This catches processes that write to their files
  // directly, without the relay.
  disk_.run([view, logs = logs_] {
    for (const auto& [id, instance] : view->instances) {
      if (instance.log_path.empty()) continue;
      const Status rotated = workloads::rotate_if_larger(instance.log_path, logs.max_bytes,
                                                         static_cast<int>(logs.keep));
      if (rotated) continue;
      say(Level::Warning, "output not rotated: " + rotated.error().text,
          {instance.workload, id, {}});
    }
  });
  disk_.run(
      [this, had_trouble = !trouble_.empty()] {
        const Status published = publish_ca_certificates(config_);
        if (!published) say(Level::Warning, published.error().text);
        return workloads::directory_trouble(config_.data_dir, had_trouble);
      },
      [this](const std::string& trouble) {
        test_started_at_ = kNever;
        on_checked(trouble);
      });
}

void AsioStorage::on_checked(const std::string& trouble) {
  if (std::exchange(trouble_, trouble) == trouble) return;
  asio::post(io_, [this, trouble] { happened_(StateDirectoryChecked{trouble}); });
}

void AsioStorage::act(failover::SaveVote& effect) {
  if (log_ == nullptr) return;  // no longer a master
  log_->submit(
      {effect.ticket, failover::SqliteLog::SaveVote{effect.term, effect.voted_for, effect.self}});
}

void AsioStorage::act(failover::AppendLog& effect) {
  if (log_ == nullptr) return;  // no longer a master
  log_->submit(
      {effect.ticket, failover::SqliteLog::AppendEntries{effect.first, std::move(effect.entries)}});
}

void AsioStorage::act(failover::PutSnapshot& effect) {
  if (log_ == nullptr) return;  // no longer a master
  log_->submit({effect.ticket,
                failover::SqliteLog::PutSnapshot{effect.meta, effect.data, effect.keep_from}});
}

void AsioStorage::act(EncodeSnapshot& effect) {
  encoder_.run(
      [index = effect.index, state = std::move(effect.state)]() mutable {
        Result<std::string> bytes = failover::encode_loadable_state(protobuf_codec(), *state);
        if (!bytes) say(Level::Error, "the consensus log is not compacted: " + bytes.error().text);
        raft::Blob data = bytes ? std::make_shared<const std::string>(std::move(*bytes)) : nullptr;
        state.reset();  // if this is the last reference, free the state off the control thread
        return SnapshotEncoded{index, std::move(data)};
      },
      happened_);
  encoder_.run([this] { after_encoding(); });
}

// Trims the heap, because each snapshot is verified by decoding it, which needs as much memory as
// the state itself.
void AsioStorage::after_encoding() {
  if (may_trim_) encoder_trim_.run_if_due();
}

void AsioStorage::act(RetireMaster& effect) {
  say(Level::Warning, effect.why);
  log_.reset();  // waits for the submitted writes
  if (const Status retired = failover::retire_log(config_.data_dir + "/consensus.db"); !retired) {
    say(Level::Error, retired.error().text);
  }
}

void AsioStorage::act(SaveInstance& effect) {
  disk_.run(
      [this, stored = std::move(effect.stored)] {
        if (const rpc::Assignment& assignment = stored.assignment; assignment.files_seen != 0)
          configuration::PosixFiles::note_seen(files_dir_, assignment.instance,
                                               assignment.files_seen);
        return InstanceSaved{stored.assignment.instance, instances_->save(stored)};
      },
      happened_);
}

void AsioStorage::act(ForgetStored& effect) {
  disk_.run([this, id = effect.instance] {
    const Status forgotten = instances_->forget(id);
    if (forgotten) return;
    say(Level::Warning,
        "instance " + std::to_string(id) + " stays on record: " + forgotten.error().text,
        {.instance = id});
  });
}

void AsioStorage::act(SaveClusterId& effect) {
  disk_.run([this, id = effect.id] {
    const Status saved = instances_->save_cluster(id);
    if (!saved) say(Level::Warning, "the cluster's id is not saved: " + saved.error().text);
  });
}

void AsioStorage::act(SaveMasters& effect) {
  disk_.run([path = config_.data_dir + "/masters", masters = std::move(effect.masters)] {
    const Status saved = save_masters(path, masters);
    if (!saved) say(Level::Warning, "cannot store the list of masters: " + saved.error().text);
  });
}

}  // namespace muster::agent
