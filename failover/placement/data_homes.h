// Keeps the instances of a workload with their data.
//
// Core; describes one moment of a plan. The "home" of an instance index is the node on which that
// index has last been ready. An index is "vacant" if the workload needs it and no instance that
// stays has it. A vacant index that is "bound" waits for its home, and starts nowhere else. A job
// has a bound vacancy on each node that has the data of its volumes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "failover/placement/plan_draft.h"

namespace muster::failover {

class DataHomes {
 public:
  // Pre: both arguments outlive this object. A workload without data has no vacant index.
  DataHomes(const PlanDraft& draft, const WorkloadRecord& record);

  // Chooses the node for the next instance, of the revision `spec`. `replaces` may be null.
  [[nodiscard]] Choice choose(const WorkloadSpec& spec, PlacementRequest request,
                              const Placement* replaces) const;
  // Adds the homes to the request for the next instance.
  void restrict(const Placement* replaces, PlacementRequest& request) const;
  // The instance that must end before the next one starts on `node`; null if there is none.
  [[nodiscard]] const Placement* predecessor(const Placement* replaces, const NodeName& node) const;
  // Sets the index of the instance, and adds to the reason if it starts without its data.
  void complete(const Placement* replaces, PlaceInstance& command) const;

  [[nodiscard]] bool is_bound(const Placement& placement) const;  // its index is vacant and bound
  [[nodiscard]] bool needs(const NodeName& node) const;           // some index can run nowhere else
  // Returns a node that a bound index waits for, because it is away or draining; empty if none.
  [[nodiscard]] NodeName absent_home() const;
  // Whether a bound index is vacant whose data only the newest revision may use.
  [[nodiscard]] bool needs_new_revision() const;
  // Explains why the next instance does not start on another node; empty if it may.
  [[nodiscard]] std::string why_nowhere_else() const;

 private:
  struct Vacancy {
    std::uint32_t index = 0;
    NodeName home{};  // empty if the index has never been ready
    bool is_bound = false;
    const Placement* predecessor = nullptr;  // has the index, and may still use the data
  };

  void find_vacancies();
  [[nodiscard]] Vacancy vacancy_of(std::uint32_t index) const;
  [[nodiscard]] bool stays(const Placement& placement) const;
  [[nodiscard]] bool is_awaited(const NodeName& home, const Placement* leaving) const;
  [[nodiscard]] const std::vector<NodeName>& homes_of(std::uint32_t index) const;
  [[nodiscard]] bool is_taken(const NodeName& home) const;
  [[nodiscard]] std::vector<Vacancy> vacancies_for(const Placement* replaces) const;
  [[nodiscard]] std::optional<Vacancy> vacancy_on(const NodeName& node, const Placement* replaces,
                                                  std::uint64_t revision) const;
  [[nodiscard]] bool is_closed_to(const Vacancy& vacancy, std::uint64_t revision) const;

  const PlanDraft& draft_;
  const WorkloadRecord& record_;
  const Placements& placed_;
  std::vector<std::uint32_t> recent_;  // the indexes that have a home, the last used one first
  std::map<std::uint32_t, std::vector<NodeName>> homes_;  // by index; the present home first
  std::multimap<std::uint32_t, const Placement*> by_index_;
  std::set<std::string_view> in_use_;  // nodes with an instance that stays
  std::vector<Vacancy> vacancies_;
};

}  // namespace muster::failover
