#include "configuration/trial.h"

#include <algorithm>
#include <utility>

#include "base/problem.h"

namespace muster::configuration {
namespace {

constexpr std::size_t kWhyBytesMax = 1000;

bool is_same(const AgentsConfig& one, const AgentsConfig& other) {
  return one.attempt == other.attempt && one.version == other.version && one.files == other.files;
}

}  // namespace

ConfigProbation::ConfigProbation(KeepTrial kept) : kept_(std::move(kept)), in_use_(kept_.good), asked_(kept_.good) {
  if (kept_.report.verdict == Verdict::Trying) give_up("crashed", "crashed with it");
  // Its report was forgotten. Without one it would pass for an agent that uses no version.
  if (kept_.report == AgentsReport{}) kept_.report.version = kept_.good.version;
}

void ConfigProbation::tell(Verdict verdict, std::string why) {
  kept_.report.verdict = verdict;
  kept_.report.why = std::move(why);
  effects_.emplace_back(kept_);
  effects_.emplace_back(kept_.report);
}

void ConfigProbation::give_up(const char* reason, const std::string& why) {
  ends_ = kNever;
  const std::string_view line =
      std::string_view(why).substr(0, std::min(why.find('\n'), kWhyBytesMax));
  tell(Verdict::Failed, std::string(line.substr(0, utf8_length(line))));
  const std::uint64_t good = kept_.good.version;
  effects_.emplace_back(TrialFailed{
      reason, "version " + std::to_string(kept_.report.version) + " of agents is not used, but " +
                  (good == 0 ? "the own file alone" : "version " + std::to_string(good)) +
                  ": this agent " + kept_.report.why});
  asked_ = kept_.good;
  if (!is_same(in_use_, asked_)) effects_.emplace_back(UseAgentsConfig{asked_});
}

void ConfigProbation::on_wanted(const AgentsConfig& wanted) {
  const AgentsReport& last = kept_.report;
  const bool known = last.attempt == wanted.attempt && last.version == wanted.version;
  if (known && (wanted.attempt != 0 || is_same(wanted, asked_))) return;
  asked_ = wanted;
  ends_ = kNever;
  kept_.report = {wanted.attempt, wanted.version};
  // Also a good one may be the end of this agent.
  tell(Verdict::Trying);
  effects_.emplace_back(UseAgentsConfig{wanted});
}

void ConfigProbation::on_used(const AgentsConfig& config, const Status& used, Instant now) {
  if (used) in_use_ = config;
  if (!is_same(config, asked_) || kept_.report.verdict != Verdict::Trying) return;
  if (!used) return give_up("refused", "refuses it: " + used.error().text);
  ends_ = config.attempt == 0 ? now : now + kTrial;
  tick(now);
}

void ConfigProbation::on_coordinator(bool there, Instant now) {
  alone_since_ = there ? kNever : std::min(alone_since_, now);
}

void ConfigProbation::tick(Instant now) {
  if (now < deadline()) return;
  if (in_use_.attempt != 0 && alone_since_ != kNever)
    return give_up("alone", "found no coordinator with it");
  ends_ = kNever;
  in_use_.attempt = 0;
  kept_.good = asked_ = in_use_;
  tell(Verdict::Good);
}

Instant ConfigProbation::deadline() const {
  const bool alone = ends_ != kNever && in_use_.attempt != 0 && alone_since_ != kNever;
  return alone ? alone_since_ + kAloneMax : ends_;
}

std::vector<TrialEffect> ConfigProbation::take_effects() { return std::exchange(effects_, {}); }

}  // namespace muster::configuration
