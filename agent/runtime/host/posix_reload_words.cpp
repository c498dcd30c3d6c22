#include "agent/runtime/host/posix_reload_words.h"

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

ReloadWords own_reload_words() {
  const std::int64_t pid = ::getpid();
  return {pid, workloads::start_time_of(pid).value_or(0)};
}

std::string reload_words_path(const std::string& data_dir) { return data_dir + "/reloads.json"; }

Status save_reload_words(const std::string& data_dir, const ReloadWords& words) {
  json reloads = json::array();
  for (const ReloadWord& word : words.newest_last) {
    reloads.push_back({{"asked_ns", word.asked.time_since_epoch().count()},
                       {"done", word.done},
                       {"refused", word.refused},
                       {"changed", word.changed}});
  }
  const json all{{"pid", words.pid}, {"start_time", words.start_time}, {"reloads", reloads}};
  return failover::write_private_file(reload_words_path(data_dir), write_json(all));
}

Result<ReloadWords> load_reload_words(const std::string& data_dir) {
  const std::string path = reload_words_path(data_dir);
  const auto text = failover::read_file_up_to(path, kBytesMax);
  if (!text) return tl::unexpected<Error>(text.error());
  const json all = read_json(*text);
  try {
    ReloadWords words{all.at("pid"), all.at("start_time")};
    for (const json& one : all.at("reloads")) {
      words.newest_last.push_back({Instant(Duration(one.at("asked_ns").get<Duration::rep>())),
                                   one.at("done"), one.at("refused"), one.value("changed", true)});
    }
    return words;
  } catch (const json::exception& error) {
    return fail(Code::DataLoss, path + " is not what an agent writes there: " + error.what());
  }
}

}  // namespace muster::agent
