#include "agent/core/instance/secret_history.h"

#include <algorithm>
#include <string_view>

#include "base/secret_filter.h"
#include "failover/state/pins.h"

namespace muster::agent {

void SecretHistory::begin(bool has_run) {
  log_may_hold_unknown_secret_ = has_run && has_changed_secret();
}

void SecretHistory::adopt() {
  remember();
  log_may_hold_unknown_secret_ = has_changed_secret();
  may_hold_unknown_secret_ =
      failover::reaction_of(spec()) != Reaction::Restart && has_changed_secret();
}

bool SecretHistory::has_changed_secret() const {
  return std::ranges::any_of(
      pins(), [](const Pin& pin) { return pin.source == FileSource::Secret && pin.version > 1; });
}

void SecretHistory::on_start() {
  remember();
  secrets_.clear();
  may_hold_unknown_secret_ = false;
  remember();
}

void SecretHistory::remember() {
  constexpr std::size_t kValuesMax = 3;
  constexpr std::size_t kEarlierValuesMax = 8;
  for (const Pin& pin : pins()) {
    if (pin.source != FileSource::Secret) continue;
    const ConfigItem* item = configuration::pinned_item(cache_, pins(), pin.source, pin.name);
    if (item == nullptr) continue;
    std::vector<Blob>& values = secrets_[pin.name];
    if (values.empty() || (values.back() != item->bytes && *values.back() != *item->bytes)) {
      if (!values.empty()) earlier_secrets_.push_back(values.back());
      values.push_back(item->bytes);
    }
    if (values.size() > kValuesMax) values.erase(values.begin() + 1);
    if (earlier_secrets_.size() <= kEarlierValuesMax) continue;
    earlier_secrets_.erase(earlier_secrets_.begin());
    log_may_hold_unknown_secret_ = true;
  }
}

std::string SecretHistory::filter(const std::string& output) {
  if (output.empty()) return output;
  if (const std::size_t quote = output.find(": "); may_hold_unknown_secret_ && quote != output.npos)
    return output.substr(0, quote) + ": <not shown: it may contain an earlier secret>";
  remember();
  std::vector<std::string_view> all;
  for (const auto& [name, values] : secrets_) {
    for (const Blob& value : values) all.emplace_back(*value);
  }
  for (const Blob& value : earlier_secrets_) all.emplace_back(*value);
  return hide_secrets(output, all);
}

std::string SecretHistory::quotable(const std::string& output) {
  remember();
  const bool lacks_one = std::ranges::any_of(pins(), [&](const Pin& pin) {
    return pin.source == FileSource::Secret && pin.version != 0 && !secrets_.contains(pin.name);
  });
  return lacks_one || log_may_hold_unknown_secret_ ? "" : filter(output);
}

}  // namespace muster::agent
