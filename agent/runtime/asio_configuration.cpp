#include "agent/runtime/asio_configuration.h"

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <utility>

#include <asio/post.hpp>

#include "agent/runtime/host/spdlog_journal.h"
#include "configuration/posix_kept_trial.h"
#include "workloads/process/posix_processes.h"

namespace muster::agent {

AsioConfiguration::AsioConfiguration(asio::io_context& io, asio::thread_pool& disk,
                                     const Prepared& prepared, Happened happened, Validate validate)
    : io_(io),
      disk_(disk),
      happened_(std::move(happened)),
      data_dir_(prepared.around.data_dir),
      files_dir_(prepared.around.files_dir),
      node_(configuration::node_names(prepared.options.info)),
      validate_(std::move(validate)),
      files_(prepared.around, files_dir_) {
  instances_ = files_.directory().instances();
}

void AsioConfiguration::act(WriteFiles& effect) {
  instances_.insert(effect.instance);
  asio::post(thread_, [this, order = std::move(effect)] {
    const auto files = files_.compose(order, node_);
    if (order.spec.validate_files.empty() || files_.directory().has_already(order.instance, files))
      return write(order, files, false, {});
    // A part of the files cannot be validated, so none changes.
    if (std::ranges::any_of(files, [](const auto& one) { return !one.bytes; }))
      return write(order, files, true, {});
    asio::post(io_, [this, order, files] { validate_and_write(order, files); });
  });
}

void AsioConfiguration::validate_and_write(const WriteFiles& order, const Files& files) {
  validate_(order, node_, [this, order, files](const Status& verdict) {
    if (!instances_.contains(order.instance)) return;  // forgotten meanwhile
    asio::post(thread_, [this, order, files, verdict] { write(order, files, !verdict, verdict); });
  });
}

void AsioConfiguration::write(const WriteFiles& order, const Files& files, bool hold,
                              const Status& verdict) {
  FilesWritten event{order.instance, files_.write(order.instance, order, files, hold)};
  if (!verdict) {
    event.written.whole = verdict;
    event.written.rejected = verdict.error().code == Code::InvalidArgument;
  }
  asio::post(io_, [this, event = std::move(event)] { happened_(event); });
}

void AsioConfiguration::act(KeepSupplies& effect) {
  asio::post(thread_, [this, news = std::move(effect.news)] {
    const Status kept = files_.directory().keep(news);
    if (!std::exchange(said_unkept_, !kept) && !kept) {
      say(Level::Warning,
          "the next agent here will need the masters for files: " + kept.error().text);
    }
    const bool secret = std::any_of(news.changed.begin(), news.changed.end(), [](const auto& one) {
      return one.first.starts_with("secret/");
    });
    if (kept && secret && !files_.directory().is_in_memory() &&
        !std::exchange(said_on_disk_, true)) {
      say(Level::Warning,
          "secrets are written to a disk: " + files_dir_ + " is no tmpfs (run_dir)");
    }
  });
}

void AsioConfiguration::act(NudgeProcess& effect) {
  const Status sent = workloads::signal_process(effect.pid, effect.start_time,
                                                workloads::signal_number(effect.signal));
  // One that has ended starts anew with these files.
  if (sent || sent.error().code == Code::NotFound) return;
  const Subject about{.instance = effect.instance};
  say(Level::Warning, copy_text(about) + " did not get " + effect.signal + ": " + sent.error().text,
      about);
}

void AsioConfiguration::act(configuration::KeepTrial& effect) {
  trying_ = effect.report.verdict == Verdict::Trying;
  asio::post(disk_, [this, kept = std::move(effect)] {
    if (const Status saved = configuration::save_trial(data_dir_, kept); !saved)
      say(Level::Warning, saved.error().text);
  });
}

void AsioConfiguration::forget(InstanceId instance) {
  if (instances_.erase(instance) == 0) return;
  asio::post(thread_, [this, instance] {
    if (const Status gone = files_.directory().remove(instance); !gone)
      say(Level::Warning, gone.error().text);
  });
}

void AsioConfiguration::stop(bool left) {
  thread_.join();
  if (const Status done = trying_ ? configuration::forget_trial(data_dir_) : Status(); !done) {
    say(Level::Warning, done.error().text);
  }
  std::error_code error;
  if (left) std::filesystem::remove_all(files_dir_, error);
  if (error) say(Level::Warning, "cannot remove " + files_dir_ + ": " + error.message());
}

}  // namespace muster::agent
