// How does one plan come about? Workload by workload, each decision applied to a scratch state.
//
// Core; internal to failover/placement_*.cpp. The rules are those of failover/placement.h.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "failover/occupancy.h"
#include "failover/placement.h"
#include "failover/placement_brake.h"
#include "failover/placement_copies.h"

namespace muster::failover {

class Planning {
 public:
  // Pre: all of them outlive it, and the last two have followed to `state`.
  Planning(const ClusterState& state, WallTime at, const Circumstances& beside,
           Occupancy& occupancy, Agenda& agenda);
  [[nodiscard]] Plan run();  // once

 private:
  // placement_plan.cpp
  void plan_for(const WorkloadRecord& record);
  void reopen(const std::string& workload);  // one of its copies has changed
  // `changes`: all copies that the command reads or changes, as they are now. False: it does not
  // fit.
  bool decide(CommandBody body, const Placements& changes = {});
  void stop(const Placement& copy, std::string why);
  // Why a workload is not as wanted yet: the first reason counts.
  void wait(const WorkloadRecord& record, std::string why);
  void look_again(WallTime at);
  // Of the workload in hand, until the next decision.
  const Copies& copies_of(const WorkloadRecord& record);
  void watch(const WorkloadRecord& record);
  void take_stock();  // counts the moves, and forgets the copies that have ended
  void unplaceable(const WorkloadRecord& record, std::vector<std::string> reasons);
  void placeable(const std::string& name);
  // Returns why no copy is active, for people; empty: one is.
  [[nodiscard]] std::string activate(const WorkloadRecord& record);

  // placement_holds.cpp: reasons are for people, and empty when nothing is held back.
  struct Held {
    std::size_t copies = 0;  // of those that are missing
    std::string why{};
  };
  [[nodiscard]] Held held_back(const WorkloadRecord& record, const Copies& copies);
  [[nodiscard]] std::string why_not_replaced(const WorkloadRecord& record, const Placement& copy);
  void count_moves();  // of the last minute
  void count_move(WallTime at);
  [[nodiscard]] std::string why_no_move(const Placement& replaced);
  [[nodiscard]] std::string why_not_yet(const WorkloadSpec& spec);  // WorkloadSpec::after
  [[nodiscard]] bool serves(const WorkloadRecord& record) const;
  [[nodiscard]] static std::string why_spared(const WorkloadRecord& record, const Copies& copies,
                                              const Placement& copy);

  // placement_fill.cpp
  enum class Step { Taken, Waits, NoRoom };
  void fill(const WorkloadRecord& record);
  void hold(const WorkloadRecord& record, std::string why);
  [[nodiscard]] const Placement* unreplaced(const WorkloadRecord& record, const Copies& copies);
  [[nodiscard]] Errand errand_for(const WorkloadRecord& record, const Copies& copies,
                                  const Placement* replaces) const;
  void place(const WorkloadRecord& record, Choice choice, const Placement* replaces);
  [[nodiscard]] Step add_copy(const WorkloadRecord& record, const Placement* replaces, bool rolls);
  [[nodiscard]] Step add_exclusive(const WorkloadRecord& record, const Placement* replaces);
  [[nodiscard]] Choice choose_without(const WorkloadRecord& record, const Placements& copies,
                                      const Errand& errand = {});
  [[nodiscard]] const Placement* on_preferred(const WorkloadRecord& record, const Copies& copies);
  void make_room(const WorkloadRecord& record, const Placement& copy);
  [[nodiscard]] bool preempt(const WorkloadRecord& record, std::string_view only = {});

  // placement_trim.cpp
  void vacate(const WorkloadRecord& record);
  void roll(const WorkloadRecord& record);
  void trim(const WorkloadRecord& record);
  [[nodiscard]] std::set<InstanceId> yielding(const WorkloadRecord& record, const Copies& copies);
  [[nodiscard]] bool keeps_original(const WorkloadSpec& spec, const Placement& original,
                                    const Placement& replacement);

  // placement_turns.cpp
  void grant_turns(const WorkloadRecord& record);

  // placement_every_node.cpp
  void cover_nodes(const WorkloadRecord& record);
  [[nodiscard]] std::string why_kept(const WorkloadRecord& record, const Copies& all,
                                     const Placement& old);

  // By priority; of equals first who has made room for its own next copy, or another would take it.
  using Turn = std::tuple<std::uint32_t, bool, std::string_view>;
  [[nodiscard]] Turn turn_of(const WorkloadRecord& record) const;

  const ClusterState& before_;
  // Has placements only while a command is applied, those that it is about: some commands read all.
  ClusterState state_;
  Occupancy& occupancy_;
  Agenda& agenda_;
  std::map<Turn, const WorkloadRecord*> reopened_;  // and not looked at yet
  WallTime at_;
  const Circumstances& beside_;
  Unusual nodes_;
  Braking braking_;
  std::map<std::string, NodeName> ended_on_;  // of workloads with a lease: the last that ended now
  std::set<std::string> made_room_;  // workloads of which a copy of an earlier revision ended now
  std::size_t moves_ = 0;            // within the last minute
  WallTime first_move_ = WallTime::max();  // of those
  Plan out_;
  // Of the workload in hand:
  const WorkloadRecord* in_hand_ = nullptr;
  bool unsettled_ = false;  // something was decided, or is waited for
  std::optional<Copies> copies_;
  bool stuck_ = false;  // a copy is missing, and nothing that is under way will bring it
};

}  // namespace muster::failover
