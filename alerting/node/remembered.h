// How does a node keep its rules, and how far they have come, over a restart?
//
// Pure: the text of DATA_DIR/rules.state, lines of words and numbers. Losing it costs the time that
// pending alerts had waited, and no more.
#pragma once

#include <string>
#include <string_view>

#include "alerting/node/evaluator.h"
#include "base/error.h"

namespace muster::alerting {

inline constexpr std::size_t kRulesFileBytesMax = std::size_t{64} << 20;

struct RulesFile {
  std::string rules;  // Document::for_nodes
  Remembered remembered;
  bool operator==(const RulesFile&) const = default;
};

[[nodiscard]] std::string write_rules_file(const std::string& rules, const Remembered& remembered);
// DataLoss: it is none, or not whole.
[[nodiscard]] Result<RulesFile> read_rules_file(std::string_view text);

}  // namespace muster::alerting
