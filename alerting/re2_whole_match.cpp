#include "alerting/re2_whole_match.h"

#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>

#include <re2/re2.h>

#include "base/io/re2_pattern.h"

namespace muster::alerting {
namespace {

// More than the number of patterns that all silences can have. The cache is cleared when it is
// full.
constexpr std::size_t kCachedPatternsMax = 32768;

using Compiled = Result<std::shared_ptr<const RE2>>;

struct PatternCache {
  std::mutex mutex;
  std::unordered_map<std::string, Compiled> patterns;
};

}  // namespace

WholeMatch make_whole_match() {
  const auto cache = std::make_shared<PatternCache>();
  return [cache](std::string_view text, const std::string& pattern) -> Result<bool> {
    const std::lock_guard lock(cache->mutex);
    auto& patterns = cache->patterns;
    if (patterns.size() >= kCachedPatternsMax && !patterns.contains(pattern)) patterns.clear();
    const auto [at, fresh] = patterns.try_emplace(pattern, nullptr);
    if (fresh) at->second = compile(pattern);
    if (!at->second) return tl::unexpected(at->second.error());
    return RE2::FullMatch({text.data(), text.size()}, **at->second);
  };
}

}  // namespace muster::alerting
