#include "agent/runtime/host/journal_fields.h"

#include <nlohmann/json.hpp>

#include "base/json_text.h"

namespace muster::agent {
namespace {

// The syslog priority of a level.
int priority_of(Level level) {
  switch (level) {
    case Level::Error: return 3;
    case Level::Warning: return 4;
    case Level::Info: break;
  }
  return 6;
}

}  // namespace

std::string plain_line(const std::string& text) {
  const std::string quoted = write_ascii_json(nlohmann::json(text));
  std::string line;
  for (std::size_t at = 1; at + 1 < quoted.size(); ++at) {
    if (quoted[at] == '\\' && quoted[++at] != '"') line += '\\';
    line += quoted[at];
  }
  return line;
}

std::vector<std::string> journal_fields(Level level, const std::string& text,
                                        const Subject& about) {
  std::vector<std::string> fields{"PRIORITY=" + std::to_string(priority_of(level)),
                                  "SYSLOG_IDENTIFIER=muster", "MESSAGE=" + plain_line(text)};
  if (!about.workload.empty()) fields.push_back("MUSTER_WORKLOAD=" + about.workload);
  if (about.instance != 0) fields.push_back("MUSTER_INSTANCE=" + std::to_string(about.instance));
  if (!about.node.empty()) fields.push_back("MUSTER_NODE=" + about.node);
  return fields;
}

}  // namespace muster::agent
