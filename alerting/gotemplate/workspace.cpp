#include "alerting/gotemplate/workspace.h"

#include <utility>

#include "alerting/gotemplate/templates.h"

namespace muster::alerting::gotemplate {
namespace {

constexpr std::size_t kAllocationBytes = 48;  // overhead of each stored value
constexpr std::size_t kCachedRegexesMax = 64;
constexpr std::size_t kPatternBytesMax = 16 << 10;
constexpr std::size_t kStepsPerPatternByte = 16;  // a class such as \pL is short, but slow to parse
constexpr std::size_t kStepsPerInstruction = 8;
constexpr std::size_t kStepsPerZone = 2000;

}  // namespace

tl::unexpected<Error> too_large() {
  return fail(Code::Exhausted, "the template makes a text of more than " +
                                   std::to_string(kOutputBytesMax >> 20) + " MiB");
}

tl::unexpected<Error> too_deep() {
  return fail(Code::Exhausted,
              "the template nests more than " + std::to_string(kDepthMax) + " levels deep");
}

Status Workspace::spend(std::size_t steps) {
  steps_ += steps;
  if (steps_ <= kStepsMax) return {};
  return fail(Code::Exhausted,
              "the template takes more than " + std::to_string(kStepsMax) + " steps");
}

Status Workspace::reserve(std::size_t bytes) {
  bytes_ += bytes + kAllocationBytes;
  if (bytes_ <= kMemoryBytesMax) return {};
  return fail(Code::Exhausted, "the template's values take more than " +
                                   std::to_string(kMemoryBytesMax >> 20) + " MiB");
}

Result<Value> Workspace::keep(std::string text) {
  if (text.size() > kOutputBytesMax) return too_large();
  if (auto room = reserve(text.capacity()); !room) return tl::unexpected(room.error());
  return Value::of_text(texts_.emplace_back(std::move(text)));
}

Result<Value> Workspace::keep(std::vector<Value> items, Type type) {
  if (auto room = reserve(items.capacity() * sizeof(Value)); !room)
    return tl::unexpected(room.error());
  return Value::of_items(lists_.emplace_back(std::move(items)), type);
}

Result<const Location*> Workspace::keep(Location location) {
  if (auto room = reserve(2 * sizeof(Location)); !room) return tl::unexpected(room.error());
  return &locations_.emplace_back(std::move(location));
}

Result<const Regex*> Workspace::regex(std::string_view pattern) {
  if (const auto found = regexes_.find(pattern); found != regexes_.end()) return &found->second;
  if (pattern.size() > kPatternBytesMax) {
    return fail(Code::Exhausted, "the regular expression has more than " +
                                     std::to_string(kPatternBytesMax) + " bytes");
  }
  auto compiled = environment_.regex(std::string(pattern));
  if (!compiled) return tl::unexpected(compiled.error());
  const auto paid =
      spend(pattern.size() * kStepsPerPatternByte + compiled->size * kStepsPerInstruction);
  if (!paid) return tl::unexpected(paid.error());
  if (regexes_.size() >= kCachedRegexesMax) regexes_.erase(regexes_.begin());
  return &regexes_.emplace(pattern, std::move(*compiled)).first->second;
}

Result<const Location*> Workspace::location(std::string_view name) {
  if (name.empty() || name == "UTC") return static_cast<const Location*>(nullptr);
  if (const auto found = zones_.find(name); found != zones_.end()) return found->second;
  if (auto paid = spend(kStepsPerZone); !paid) return tl::unexpected(paid.error());
  auto rules = environment_.zone(std::string(name));
  if (!rules) return fail(Code::InvalidArgument, rules.error().text);
  auto kept = keep(Location{std::string(name), std::move(*rules)});
  if (kept) zones_.emplace(name, *kept);
  return kept;
}

}  // namespace muster::alerting::gotemplate
