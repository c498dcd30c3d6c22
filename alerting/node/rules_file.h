// Saves and loads a node's rules and their evaluation state, so that both survive a restart.
//
// Pure. The format of DATA_DIR/rules.state is lines of words and numbers. If the file is lost,
// pending alerts only lose the time that they had waited.
#pragma once

#include <string>
#include <string_view>

#include "alerting/node/evaluator.h"
#include "base/error.h"

namespace muster::alerting {

inline constexpr std::size_t kRulesFileBytesMax = std::size_t{64} << 20;

struct RulesFile {
  std::string rules;  // AlertingConfig::for_nodes
  EvaluatorState state;
  bool operator==(const RulesFile&) const = default;
};

[[nodiscard]] std::string write_rules_file(const std::string& rules, const EvaluatorState& state);
// Fails with DataLoss if the text is malformed or truncated.
[[nodiscard]] Result<RulesFile> read_rules_file(std::string_view text);

}  // namespace muster::alerting
