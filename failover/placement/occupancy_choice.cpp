// Ranks the nodes for one instance, and explains the choice.
#include <algorithm>
#include <compare>
#include <limits>
#include <utility>

#include "base/model/fitness.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/occupancy.h"

namespace muster::failover {
namespace {

// This many of kGroundsMax are kept for closed nodes, however many nodes are open.
constexpr std::size_t kClosedGroundsMin = 2;

// This many of the emptiest nodes are examined before the search continues zone by zone.
constexpr std::size_t kExaminedFirst = 8;

// The number of instances in a node's zone, and on the node.
using Neighbours = std::pair<std::uint32_t, std::uint32_t>;

// The criteria that take precedence over a node's load. The nodes are already sorted by load. Lower
// is better.
struct Score {
  bool last_resort = false;  // see Choice::last_resort
  bool silent = false;
  int from_home = 0;  // 1: the node has no data of the workload; 2: only data of other indexes
  bool sick = false;
  std::ptrdiff_t given_up = 0;
  bool flaps = false;
  std::ptrdiff_t unmet_preferences = 0;
  Neighbours present{};  // of the wanted revision, which remain after a rollout
  Neighbours all{};
  bool must_download = false;
  auto operator<=>(const Score&) const = default;
};

}  // namespace

bool Occupancy::fulfils(const Load& load, const Constraint& preference) {
  if (preference.label != "workload") return meets(load.node->info, preference);
  return preference.equal ==
         std::any_of(load.placements.begin(), load.placements.end(), [&](const auto* placement) {
           return placement->workload == preference.value && placement->wanted == Wanted::Run;
         });
}

std::ptrdiff_t Occupancy::unmet_preferences(const Load& load, const WorkloadSpec& spec) {
  return std::count_if(spec.affinity.begin(), spec.affinity.end(),
                       [&](const Constraint& preference) { return !fulfils(load, preference); });
}

class Occupancy::Choosing {
 public:
  Choosing(const Occupancy& nodes, const WorkloadSpec& spec, const PlacementRequest& request)
      : nodes_(nodes),
        spec_(spec),
        request_(request),
        packs_(spec.strategy == Strategy::Binpack),
        avoids_silent_(request.after_loss && !nodes.silent_.empty() &&
                       nodes.silent_.size() < nodes.open_.size()) {
    for (const Constraint& one : spec.constraints) constraints_ |= bit_of(one);
    if (const auto found = nodes.with_start_failures_.find(spec.name);
        found != nodes.with_start_failures_.end())
      failed_record_ = found->second;
    const auto record = nodes.state_.workloads.find(spec.name);
    const bool known = record != nodes.state_.workloads.end();
    nodes.follow_spread(spec.name, !known                  ? 0
                                   : request.revision != 0 ? request.revision
                                                           : record->second.revision);
    if (request.after_loss && !spec.image.empty()) downloads_.push_back(download_key(spec.image));
    if (request.after_loss && !spec.artifacts.empty())
      downloads_.push_back(download_key(spec.artifacts));
    const Load* gone = request.gone.empty() ? nullptr : nodes.loads_.find(request.gone);
    if (gone != nullptr && gone->node != nullptr) gone_ = gone;
  }

  Choice run() {
    if (!takes_preferred()) {
      wins_ties_ = chosen_;
      if (!search_emptiest()) search_zones();
    }
    if (chosen_ == nullptr) return {};
    return {chosen_->node->info.name, reason(),
            request_.with_grounds ? grounds() : std::vector<std::string>(), best_.last_resort};
  }

  [[nodiscard]] bool is_better(const Load& one, const Load& other) const {
    const auto worth = [&](const Load& load) {
      const bool unfit = !load.open || why_unsuited(*load.node, spec_);
      const std::size_t count = load.placements.size();
      return std::tuple(unfit, score_of(load), packs_ ? ~reserved(load) : reserved(load),
                        packs_ ? ~count : count);
    };
    return worth(one) < worth(other);
  }

 private:
  // These two functions leave out the instances on the node that is treated as failed.
  [[nodiscard]] Count count_on(const Load& load) const {
    return &load != gone_ && load.spread_stamp == nodes_.spread_.stamp ? load.spread : Count{};
  }
  [[nodiscard]] Count count_in(std::string_view zone) const {
    const auto found = nodes_.spread_.zones.find(zone);
    if (found == nodes_.spread_.zones.end()) return {};
    Count count = found->second;
    if (gone_ != nullptr && gone_->node->info.zone == zone &&
        gone_->spread_stamp == nodes_.spread_.stamp) {
      count.present -= gone_->spread.present;
      count.all -= gone_->spread.all;
    }
    return count;
  }

