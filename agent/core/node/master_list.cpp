#include "agent/core/node/master_list.h"

#include <algorithm>

#include "base/error.h"

namespace muster::agent {
namespace {

std::vector<MasterList::Entry> master_entries(const std::vector<rpc::MasterAddress>& masters) {
  std::vector<MasterList::Entry> entries;
  entries.reserve(masters.size());
  for (const rpc::MasterAddress& master : masters) entries.emplace_back(master.name, master.rpc);
  return entries;
}

}  // namespace

MasterList::MasterList(std::vector<Entry> configured, Rng& rng)
    : configured_(std::move(configured)), all_(configured_), names_(all_.size()) {
  CHECK(!all_.empty());
  next_ = static_cast<std::size_t>(rng.below(all_.size()));
}

void MasterList::set_reported(const std::vector<rpc::MasterAddress>& masters) {
  if (masters.empty()) return;
  reported_ = master_entries(masters);
  merge();
}

void MasterList::set_gossiped(const std::vector<rpc::MasterAddress>& masters,
                              const std::vector<rpc::MasterAddress>& ours) {
  ours_ = master_entries(ours);
  gossiped_ = master_entries(masters);
  merge();
}

void MasterList::merge() {
  all_.clear();
  for (const std::vector<Entry>* source : {&reported_, &configured_, &gossiped_}) {
    for (const Entry& entry : *source) {
      if (!address_of(entry.first)) all_.push_back(entry);
    }
  }
  names_ = all_.size();
  for (const Entry& entry : ours_) {
    if (address_of(entry.first) != entry.second) all_.push_back(entry);
  }
  next_ %= all_.size();
}

std::optional<Address> MasterList::address_of(const NodeName& name) const {
  const auto found = std::ranges::find(all_, name, &Entry::first);
  if (found == all_.end()) return std::nullopt;
  return found->second;
}

MasterList::Entry MasterList::take_next() {
  return all_[std::exchange(next_, (next_ + 1) % all_.size())];
}

void MasterList::add_candidate(const rpc::MasterAddress& master) {
  const Entry entry{master.name, master.rpc};
  const auto is_in = [&](const std::vector<Entry>& entries) {
    return std::find(entries.begin(), entries.end(), entry) != entries.end();
  };
  if (candidates_.size() < rpc::kMastersMax && !is_in(all_) && !is_in(candidates_))
    candidates_.push_back(entry);
}

std::optional<MasterList::Entry> MasterList::take_candidate() {
  if (candidates_.empty()) return std::nullopt;
  Entry first = std::move(candidates_.front());
  candidates_.erase(candidates_.begin());
  return first;
}

void MasterList::avoid(const NodeName& name, Instant until) {
  avoided_ = name;
  avoided_until_ = until;
  if (next_ < names_ && all_[next_].first == name) next_ = (next_ + 1) % all_.size();
}

void MasterList::on_unreached(const NodeName& name, const std::string& why, Instant now) {
  if (const std::optional<Address> address = address_of(name))
    unreached_.try_emplace(name, Unreached{*address, why, now});
}

void MasterList::on_accepted() {
  accepted_ = true;
  refused_by_.clear();
}

void MasterList::on_registered() {
  candidates_.clear();
  unreached_.clear();
}

}  // namespace muster::agent
