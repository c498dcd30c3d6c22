// The part of Occupancy that ranks the nodes for one instance, and says why.
#include <algorithm>
#include <compare>
#include <limits>
#include <utility>

#include "base/model/fitness.h"
#include "failover/placement/feasibility.h"
#include "failover/placement/occupancy.h"

namespace muster::failover {
namespace {

constexpr std::size_t kClosedGroundsMin = 2;  // of kOthersTold, however many nodes are open

// So many of the emptiest nodes are looked at before the search goes on zone by zone.
constexpr std::size_t kLookedAtFirst = 8;

using Neighbours =
    std::pair<std::uint32_t, std::uint32_t>;  // instances in a node's zone, and on it

// What counts before the load, in whose order nodes come. The lower, the better.
struct Score {
  bool hopeless = false;  // Choice::last_resort
  bool silent = false;
  int from_home = 0;  // 1: it has no data of the workload; 2: only that of other indexes
  bool sick = false;
  std::ptrdiff_t given_up = 0;
  bool flaps = false;
  std::ptrdiff_t unmet_wishes = 0;
  Neighbours present{};  // of the wanted revision: those that a rollout leaves
  Neighbours all{};
  bool must_download = false;
  auto operator<=>(const Score&) const = default;
};

}  // namespace

bool Occupancy::fulfils(const Load& load, const Constraint& wish) {
  if (wish.label != "workload") return meets(load.node->info, wish);
  return wish.equal == std::any_of(load.copies.begin(), load.copies.end(), [&](const auto* copy) {
           return copy->workload == wish.value && copy->wanted == Wanted::Run;
         });
}

std::ptrdiff_t Occupancy::unmet_wishes(const Load& load, const WorkloadSpec& spec) {
  return std::count_if(spec.affinity.begin(), spec.affinity.end(),
                       [&](const Constraint& wish) { return !fulfils(load, wish); });
}

class Occupancy::Choosing {
 public:
  Choosing(const Occupancy& nodes, const WorkloadSpec& spec, const PlacementRequest& request)
      : nodes_(nodes),
        spec_(spec),
        errand_(request),
        packs_(spec.strategy == Strategy::Binpack),
        shuns_silent_(request.after_loss && !nodes.silent_.empty() &&
                      nodes.silent_.size() < nodes.open_.size()) {
    for (const Constraint& one : spec.constraints) constraints_ |= bit_of(one);
    if (const auto found = nodes.with_start_failures_.find(spec.name);
        found != nodes.with_start_failures_.end())
      has_failed_ = found->second;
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
      consider(errand_.last);
      wins_ties_ = chosen_;
      if (!search_emptiest()) search_zones();
    }
    if (chosen_ == nullptr) return {};
    return {chosen_->node->info.name, reason(),
            errand_.with_grounds ? grounds() : std::vector<std::string>(), best_.hopeless};
  }

  [[nodiscard]] bool is_better(const Load& one, const Load& other) const {
    const auto worth = [&](const Load& load) {
      const bool unfit = !load.open || why_unsuited(*load.node, spec_);
      const std::size_t copies = load.copies.size();
      return std::tuple(unfit, score_of(load), packs_ ? ~reserved(load) : reserved(load),
                        packs_ ? ~copies : copies);
    };
    return worth(one) < worth(other);
  }

 private:
  // These two leave out the instances of the node that is taken for gone.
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

  // No node of the zone has a better score. Nothing: the constraints rule all of them out.
  [[nodiscard]] std::optional<Score> bound_of(const std::string& name, const Zone& zone) const {
    if (zone.unmet != 0 && (zone.unmet & ~constraints_) == 0) return std::nullopt;
    const Count count = count_in(name);
    const auto silent = shuns_silent_ ? nodes_.silent_in_.find(name) : nodes_.silent_in_.end();
    return Score{.silent = silent != nodes_.silent_in_.end() && silent->second == zone.open.size(),
                 .present = {count.present, 0},
                 .all = {count.all, 0}};
  }