  // Returns the best score that a node of the zone can have; nullopt if the constraints rule out
  // all of its nodes.
  [[nodiscard]] std::optional<Score> bound_of(const std::string& name, const Zone& zone) const {
    if (zone.unmet != 0 && (zone.unmet & ~constraints_) == 0) return std::nullopt;
    const Count count = count_in(name);
    const auto silent = avoids_silent_ ? nodes_.silent_in_.find(name) : nodes_.silent_in_.end();
    return Score{.silent = silent != nodes_.silent_in_.end() && silent->second == zone.open.size(),
                 .present = {count.present, 0},
                 .all = {count.all, 0}};
  }

  // Returns true if no other node can be better than the chosen one.
  bool search_emptiest() {
    std::optional<Score> ideal;
    if (packs_) ideal.emplace();
    for (auto zone = nodes_.zones_.begin(); zone != nodes_.zones_.end() && ideal != Score{};
         ++zone) {
      const std::optional<Score> bound = bound_of(zone->first, zone->second);
      if (bound && (!ideal || *bound < *ideal)) ideal = bound;
    }
    std::size_t examined = 0;
    bool found = false;
    in_order([&](const Load& load) {
      consider(load);
      found = chosen_ != nullptr && best_ == ideal;
      return !found && (++examined < kExaminedFirst || packs_);
    });
    return found || examined == nodes_.open_.size();
  }

  // Searches zone by zone, because the emptiest nodes may all be in zones that have more instances,
  // or that constraints rule out.
  void search_zones() {
    std::vector<std::pair<Score, const Zone*>> zones;
    for (const auto& [name, zone] : nodes_.zones_) {
      const std::optional<Score> bound = bound_of(name, zone);
      if (bound && (chosen_ == nullptr || *bound <= best_)) zones.emplace_back(*bound, &zone);
    }
    std::ranges::stable_sort(zones, {}, &decltype(zones)::value_type::first);
    for (const auto& [bound, zone] : zones) {
      bool ruled_out = true;
      for (const Load* load : zone->open) {
        const bool may_win = would_win(*load, bound);
        if (may_win) consider(*load);
        ruled_out = ruled_out && may_win && (load->unmet & constraints_) != 0;
        if (!may_win) break;
      }
      if (ruled_out) zone->unmet = constraints_;
    }
  }

  // Among equal scores, the node with the better load wins.
  [[nodiscard]] bool would_win(const Load& load, const Score& score) const {
    if (chosen_ == nullptr || score < best_) return true;
    return score == best_ && !packs_ && wins_ties_ && chosen_ != *wins_ties_ &&
           ByRank()(&load, chosen_);
  }

  // Visits the open nodes, best load first, for as long as `visit` returns true.
  template <class Visit>
  void in_order(const Visit& visit) const {
    const auto walk = [&](auto next, const auto& end) {
      while (next != end) {
        const Load& load = *next->second;
        // With a thousand nodes, the next node is seldom in the CPU cache.
        if (++next != end) {
          const Load& ahead = *next->second;
          __builtin_prefetch(&ahead.node->info.labels);
          __builtin_prefetch(&ahead.node->info.capacity);
          __builtin_prefetch(&ahead.node->info.takes_root_workloads);
          __builtin_prefetch(ahead.ports.data());
        }
        if (!visit(load)) return;
      }
    };
    if (packs_) return walk(nodes_.open_.rbegin(), nodes_.open_.rend());
    walk(nodes_.open_.begin(), nodes_.open_.end());
  }

  [[nodiscard]] const StartFailure* failure_on(const NodeRecord& node) const {
    if (failed_record_ == nullptr) return nullptr;
    const StartFailure* failure =
        start_failure(*failed_record_,
                      request_.revision != 0 ? request_.revision : failed_record_->revision, node);
    const bool counts =
        failure != nullptr && (request_.forgets_no_failure || nodes_.at_ == WallTime{} ||
                               is_recent(*failure, nodes_.at_));
    return counts ? failure : nullptr;
  }

  [[nodiscard]] int distance_from_home(const NodeName& node) const {
    if (request_.homes.empty() && !request_.only_at_home) return 0;
    const auto home = request_.homes.find(node);
    return home == request_.homes.end() ? 1 : home->second ? 0 : 2;
  }

