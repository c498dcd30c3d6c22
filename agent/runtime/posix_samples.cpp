#include "agent/runtime/posix_samples.h"

#include <algorithm>
#include <future>
#include <map>
#include <system_error>
#include <utility>

#include <pthread.h>

#include "agent/net/posix_clock.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "alerting/re2_whole_match.h"
#include "api/query.h"
#include "base/io/curl_transfers.h"
#include "collector/exposition/sampler.h"
#include "collector/node/workloads.h"
#include "collector/posix_host_fs.h"

namespace muster::agent {
namespace {

using collector::Sampled;

constexpr Duration kFetchTimeout = std::chrono::seconds(3);
constexpr std::size_t kAnswerBytesMax = std::size_t{8} << 20;
constexpr std::size_t kFetchesAtOnce = 32;

std::string url_of(const SampleRequest& ask) {
  const muster::Measure& measure = ask.measure;
  if (measure.kind == MeasureKind::Metric)
    return "http://" + Address{ask.host, measure.port}.text() + measure.place;
  return measure.place + (measure.place.ends_with('/') ? "" : "/") +
         "api/v1/query?query=" + percent_encoded(measure.query);
}

Result<Sampled> sampled_of(const muster::Measure& measure, const HttpOutcome& answer,
                           const Selector::WholeMatch& whole_match) {
  if (!answer.reached) return fail(Code::Unavailable, answer.error);
  if (answer.truncated) return fail(Code::Exhausted, "the answer has more than 8 MiB");
  const bool own = measure.kind == MeasureKind::Metric;
  // Prometheus explains an invalid query in a response with status 400 or 422.
  if (answer.status != 200 && (own || (answer.status != 400 && answer.status != 422)))
    return fail(Code::Unavailable, measure.place + " answers " + std::to_string(answer.status));
  return own ? collector::metric_in(answer.body, measure.query, whole_match)
             : collector::number_in(answer.body);
}

Result<Sampled> use_of(const SampleRequest& ask, const Families& families) {
  const bool cpu = ask.measure.kind == MeasureKind::Cpu;
  const std::pair<std::string, std::string> label("copy", std::to_string(ask.instance));
  for (const Family& family : families) {
    if (family.name != (cpu ? "muster_workload_cpu_seconds_total" : "muster_workload_memory_bytes"))
      continue;
    for (const Sample& sample : family.samples) {
      if (std::count(sample.labels.begin(), sample.labels.end(), label) != 0)
        return Sampled{sample.value, cpu};
    }
  }
  return fail(Code::NotFound, "it has no process");
}

}  // namespace

// The state that the thread keeps between rounds.
class PosixSamples::Round {
 public:
  Readings take(const std::vector<SampleRequest>& asks, bool all, const View& view) {
    sampler_.keep_only(asks);
    std::vector<collector::Copy> instances;
    std::vector<const SampleRequest*> used;
    std::map<std::string, std::vector<const SampleRequest*>> by_url;
    for (const SampleRequest& ask : asks) {
      const auto found = view.instances.find(ask.instance);
      if (found == view.instances.end() || found->second.status.pid == 0) continue;
      const bool of_process = ask.measure.kind <= MeasureKind::Memory;
      if (of_process && (instances.empty() || instances.back().id != ask.instance))
        instances.push_back({found->second.workload, ask.instance, found->second.status.pid,
                             found->second.start_time});
      if (all || !sampler_.knows(ask)) (of_process ? used : by_url[url_of(ask)]).push_back(&ask);
    }
    const Result<Families> families =
        used.empty() ? Families() : workloads_.collect(fs_, instances);
    for (const SampleRequest* ask : used) {
      Result<Sampled> use =
          families.and_then([&](const Families& some) { return use_of(*ask, some); });
      if (use && ask->measure.kind == MeasureKind::Memory)  // the working set, as in Kubernetes
        use->value -= std::min(use->value, double(workloads_.idle_cache(fs_, ask->instance)));
      sampler_.on_sample(*ask, use, control_now());
    }
    while (!by_url.empty()) fetch(by_url);
    return sampler_.readings();
  }

 private:
  // Fetches up to kFetchesAtOnce URLs, and removes them from `by_url`.
  void fetch(std::map<std::string, std::vector<const SampleRequest*>>& by_url) {
    using Answer = std::pair<HttpOutcome, Instant>;
    std::vector<std::pair<std::future<Answer>, std::vector<const SampleRequest*>>> open;
    while (!by_url.empty() && open.size() < kFetchesAtOnce) {
      auto next = by_url.extract(by_url.begin());
      const auto promise = std::make_shared<std::promise<Answer>>();
      open.emplace_back(promise->get_future(), std::move(next.mapped()));
      HttpRequest request;
      request.url = std::move(next.key());
      request.timeout = kFetchTimeout;
      request.body_bytes_max = kAnswerBytesMax;
      request.follow_same_host_redirects = true;
      transfers_.start(std::move(request), [promise](HttpOutcome outcome) {
        promise->set_value({std::move(outcome), control_now()});
      });
    }
    for (auto& [future, asks] : open) {
      const auto [answer, at] = future.get();
      for (const SampleRequest* ask : asks)
        sampler_.on_sample(*ask, sampled_of(ask->measure, answer, whole_match_), at);
    }
  }

  collector::PosixHostFs fs_;
  collector::Workloads workloads_;
  collector::Sampler sampler_;
  Selector::WholeMatch whole_match_ = alerting::make_whole_match();
  CurlTransfers transfers_;
};

PosixSamples::~PosixSamples() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  woken_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void PosixSamples::act(TakeSamples& effect) {
  if (!thread_.joinable() && effect.wanted.asks.empty()) return;
  {
    const std::lock_guard lock(mutex_);
    asked_ = std::move(effect.wanted.asks);
  }
  woken_.notify_one();
  try {
    if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
  } catch (const std::system_error& error) {
    say(Level::Warning, std::string("no samples are taken: ") + error.what());
  }
}

void PosixSamples::run() {
  using Clock = std::chrono::steady_clock;
  pthread_setname_np(pthread_self(), "samples");
  Round round;
  std::vector<SampleRequest> asks;
  Clock::time_point due{};
  std::unique_lock lock(mutex_);
  for (const auto woken = [this] { return stopping_ || asked_; };; lock.lock()) {
    asks.empty() ? woken_.wait(lock, woken)
                 : static_cast<void>(woken_.wait_until(lock, due, woken));
    if (stopping_) return;
    const bool all = asks.empty() || Clock::now() >= due;
    if (asked_) asks = *std::exchange(asked_, std::nullopt);
    lock.unlock();
    if (all) due = Clock::now() + kSampleEvery;
    Readings readings = round.take(asks, all, *views_.read());
    if (!readings.all.empty()) taken_(std::move(readings));
  }
}

}  // namespace muster::agent
