#include "health/probes/quoted_answer.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "base/problem.h"
#include "base/secret_filter.h"

namespace muster::health {

void QuotedAnswer::add_to(ProbeResult& result, const std::map<std::string, std::string>& secrets,
                          bool is_stored) {
  std::string body;
  body.swap(result.body);  // also releases the memory, since the result is kept
  if (body.empty()) return;
  std::vector<std::string_view> values;
  values.reserve(secrets.size());
  for (const auto& [name, value] : secrets) values.emplace_back(value);
  // HTML is recognized first, because <secret> at the start would look like it.
  const std::string answer =
      answer_in(body).empty() ? "" : answer_in(": " + hide_secrets(body, values));
  same_runs_ = answer == latest_ ? std::min(same_runs_ + 1, kSameRunsMin) : 1;
  latest_ = answer;
  if (!is_stored || result.message != failure_ || same_runs_ == kSameRunsMin ||
      ++kept_runs_ == kKeptRunsMax) {
    failure_ = result.message;
    quoted_ = answer;
    kept_runs_ = 0;
  }
  result.message += quoted_;
}

}  // namespace muster::health