  [[nodiscard]] Score score_of(const Load& load) const {
    const NodeInfo& node = load.node->info;
    const bool well = load.node->conditions.empty();
    Score score{failure_on(*load.node) != nullptr ||
                    (!well && link_condition(*load.node, spec_) != nullptr),
                avoids_silent_ && load.silent,
                distance_from_home(node.name),
                !well && is_unhealthy(*load.node),
                std::count(request_.given_up_on.begin(), request_.given_up_on.end(), node.name),
                nodes_.flaps(load),
                unmet_preferences(load, spec_)};
    score.must_download = std::ranges::any_of(downloads_, [&](const std::string& key) {
      return load.node->downloads.find(key) == std::string::npos;
    });
    if (packs_) return score;
    const Count in_zone = count_in(node.zone);
    const Count on_node = count_on(load);
    score.present = {in_zone.present, on_node.present};
    score.all = {in_zone.all, on_node.all};
    return score;
  }

  // Returns the constraint's bit in Load::unmet; 0 if all bits are taken.
  [[nodiscard]] std::uint64_t bit_of(const Constraint& constraint) const {
    std::vector<Constraint>& known = nodes_.constraints_;
    const auto nth = std::find(known.begin(), known.end(), constraint) - known.begin();
    if (nth == std::numeric_limits<std::uint64_t>::digits) return 0;
    if (nth == std::ssize(known)) known.push_back(constraint);
    return std::uint64_t{1} << nth;
  }

  // Makes the node the chosen one if it is better. Builds no text for a rejected node.
  void consider(const Load& load) {
    ++nodes_.considered_;
    if ((load.unmet & constraints_) != 0) return;
    if (avoids_silent_ && load.silent && chosen_ != nullptr && !best_.silent && !best_.last_resort)
      return;
    const NodeInfo& node = load.node->info;
    if (const Constraint* unmet = unmet_constraint(node, spec_)) {
      load.unmet |= bit_of(*unmet);
      return;
    }
    if (node.name == request_.gone || missing_volume(node, spec_) != nullptr) return;
    if (std::ranges::count(request_.excluded, node.name) != 0) return;
    const Score score = score_of(load);
    if (!would_win(load, score) || (request_.only_at_home && score.from_home != 0)) return;
    if (!nodes_.has_room(load, spec_) || why_unsuited(*load.node, spec_)) return;
    best_ = score;
    chosen_ = &load;
  }

  void consider(const NodeName& name) {
    if (name.empty()) return;
    const Load* load = nodes_.loads_.find(name);
    if (load != nullptr && load->open) consider(*load);
  }

  // A member goes to its group's preferred node, and an exclusive instance to the node of its
  // predecessor, unless that node has proved unreliable.
  bool takes_preferred() {
    consider(spec_.group ? spec_.group->prefer : request_.last);
    preferred_ = chosen_ != nullptr && !best_.silent && best_.given_up == 0 && !best_.flaps &&
                 !best_.last_resort && !best_.sick;
    return preferred_;
  }

  [[nodiscard]] std::string reason() const {
    const NodeInfo& node = chosen_->node->info;
    const std::uint32_t in_zone = count_in(node.zone).present;
    const std::uint32_t on_node = count_on(*chosen_).present;
    std::string text = "instances already there: " + std::to_string(on_node) + " on " + node.name;
    if (!node.zone.empty()) text += ", " + std::to_string(in_zone) + " in zone " + node.zone;
    text += "; " + std::to_string(reserved(*chosen_) / 10) + " % reserved";
    if (packs_) text += ", the fullest that has room";
    if (const auto preferences = std::ssize(spec_.affinity); preferences != 0) {
      text += ", meets " + std::to_string(preferences - best_.unmet_preferences) + " of " +
              std::to_string(preferences) + " of affinity";
    }
    if (preferred_ && spec_.group) text += ", preferred by the group";
    if (node.name == request_.last) text += ", the last instance was there";
    if (!request_.homes.empty() && best_.from_home == 0) text += ", it has the data";
    if (!downloads_.empty() && !best_.must_download) text += ", it has downloaded the program";
    if (best_.last_resort) text += ", though no node is known to be fit for it";
    if (best_.sick) text += ", though it is unhealthy";
    if (best_.flaps) text += ", though it fails often";
    if (best_.silent) text += ", though its agent is silent";
    return text;
  }

