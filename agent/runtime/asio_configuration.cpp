#include "agent/runtime/asio_configuration.h"

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <utility>

#include <asio/post.hpp>

#include "agent/runtime/host/spdlog_journal.h"
#include "configuration/posix_probation_store.h"
#include "workloads/process/posix_processes.h"

namespace muster::agent {

AsioConfiguration::AsioConfiguration(asio::io_context& io, AsioWorker& disk,
                                     const Prepared& prepared, Happened happened, Validate validate)
    : io_(io),
      disk_(disk),
      happened_(std::move(happened)),
      data_dir_(prepared.context.data_dir),
      files_dir_(prepared.context.files_dir),
      node_(configuration::node_names(prepared.options.info)),
      validate_(std::move(validate)),
      files_(prepared.context, files_dir_) {
  instances_ = files_.directory().instances();
}

void AsioConfiguration::act(WriteFiles& effect) {
  instances_.insert(effect.instance);
  thread_.run([this, order = std::move(effect)] {
    const auto files = files_.compose(order, node_);
    if (order.spec.validate_files.empty() ||
        files_.directory().is_up_to_date(order.instance, files))
      return write(order, files, false, {});
    // An incomplete set of files cannot be validated, so no file is changed.
    if (std::ranges::any_of(files, [](const auto& one) { return !one.bytes; }))
      return write(order, files, true, {});
    asio::post(io_, [this, order, files] { validate_and_write(order, files); });
  });
}

void AsioConfiguration::validate_and_write(const WriteFiles& order, const Files& files) {
  validate_(order, node_, [this, order, files](const Status& verdict) {
    if (!instances_.contains(order.instance)) return;  // the instance was removed meanwhile
    thread_.run([this, order, files, verdict] { write(order, files, !verdict, verdict); });
  });
}

void AsioConfiguration::write(const WriteFiles& order, const Files& files, bool hold,
                              const Status& verdict) {
  FilesWritten event{order.instance, files_.write(order.instance, order, files, hold)};
  if (!verdict) {
    event.written.status = verdict;
    event.written.rejected = verdict.error().code == Code::InvalidArgument;
  }
  asio::post(io_, [this, event = std::move(event)] { happened_(event); });
}

void AsioConfiguration::act(StoreConfigItems& effect) {
  thread_.run([this, update = std::move(effect.update)] {
    const Status stored = files_.directory().keep(update);
    if (!std::exchange(store_failed_, !stored) && !stored) {
      say(Level::Warning,
          "cannot cache config sets and secrets for a restart: " + stored.error().text);
    }
    const bool secret =
        std::any_of(update.changed.begin(), update.changed.end(),
                    [](const auto& one) { return one.first.starts_with("secret/"); });
    if (stored && secret && !files_.directory().is_in_memory() &&
        !std::exchange(warned_not_tmpfs_, true)) {
      say(Level::Warning,
          "secrets are written to a disk: " + files_dir_ + " is not a tmpfs (run_dir)");
    }
  });
}

void AsioConfiguration::act(SignalMainProcess& effect) {
  const Status sent = workloads::signal_process(effect.pid, effect.start_time,
                                                workloads::signal_number(effect.signal));
  // A process that has exited reads these files when it restarts.
  if (sent || sent.error().code == Code::NotFound) return;
  const Subject about{.instance = effect.instance};
  say(Level::Warning,
      instance_label(about) + " did not get " + effect.signal + ": " + sent.error().text, about);
}

void AsioConfiguration::act(configuration::SaveProbation& effect) {
  on_probation_ = effect.report.verdict == Verdict::Trying;
  disk_.run([this, stored = std::move(effect)] {
    if (const Status saved = configuration::save_probation(data_dir_, stored); !saved)
      say(Level::Warning, saved.error().text);
  });
}

void AsioConfiguration::forget(InstanceId instance) {
  if (instances_.erase(instance) == 0) return;
  thread_.run([this, instance] {
    if (const Status gone = files_.directory().remove(instance); !gone)
      say(Level::Warning, gone.error().text);
  });
}

void AsioConfiguration::stop(bool left) {
  thread_.join();
  if (const Status done = on_probation_ ? configuration::forget_probation(data_dir_) : Status();
      !done) {
    say(Level::Warning, done.error().text);
  }
  std::error_code error;
  if (left) std::filesystem::remove_all(files_dir_, error);
  if (error) say(Level::Warning, "cannot remove " + files_dir_ + ": " + error.message());
}

}  // namespace muster::agent
