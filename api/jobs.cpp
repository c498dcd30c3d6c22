#include "api/jobs.h"

#include <map>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>

#include "api/json.h"
#include "api/write_handlers.h"

namespace muster::agent {
namespace {

using nlohmann::json;

json run_json(const JobRun& run) {
  return {{"run", run.number},
          {"state", to_text(run.state)},
          {"scheduled", time_json(run.scheduled)},
          {"began", time_json(run.began)},
          {"ended", time_json(run.ended)},
          {"seconds", run.began == WallTime{} || run.ended == WallTime{}
                          ? json()
                          : json(seconds(run.ended - run.began))},
          {"by", run.by},
          {"left", run.tasks.size()},
          {"succeeded", run.succeeded},
          {"failed", run.failed},
          {"attempts", run.attempts},
          {"instance", run.instance == 0 ? json() : json(run.instance)},
          {"missed", run.missed},
          {"why", run.why}};
}

json job_json(const MasterView& master, const std::string& name, const JobRecord& job) {
  const JobSpec& spec = *master.state->workloads.at(name).spec.job;
  const bool waits = master.waits && master.waits->contains(name);
  return {{"name", name},
          {"schedule", spec.schedule},
          {"time_zone", spec.time_zone.empty() ? "UTC" : spec.time_zone},
          {"suspended", job.suspended},
          {"next", time_json(job.suspended ? WallTime{} : job.next)},
          {"running", job.running()},
          {"last_run", job.runs.empty() ? json() : run_json(job.runs.back())},
          {"last_success", time_json(job.last_success)},
          {"waiting", waits ? json(master.waits->at(name)) : json()}};
}

}  // namespace

ApiResponse job_list(const ViewRead& read) {
  json list = json::array();
  for (const auto& [name, job] : read.state().jobs)
    list.push_back(job_json(read.master(), name, job));
  return listing("jobs", std::move(list), read.master());
}

ApiResponse one_job(const ViewRead& read) {
  const ClusterState& state = read.state();
  const auto found = state.jobs.find(read.name);
  if (found == state.jobs.end()) return name_not_found("job", read.name);
  json out = job_json(read.master(), read.name, found->second);
  out["runs"] = json::array();
  std::map<std::uint64_t, std::vector<InstanceId>> running;
  for (const auto& [id, placement] : state.placements) {
    if (placement.workload == read.name && placement.wanted == Wanted::Run)
      running[placement.run].push_back(id);
  }
  for (JobRun run : found->second.runs) {
    for (const InstanceId id : running[run.number]) {
      ++run.attempts;
      run.instance = id;
    }
    out["runs"].push_back(run_json(run));
  }
  out["stale"] = !read.master().has_leader;
  out["index"] = state.index;
  return indexed(ok_json(out), state);
}

ApiResponse start_job(Request& request) {
  return propose_about("job", request, SteerJob{request.name, JobOrder::Start});
}

ApiResponse suspend_job(Request& request) {
  return propose_about("job", request, SteerJob{request.name, JobOrder::Suspend});
}

ApiResponse resume_job(Request& request) {
  return propose_about("job", request, SteerJob{request.name, JobOrder::Resume});
}

}  // namespace muster::agent
