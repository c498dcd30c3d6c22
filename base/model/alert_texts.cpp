#include "base/model/alert_texts.h"

#include <algorithm>

#include "base/error.h"

namespace muster {

AlertTexts::AlertTexts(std::span<value_type> entries) {
  if (entries.empty()) return;
  const auto before = [](const value_type& a, const value_type& b) { return a.first < b.first; };
  if (!std::is_sorted(entries.begin(), entries.end(), before)) {
    std::stable_sort(entries.begin(), entries.end(), before);
  }
  std::size_t most = sizeof(Lengths);
  for (const auto& [name, value] : entries) most += sizeof(Lengths) + name.size() + value.size();
  CHECK(most <= UINT32_MAX);
  auto bytes = std::make_shared<char[]>(most);  // NOLINT(*-avoid-c-arrays)
  Lengths head{0, sizeof head};
  const std::string_view* last = nullptr;
  for (const auto& [name, value] : entries) {
    if (last != nullptr && *last == name) continue;
    last = &name;
    const Lengths own{static_cast<std::uint32_t>(name.size()),
                      static_cast<std::uint32_t>(value.size())};
    char* const at = bytes.get() + head.second;
    std::memcpy(at, &own, sizeof own);
    std::copy(value.begin(), value.end(), std::copy(name.begin(), name.end(), at + sizeof own));
    ++head.first;
    head.second += std::uint32_t{sizeof own} + own.first + own.second;
  }
  std::memcpy(bytes.get(), &head, sizeof head);
  bytes_ = std::move(bytes);
}

AlertTexts::AlertTexts(std::initializer_list<value_type> entries) {
  std::vector<value_type> all(entries);
  *this = AlertTexts(all);
}

AlertTexts AlertTexts::of(const std::map<std::string, std::string>& map) {
  std::vector<value_type> all(map.begin(), map.end());
  return AlertTexts(all);
}

std::map<std::string, std::string> AlertTexts::to_map() const {
  std::map<std::string, std::string> map;
  for (const auto& [name, value] : *this) map.emplace_hint(map.end(), name, value);
  return map;
}

AlertTexts::const_iterator AlertTexts::find(std::string_view name) const {
  return std::find_if(begin(), end(), [&](const value_type& one) { return one.first == name; });
}

std::string_view AlertTexts::at(std::string_view name) const {
  const const_iterator found = find(name);
  CHECK(found != end());
  return found->second;
}

void AlertTexts::set(std::string_view name, std::string_view value) {
  std::vector<value_type> all{{name, value}};
  all.insert(all.end(), begin(), end());
  *this = AlertTexts(all);
}

}  // namespace muster