  // True: no other node is better than the one that is chosen now.
  bool search_emptiest() {
    std::optional<Score> ideal;
    if (packs_) ideal.emplace();
    for (auto zone = nodes_.zones_.begin(); zone != nodes_.zones_.end() && ideal != Score{};
         ++zone) {
      const std::optional<Score> bound = bound_of(zone->first, zone->second);
      if (bound && (!ideal || *bound < *ideal)) ideal = bound;
    }
    std::size_t looked = 0;
    bool found = false;
    in_order([&](const Load& load) {
      consider(load);
      found = chosen_ != nullptr && best_ == ideal;
      return !found && (++looked < kLookedAtFirst || packs_);
    });
    return found || looked == nodes_.open_.size();
  }

  // The emptiest nodes may all be in zones that have more instances, or that constraints rule out.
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

  // Of equal scores, the one with the better load wins.
  [[nodiscard]] bool would_win(const Load& load, const Score& score) const {
    if (chosen_ == nullptr || score < best_) return true;
    return score == best_ && !packs_ && wins_ties_ && chosen_ != *wins_ties_ &&
           ByRank()(&load, chosen_);
  }

  // The open nodes, the one with the best load first, for as long as `visit` says true.
  template <class Visit>
  void in_order(const Visit& visit) const {
    const auto walk = [&](auto next, const auto end) {
      while (next != end) {
        const Load& load = *next->second;
        // Of a thousand nodes, the next one is seldom in the CPU's cache.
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
    if (has_failed_ == nullptr) return nullptr;
    const StartFailure* failure = start_failure(
        *has_failed_, errand_.revision != 0 ? errand_.revision : has_failed_->revision, node);
    const bool counts =
        failure != nullptr &&
        (errand_.forgets_no_failure || nodes_.at_ == WallTime{} || is_recent(*failure, nodes_.at_));
    return counts ? failure : nullptr;
  }

  [[nodiscard]] int distance_from_home(const NodeName& node) const {
    if (errand_.homes.empty()) return 0;
    const auto home = errand_.homes.find(node);
    return home == errand_.homes.end() ? 1 : home->second ? 0 : 2;
  }

  [[nodiscard]] Score score_of(const Load& load) const {
    const NodeInfo& node = load.node->info;
    const bool well = load.node->conditions.empty();
    Score score{
        failure_on(*load.node) != nullptr || (!well && link_trouble(*load.node, spec_) != nullptr),
        shuns_silent_ && load.silent,
        distance_from_home(node.name),
        !well && is_sick(*load.node),
        std::count(errand_.given_up_on.begin(), errand_.given_up_on.end(), node.name),
        nodes_.flaps(load),
        unmet_wishes(load, spec_)};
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

  // As in Load::unmet; 0: there are too many.
  [[nodiscard]] std::uint64_t bit_of(const Constraint& constraint) const {
    std::vector<Constraint>& known = nodes_.constraints_;
    const auto nth = std::find(known.begin(), known.end(), constraint) - known.begin();
    if (nth == std::numeric_limits<std::uint64_t>::digits) return 0;
    if (nth == std::ssize(known)) known.push_back(constraint);
    return std::uint64_t{1} << nth;
  }

  // Who is ruled out gets no words here.
  void consider(const Load& load) {
    ++nodes_.considered_;
    if ((load.unmet & constraints_) != 0) return;
    if (shuns_silent_ && load.silent && chosen_ != nullptr && !best_.silent && !best_.hopeless)
      return;
    const NodeInfo& node = load.node->info;
    if (const Constraint* unmet = unmet_constraint(node, spec_)) {
      load.unmet |= bit_of(*unmet);
      return;
    }
    if (node.name == errand_.gone || missing_volume(node, spec_) != nullptr) return;
    if (std::ranges::count(errand_.excluded, node.name) != 0) return;
    const Score score = score_of(load);
    if (!would_win(load, score) || (errand_.only_at_home && score.from_home != 0)) return;
    if (!nodes_.has_room(load, spec_) || why_unsuited(*load.node, spec_)) return;
    best_ = score;
    chosen_ = &load;
  }

  void consider(const NodeName& name) {
    if (name.empty()) return;
    const Load* load = nodes_.loads_.find(name);
    if (load != nullptr && load->open) consider(*load);
  }

  // A group has a member on the node that it prefers, unless that has let it down.
  bool takes_preferred() {
    if (spec_.group) consider(spec_.group->prefer);
    preferred_ = chosen_ != nullptr && !best_.silent && best_.given_up == 0 && !best_.flaps &&
                 !best_.hopeless && !best_.sick;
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
    if (const auto wishes = std::ssize(spec_.affinity); wishes != 0) {
      text += ", meets " + std::to_string(wishes - best_.unmet_wishes) + " of " +
              std::to_string(wishes) + " of affinity";
    }
    if (preferred_) text += ", preferred by the group";
    if (node.name == errand_.last) text += ", the last instance was there";
    if (!errand_.homes.empty() && best_.from_home == 0) text += ", it has the data";
    if (!downloads_.empty() && !best_.must_download) text += ", it has downloaded the program";
    if (best_.hopeless) text += ", though no node is known to be fit for it";
    if (best_.sick) text += ", though it is unhealthy";
    if (best_.flaps) text += ", though it fails often";
    if (best_.silent) text += ", though its agent is silent";
    return text;
  }

  // Pre: it could take the instance.
  [[nodiscard]] std::string why_lower(const Load& load) const {
    if (preferred_) return "the group prefers another";
    const Score score = score_of(load);
    if (std::ranges::count(errand_.excluded, load.node->info.name) != 0)
      return "it cannot prepare the start";
    if (score.hopeless != best_.hopeless) {
      if (const StartFailure* failure = failure_on(*load.node))
        return "it could not start it: " + failure->why;
    } else if (score.silent != best_.silent) {
      return "its agent is silent";
    } else if (score.from_home != best_.from_home) {
      return score.from_home == 1 ? "it does not have the data" : "it has another index's data";
    }
    if (score.hopeless != best_.hopeless || score.sick != best_.sick)
      return "it is unhealthy: " + conditions_text(load.node->conditions);
    if (score.given_up != best_.given_up) return "the instance was given up there";
    if (score.flaps != best_.flaps && nodes_.brakes_)
      return why_avoided(*(score.flaps ? load : *chosen_).node, *nodes_.brakes_, nodes_.at_);
    for (const Constraint& wish : spec_.affinity) {
      if (score.unmet_wishes == best_.unmet_wishes || fulfils(load, wish)) continue;
      return "affinity " + to_text(wish) + " is not met";
    }
    if (score.present != best_.present || score.all != best_.all) {
      const auto [in_zone, on_node] = score.present != best_.present ? score.present : score.all;
      return "more instances are near: " + std::to_string(in_zone) + " in its zone, " +
             std::to_string(on_node) + " on it";
    }
    if (score != best_) return "it would have to download the program";
    if (chosen_->node->info.name == errand_.last) return "the last instance was not there";
    if (reserved(load) != reserved(*chosen_)) {
      return (packs_ ? "less is reserved: " : "more is reserved: ") +
             std::to_string(reserved(load) / 10) + " %";
    }
    if (load.copies.size() == chosen_->copies.size()) return "as good, but for its name";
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

  // Of the nodes that were looked at first, and of some that take nothing.
  [[nodiscard]] std::vector<std::string> grounds() const {
    std::vector<std::string> lines;
    lines.reserve(kOthersTold + 1);
    const std::size_t open = kOthersTold - std::min(nodes_.closed_.size(), kClosedGroundsMin);
    in_order([&](const Load& load) {
      if (&load != chosen_) lines.push_back(ground(load));
      return lines.size() < open;
    });
    for (const auto& [name, load] : nodes_.closed_) {
      if (lines.size() == kOthersTold) break;
      lines.push_back(ground(*load));
    }
    const std::size_t more = nodes_.state_.nodes.size() - 1 - lines.size();
    if (more != 0) lines.push_back("and " + std::to_string(more) + " more");
    return lines;
  }

  const Occupancy& nodes_;
  const WorkloadSpec& spec_;
  const PlacementRequest& errand_;
  const bool packs_;
  const bool shuns_silent_;                     // not where all are
  std::uint64_t constraints_ = 0;               // as in Load::unmet
  const WorkloadRecord* has_failed_ = nullptr;  // its record, if that has start failures
  const Load* gone_ = nullptr;
  std::vector<std::string> downloads_;  // the download_key() of what should be there already
  // What was chosen before the search, as the preferred or the last node. Nothing: none has begun.
  std::optional<const Load*> wins_ties_;
  const Load* chosen_ = nullptr;
  Score best_;  // of that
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
