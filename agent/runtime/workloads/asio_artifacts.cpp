#include "agent/runtime/workloads/asio_artifacts.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <asio/post.hpp>

#include "agent/runtime/host/spdlog_journal.h"
#include "configuration/composed_files.h"
#include "workloads/artifacts/openssl_download.h"

namespace muster::agent {
namespace {

using Need = workloads::ArtifactCache::Need;

constexpr Duration kPrefetchInterval = std::chrono::minutes(5);
constexpr Duration kTrimEvery = std::chrono::seconds(30);
constexpr Duration kPrefetchRetry = std::chrono::seconds(30);

// Identifies a download by its cache key, URLs and headers, so that a request with a corrected URL
// does not wait for the download from the wrong URL.
std::string source_of(const Artifacts& artifacts) {
  std::string source = workloads::cache_key_of(artifacts);
  for (const Artifact& one : artifacts) {
    source += "\n" + one.url;
    for (const auto* headers : {&one.headers, &one.secret_headers}) {
      for (const auto& [name, value] : *headers)
        source.append("\n").append(name).append(":").append(value);
    }
  }
  return source;
}

std::string key_in(const std::string& source) { return source.substr(0, source.find('\n')); }

}  // namespace

void AsioArtifacts::add_directory(WorkloadSpec& spec,
                                  std::map<std::string, std::string>& env) const {
  if (!spec.artifacts.empty())
    configuration::set_artifacts_directory(cache_.directory_of(spec.artifacts), spec, env);
}

void AsioArtifacts::need(const Artifacts& artifacts, const DownloadSecrets& secrets, Then then,
                         std::function<void()> downloading) {
  const std::string source = source_of(artifacts);
  const auto [fetch, is_new] = fetches_.try_emplace(source);
  fetch->second.waiting.push_back(std::move(then));
  if (downloading) fetch->second.on_download.push_back(std::move(downloading));
  if (fetch->second.is_downloading) asio::post(io_, [this, source] { report_download(source); });
  if (is_new) begin(source, artifacts, secrets, Need::Now);
}

void AsioArtifacts::begin(const std::string& source, const Artifacts& artifacts,
                          const DownloadSecrets& secrets, Need need) {
  update_kept();
  const auto answer = [this, source, key = download_key(artifacts)](const Status& status) {
    asio::post(io_, [this, source, key, status] {
      finish(source, status);
      happened_(Downloaded{key, status.has_value()});
    });
  };
  const Status begun = workers_.run([=, this] {
    answer(cache_.fetch(artifacts, secrets, need, [&] {
      say(Level::Info, "downloads artifact " + workloads::shown_url(artifacts.front()));
      asio::post(io_, [this, source] { report_download(source); });
    }));
  });
  if (!begun) answer(begun);
}

void AsioArtifacts::report_download(const std::string& source) {
  const auto fetch = fetches_.find(source);
  if (fetch == fetches_.end()) return;
  fetch->second.is_downloading = true;
  for (const auto& callback : std::exchange(fetch->second.on_download, {})) callback();
}

void AsioArtifacts::finish(const std::string& source, const Status& status) {
  const auto fetch = fetches_.extract(source);
  for (const Then& then : fetch.mapped().waiting) then(status);
  update_kept();
}

void AsioArtifacts::hold(InstanceId instance, const Artifacts& artifacts) {
  held_[instance] = workloads::cache_key_of(artifacts);
  update_kept();
}

void AsioArtifacts::adopt(InstanceId instance, const Artifacts& artifacts) {
  const std::string key = workloads::cache_key_of(artifacts);
  const bool is_noted =
      std::ranges::any_of(held_, [&](const auto& one) { return one.second == key; });
  hold(instance, artifacts);
  // If no thread is available, the instance's next start records the artifacts.
  if (!is_noted) std::ignore = workers_.run([this, artifacts] { cache_.note_in_use(artifacts); });
}

void AsioArtifacts::release(InstanceId instance) {
  if (held_.erase(instance) != 0) update_kept();
}

void AsioArtifacts::update_kept() {
  std::set<std::string> in_use;
  std::set<std::string> ahead;
  for (const auto& [instance, key] : held_) in_use.insert(key);
  for (const auto& [source, fetch] : fetches_) in_use.insert(key_in(source));
  for (const auto& [source, due] : ahead_) ahead.insert(key_in(source));
  cache_.keep(std::move(in_use), std::move(ahead));
}

void AsioArtifacts::trim(Instant now) {
  if (now < trim_at_) return;
  trim_at_ = now + kTrimEvery;
  update_kept();
  const Status begun = workers_.run([this, next = trim_at_] {
    cache_.trim();
    asio::post(io_, [this, next] { trim_at_ = next; });
  });
  if (begun) trim_at_ = kNever;
}

void AsioArtifacts::prefetch(const std::vector<Prefetch>& wanted, const DownloadSecrets& secrets,
                             Instant now) {
  const auto before = std::exchange(ahead_, {});
  const Artifacts* next = nullptr;
  for (const Prefetch& one : wanted) {
    if (one.artifacts.empty()) continue;
    const std::string source = source_of(one.artifacts);
    const Instant due = ahead_[source] = before.contains(source) ? before.at(source) : now;
    if (due <= now && !fetches_.contains(source)) next = &one.artifacts;
  }
  if (next == nullptr || is_prefetching_) return;
  is_prefetching_ = true;
  const std::string source = source_of(*next);
  fetches_[source].waiting.emplace_back([this, source, now](const Status& got) {
    is_prefetching_ = false;
    const bool is_transient = !got && got.error().code == Code::Exhausted;
    if (ahead_.contains(source))
      ahead_[source] = now + (is_transient ? kPrefetchRetry : kPrefetchInterval);
    if (!got) say(Level::Warning, "prefetch failed: " + got.error().text);
  });
  begin(source, *next, secrets, Need::Ahead);
}

}  // namespace muster::agent
