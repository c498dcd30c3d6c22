// Collects problems while the list is being built. Internal to alerting/problems/.
//
// Pure. The add_...() functions run in the order of their declarations. A later function adds its
// subject to an earlier problem if that problem is the cause.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "alerting/problems/problem.h"

namespace muster::alerting {

class ProblemList {
 public:
  ClusterProblem& add(ClusterProblem problem);
  // Problems with the same `key` are merged. The merged problem lists their subjects as affected,
  // and has the title `several(number)`.
  using Several = std::function<std::string(const std::string& number)>;
  ClusterProblem& share(const std::string& key, ClusterProblem problem, const Several& several);

  // Records that `problem` explains what is wrong with the subject.
  void explain(std::string_view kind, const std::string& name, ClusterProblem& problem);
  // Returns the problem that explains the subject, or null.
  [[nodiscard]] ClusterProblem* explaining(std::string_view kind, std::string_view name);

  [[nodiscard]] std::vector<ClusterProblem> take_ranked();

 private:
  struct Shared {
    ClusterProblem* problem = nullptr;
    std::size_t subjects = 0;
  };
  std::deque<ClusterProblem> problems_;
  std::map<std::string, Shared> shared_;
  std::map<std::pair<std::string_view, std::string>, ClusterProblem*> explaining_;
};

// "1 node", "3 nodes".
[[nodiscard]] std::string counted(std::size_t number, std::string_view what);

void add_masters(const Situation& situation, ProblemList& list);  // cluster_problems.cpp
void add_notifications(const Situation& situation, ProblemList& list);
void add_nodes(const Situation& situation, ProblemList& list);      // node_problems.cpp
void add_workloads(const Situation& situation, ProblemList& list);  // service_problems.cpp
void add_checks(const Situation& situation, ProblemList& list);
void add_alerts(const Situation& situation, ProblemList& list);  // problem_list.cpp

}  // namespace muster::alerting
