#include "base/io/re2_pattern.h"

#include <cstdint>

#include <re2/re2.h>

#include "base/problem.h"

namespace muster {
namespace {

constexpr std::int64_t kMemoryMax = 8 << 20;  // per pattern

}  // namespace

Result<Pattern> compile(const std::string& pattern) {
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(kMemoryMax);
  auto compiled = std::make_shared<const RE2>(pattern, options);
  if (compiled->ok()) return compiled;
  return fail(Code::InvalidArgument, in_quotes(pattern) + " is no regular expression of RE2: " +
                                         in_quotes(compiled->error()));
}

bool is_found(const Pattern& pattern, std::string_view text) {
  return RE2::PartialMatch({text.data(), text.size()}, *pattern);
}

bool matches_whole(const Pattern& pattern, std::string_view text) {
  return RE2::FullMatch({text.data(), text.size()}, *pattern);
}

}  // namespace muster
