#include "discovery/traffic/spare_backends.h"

#include <algorithm>
#include <sstream>
#include <utility>

namespace muster::discovery {
namespace {

// Each spare is a line in every reading of HAProxy's counters, so there are only a few.
constexpr std::size_t kDefaultSpares = 64;
constexpr std::size_t kOtherSpares = 16;  // for each text
constexpr std::size_t kOtherTextsMax = 8;

std::string default_text() {
  ServiceSettings terms;
  terms.routes.push_back({"", "/"});
  return layout_of("spare", terms).pools.at(0).text;
}

// A TCP port needs a reload anyway, and the text of a sticky pool contains its name.
std::vector<std::string> most_common_texts(const std::vector<const Pool*>& pools,
                                           const std::string& except) {
  std::map<std::string, std::size_t> uses;
  for (const Pool* pool : pools) {
    if (!pool->tcp && !pool->anonymous && pool->text != except) ++uses[pool->text];
  }
  std::vector<std::string> texts;
  texts.reserve(uses.size());
  for (const auto& [text, count] : uses) texts.push_back(text);
  std::stable_sort(texts.begin(), texts.end(), [&](const std::string& a, const std::string& b) {
    return uses.at(a) > uses.at(b);
  });
  texts.resize(std::min(texts.size(), kOtherTextsMax));
  return texts;
}

}  // namespace

std::string SpareBackends::create(const std::vector<const Pool*>& pools) {
  std::string sections;
  std::size_t number = 0;
  const auto add = [&](const std::string& text, std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
      const std::string& name = free_[text].emplace_back("spare_" + std::to_string(++number));
      sections.append("backend ").append(name).append("\n").append(text);
    }
  };
  const std::string usual = default_text();
  add(usual, kDefaultSpares);
  for (const std::string& text : most_common_texts(pools, usual)) add(text, kOtherSpares);
  return sections;
}

bool SpareBackends::lend(const std::vector<Pool>& pools) {
  const bool enough = std::ranges::all_of(pools, [&](const Pool& pool) {
    const auto found = free_.find(pool.text);
    return found != free_.end() &&
           std::ssize(found->second) >= std::ranges::count(pools, pool.text, &Pool::text);
  });
  if (!enough) return false;
  for (const Pool& pool : pools) {
    std::deque<std::string>& spares = free_.at(pool.text);
    lent_[pool.name] = std::move(spares.front());
    spares.pop_front();
  }
  return true;
}

void SpareBackends::take_back(const Pool& pool) {
  const auto found = free_.find(pool.text);
  if (found != free_.end()) found->second.push_back(lent_.at(pool.name));
  lent_.erase(pool.name);
}

const std::string& SpareBackends::backend_of(const Pool& pool) const {
  const auto found = lent_.find(pool.name);
  return found == lent_.end() ? pool.name : found->second;
}

std::string SpareBackends::route_value(const std::string& entry) const {
  const auto found = lent_.find(entry.substr(0, entry.find('/')));
  return found == lent_.end() ? entry : found->second + ":" + entry;
}

std::multimap<std::string, std::string> pools_of_spares(const std::string& answers) {
  std::multimap<std::string, std::string> pools;
  std::istringstream lines(answers);
  for (std::string line; std::getline(lines, line);) {
    const std::string value = line.substr(line.rfind(' ') + 1);
    const std::string names = value.substr(0, value.find('/'));
    if (const std::size_t colon = names.find(':'); colon != std::string::npos)
      pools.emplace(names.substr(0, colon), names.substr(colon + 1));
  }
  return pools;
}

}  // namespace muster::discovery
