#include "agent/runtime/host/posix_reload_results.h"

#include <nlohmann/json.hpp>
#include <unistd.h>

#include "base/json_text.h"
#include "failover/consensus/posix_snapshots.h"
#include "workloads/process/posix_processes.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr std::uint64_t kBytesMax = std::uint64_t{16} << 20;

}  // namespace

ReloadResults own_reload_results() {
  const std::int64_t pid = ::getpid();
  return {pid, workloads::start_time_of(pid).value_or(0)};
}

std::string reload_results_path(const std::string& data_dir) { return data_dir + "/reloads.json"; }

Status save_reload_results(const std::string& data_dir, const ReloadResults& results) {
  json reloads = json::array();
  for (const ReloadResult& result : results.newest_last) {
    reloads.push_back({{"asked_ns", result.asked.time_since_epoch().count()},
                       {"done", result.done},
                       {"refused", result.refused},
                       {"changed", result.changed}});
  }
  const json all{{"pid", results.pid}, {"start_time", results.start_time}, {"reloads", reloads}};
  return failover::write_private_file(reload_results_path(data_dir), write_json(all));
}

Result<ReloadResults> load_reload_results(const std::string& data_dir) {
  const std::string path = reload_results_path(data_dir);
  const auto text = failover::read_file_up_to(path, kBytesMax);
  if (!text) return tl::unexpected<Error>(text.error());
  const json all = read_json(*text);
  try {
    ReloadResults results{all.at("pid"), all.at("start_time")};
    for (const json& one : all.at("reloads")) {
      results.newest_last.push_back({Instant(Duration(one.at("asked_ns").get<Duration::rep>())),
                                     one.at("done"), one.at("refused"),
                                     one.value("changed", true)});
    }
    return results;
  } catch (const json::exception& error) {
    return fail(Code::DataLoss, path + " is not what an agent writes there: " + error.what());
  }
}

}  // namespace muster::agent