  // Pre: the node could take the instance.
  [[nodiscard]] std::string why_lower(const Load& load) const {
    if (preferred_)
      return spec_.group ? "the group prefers another" : "the last instance was not there";
    const Score score = score_of(load);
    if (std::ranges::count(request_.excluded, load.node->info.name) != 0)
      return "it cannot prepare the start";
    if (score.last_resort != best_.last_resort) {
      if (const StartFailure* failure = failure_on(*load.node))
        return "it could not start it: " + failure->why;
    } else if (score.silent != best_.silent) {
      return "its agent is silent";
    } else if (score.from_home != best_.from_home) {
      return score.from_home == 1 ? "it does not have the data" : "it has another index's data";
    }
    if (score.last_resort != best_.last_resort || score.sick != best_.sick)
      return "it is unhealthy: " + conditions_text(load.node->conditions);
    if (score.given_up != best_.given_up) return "the instance was given up there";
    if (score.flaps != best_.flaps && nodes_.brakes_)
      return why_avoided(*(score.flaps ? load : *chosen_).node, *nodes_.brakes_, nodes_.at_);
    for (const Constraint& preference : spec_.affinity) {
      if (score.unmet_preferences == best_.unmet_preferences || fulfils(load, preference)) continue;
      return "affinity " + to_text(preference) + " is not met";
    }
    if (score.present != best_.present || score.all != best_.all) {
      const auto [in_zone, on_node] = score.present != best_.present ? score.present : score.all;
      return "more instances are near: " + std::to_string(in_zone) + " in its zone, " +
             std::to_string(on_node) + " on it";
    }
    if (score != best_) return "it would have to download the program";
    if (chosen_->node->info.name == request_.last) return "the last instance was not there";
    if (reserved(load) != reserved(*chosen_)) {
      return (packs_ ? "less is reserved: " : "more is reserved: ") +
             std::to_string(reserved(load) / 10) + " %";
    }
    if (load.placements.size() == chosen_->placements.size())
      return "equally good, but a tie is decided by name";
    return packs_ ? "it runs fewer instances in all" : "it runs more instances in all";
  }

  [[nodiscard]] std::string ground(const Load& load) const {
    const NodeInfo& node = load.node->info;
    std::optional<std::string> why =
        load.open ? why_unsuited(*load.node, spec_) : why_closed(*load.node);
    if (!why) why = nodes_.why_no_room(load, spec_);
    const std::string words = why ? std::move(*why) : why_lower(load);
    std::string line;
    line.reserve(node.name.size() + 2 + words.size());
    line.append(node.name).append(": ").append(words);
    return line;
  }

  // Returns the reasons against the first nodes in search order, and against some closed nodes.
  [[nodiscard]] std::vector<std::string> grounds() const {
    std::vector<std::string> lines;
    const std::size_t most = request_.is_one_of_many ? 1 : kGroundsMax;
    lines.reserve(most + 1);
    const std::size_t open = most - std::min({nodes_.closed_.size(), kClosedGroundsMin, most - 1});
    in_order([&](const Load& load) {
      if (&load != chosen_) lines.push_back(ground(load));
      return lines.size() < open;
    });
    for (const auto& [name, load] : nodes_.closed_) {
      if (lines.size() == most) break;
      lines.push_back(ground(*load));
    }
    const std::size_t more = nodes_.state_.nodes.size() - 1 - lines.size();
    if (more != 0) lines.push_back("and " + std::to_string(more) + " more");
    return lines;
  }

  const Occupancy& nodes_;
  const WorkloadSpec& spec_;
  const PlacementRequest& request_;
  const bool packs_;
  const bool avoids_silent_;       // false if all nodes are silent
  std::uint64_t constraints_ = 0;  // bits as in Load::unmet
  const WorkloadRecord* failed_record_ =
      nullptr;  // the workload's record, if it has start failures
  const Load* gone_ = nullptr;
  std::vector<std::string> downloads_;  // the download_key() of each file the node should have
  // The node that was chosen before the search, as the preferred or the last node. It wins ties.
  // Null if there is none, and nullopt until the search begins.
  std::optional<const Load*> wins_ties_;
  const Load* chosen_ = nullptr;
  Score best_;  // the score of chosen_
  bool preferred_ = false;
};

Choice Occupancy::choose_for(const WorkloadSpec& spec, const PlacementRequest& request) const {
  return Choosing(*this, spec, request).run();
}

bool Occupancy::is_better(const WorkloadSpec& spec, const NodeName& one,
                          const NodeName& other) const {
  const PlacementRequest plain;
  return Choosing(*this, spec, plain).is_better(loads_.at(one), loads_.at(other));
}

}  // namespace muster::failover
