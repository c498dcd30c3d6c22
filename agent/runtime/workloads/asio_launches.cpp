#include "agent/runtime/workloads/asio_launches.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include <asio/post.hpp>
#include <asio/steady_timer.hpp>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "base/quantity.h"
#include "workloads/process/posix_lineage.h"
#include "workloads/process/posix_start_deadline.h"

namespace muster::agent {
namespace {

using workloads::Launched;

constexpr Duration kLaunchMax = std::chrono::seconds(20);
constexpr Duration kLaunchAnswerMax = kLaunchMax + std::chrono::seconds(5);

tl::unexpected<Error> start_hangs() {
  return fail(Code::Internal,
              "its start has hung for " + duration_text(kLaunchMax) +
                  ": check the file systems of its program, its working directory and data_dir");
}

// Kills a process that started after its start was reported as failed.
void discard(const Launched& launched) {
  workloads::Lineage lineage;
  lineage.leader = launched.process;
  if (!launched.groups.empty()) lineage.control_group = launched.groups.front();
  workloads::kill_all(lineage);
}

}  // namespace

struct AsioLaunches::Shared {
  explicit Shared(const WorkloadContext& context)
      : launcher(context.launcher), outputs("/proc/self/exe", context.outputs) {}

  Result<Launched> launch(workloads::Launch launch, std::uint64_t number);
  std::unique_lock<std::timed_mutex> lock_outputs() {
    return {outputs_mutex, std::chrono::system_clock::now() + kLaunchMax};
  }

  const std::shared_ptr<workloads::Launcher> launcher;
  std::timed_mutex outputs_mutex;
  workloads::PosixOutputs outputs;  // outputs_mutex guards this and the next two
  bool warned_no_pipes = false;
  std::uint64_t last_begun = 0;  // the highest number of a start that has begun
};

Result<Launched> AsioLaunches::Shared::launch(workloads::Launch launch, std::uint64_t number) {
  workloads::ProcessStart& start = launch.start;
  const bool has_lease = start.not_after != Duration{0};
  if (!has_lease)
    start.not_after = (control_now() + kLaunchMax - workloads::kExecGracePeriod).time_since_epoch();
  auto lock = lock_outputs();
  if (!lock) return start_hangs();
  last_begun = std::max(last_begun, number);
  const Result<Descriptor> output = outputs.open(start.instance, launch.workload);
  if (output) start.output = output->get();
  if (!output && !std::exchange(warned_no_pipes, true)) {
    say(Level::Warning,
        "workloads write straight into their files, which may grow beyond logs.max_bytes for "
        "seconds: " +
            output.error().text);
  }
  lock.unlock();
  Result<Launched> launched = launcher->launch(std::move(launch));
  if (!launched && launched.error().code == Code::Timeout && !has_lease) return start_hangs();
  return launched;
}

AsioLaunches::AsioLaunches(asio::io_context& io, const WorkloadContext& context)
    : io_(io), shared_(std::make_shared<Shared>(context)) {}

void AsioLaunches::close() {
  *open_ = false;
  starts_.clear();
  lane_.close();
}

void AsioLaunches::launch(workloads::Launch launch, Done done) {
  const InstanceId instance = launch.start.instance;
  // Refuse while the previous start hangs, because each hanging start occupies a thread.
  if (starts_.contains(instance)) {
    return asio::post(io_, [open = open_, done = std::move(done)] {
      if (*open) done(start_hangs());
    });
  }
  const auto began = std::make_shared<std::atomic<Instant>>(kNever);
  starts_[instance] = {std::move(done), began};
  // With a lease, "not started" must be certain, so there is no timeout. The lease expires instead.
  if (launch.start.not_after == Duration{0}) await(instance, began);
  lane_.run([this, shared = shared_, open = open_, began, instance, number = ++last_start_,
             launch = std::move(launch)]() mutable -> PosixLane::Finish {
    *began = control_now();
    return [this, open, instance, launched = shared->launch(std::move(launch), number)] {
      asio::post(io_, [this, open, instance, launched] {
        if (*open) on_launched(instance, launched);
      });
    };
  });
}

void AsioLaunches::await(InstanceId instance, const std::shared_ptr<std::atomic<Instant>>& began) {
  const Duration spent = std::max(control_now() - std::min(began->load(), control_now()), {});
  const auto timer = std::make_shared<asio::steady_timer>(io_, kLaunchAnswerMax - spent);
  timer->async_wait([this, open = open_, timer, instance, began](const asio::error_code& error) {
    if (error || !*open) return;
    const auto found = starts_.find(instance);
    if (found == starts_.end() || found->second.began != began) return;
    if (control_now() - kLaunchAnswerMax < began->load()) return await(instance, began);
    std::exchange(found->second.done, nullptr)(start_hangs());
  });
}

void AsioLaunches::on_launched(InstanceId instance, const Result<Launched>& launched) {
  const Done done = std::move(starts_.extract(instance).mapped().done);
  if (done) return done(launched);
  if (!launched) return;
  lane_.run([late = *launched] {
    discard(late);
    return PosixLane::Finish();
  });
}

std::vector<InstanceId> AsioLaunches::under_way() const {
  std::vector<InstanceId> instances;
  for (const auto& [instance, start] : starts_) instances.push_back(instance);
  return instances;
}

void AsioLaunches::with_outputs(OutputsWork work) {
  lane_.run([shared = shared_, work = std::move(work)] {
    const auto lock = shared->lock_outputs();
    return work(lock ? &shared->outputs : nullptr);
  });
}

void AsioLaunches::clean_up(OutputsWork work) {
  with_outputs([shared = shared_, known = last_start_,
                work = std::move(work)](workloads::PosixOutputs* outputs) {
    return work(outputs != nullptr && shared->last_begun <= known ? outputs : nullptr);
  });
}

}  // namespace muster::agent
