#include "workloads/artifacts/posix_verified_urls.h"

#include <algorithm>
#include <iterator>
#include <tuple>

#include <sys/stat.h>
#include <unistd.h>

#include "base/io/posix_file.h"
#include "workloads/artifacts/openssl_download.h"

namespace muster::workloads {
namespace {

constexpr std::size_t kUrlLinesBytesMax = std::size_t{1000} * 65;  // older URLs are forgotten

}  // namespace

std::string VerifiedUrls::lines_of(const std::string& key) {
  {
    const std::lock_guard lock(mutex_);
    if (const auto known = lines_.find(key); known != lines_.end()) return known->second;
  }
  std::string stored;
  if (!read_file(directory_ + "/" + key, kUrlLinesBytesMax + 1, stored)) stored.clear();
  const std::lock_guard lock(mutex_);
  return lines_.try_emplace(key, std::move(stored)).first->second;
}

Artifacts VerifiedUrls::unverified(const std::string& key, const Artifacts& artifacts) {
  const std::string lines = lines_of(key);
  Artifacts missing;
  if (lines.empty()) {
    add(key, artifacts);
    return missing;
  }
  std::ranges::copy_if(artifacts, std::back_inserter(missing), [&](const Artifact& one) {
    return lines.find(source_key_of(one)) == std::string::npos;
  });
  return missing;
}

void VerifiedUrls::add(const std::string& key, const Artifacts& artifacts) {
  std::ignore = lines_of(key);  // reads the file
  std::unique_lock lock(mutex_);
  std::string& lines = lines_[key];
  for (const Artifact& one : artifacts) lines += source_key_of(one) + "\n";
  lines.erase(0, lines.size() - std::min(lines.size(), kUrlLinesBytesMax));
  const std::string text = lines;
  lock.unlock();
  ::mkdir(directory_.c_str(), 0700);
  std::ignore = replace_file(directory_ + "/" + key, text);  // at worst they are verified again
}

void VerifiedUrls::forget(const std::string& key) {
  ::unlink((directory_ + "/" + key).c_str());
  const std::lock_guard lock(mutex_);
  lines_.erase(key);
}

}  // namespace muster::workloads
