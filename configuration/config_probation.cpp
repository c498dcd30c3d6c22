#include "configuration/config_probation.h"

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

ConfigProbation::ConfigProbation(SaveProbation kept)
    : kept_(std::move(kept)), in_use_(kept_.good), requested_(kept_.good) {
  if (kept_.report.verdict == Verdict::Trying) give_up("crashed", "crashed with it");
  // The report was deleted at shutdown. Without a report, the coordinator would assume that this
  // agent uses no version.
  if (kept_.report == AgentsReport{}) kept_.report.version = kept_.good.version;
}

void ConfigProbation::record_verdict(Verdict verdict, std::string why) {
  kept_.report.verdict = verdict;
  kept_.report.why = std::move(why);
  effects_.emplace_back(kept_);
  effects_.emplace_back(kept_.report);
}

void ConfigProbation::give_up(const char* reason, const std::string& why) {
  ends_at_ = kNever;
  const std::string_view line =
      std::string_view(why).substr(0, std::min(why.find('\n'), kWhyBytesMax));
  record_verdict(Verdict::Failed, std::string(line.substr(0, utf8_length(line))));
  const std::uint64_t good = kept_.good.version;
  effects_.emplace_back(ProbationFailed{
      reason, "version " + std::to_string(kept_.report.version) + " of agents is not used, but " +
                  (good == 0 ? "only its own file" : "version " + std::to_string(good)) +
                  ": this agent " + kept_.report.why});
  requested_ = kept_.good;
  if (!is_same(in_use_, requested_)) effects_.emplace_back(UseAgentsConfig{requested_});
}

void ConfigProbation::on_wanted(const AgentsConfig& wanted) {
  const AgentsReport& last = kept_.report;
  const bool known = last.attempt == wanted.attempt && last.version == wanted.version;
  if (known && (wanted.attempt != 0 || is_same(wanted, requested_))) return;
  requested_ = wanted;
  ends_at_ = kNever;
  kept_.report = {wanted.attempt, wanted.version};
  // Record Trying even for a version that is known to be good, because it may crash this agent.
  record_verdict(Verdict::Trying);
  effects_.emplace_back(UseAgentsConfig{wanted});
}

void ConfigProbation::on_used(const AgentsConfig& config, const Status& used, Instant now) {
  if (used) in_use_ = config;
  if (!is_same(config, requested_) || kept_.report.verdict != Verdict::Trying) return;
  if (!used) return give_up("refused", "refuses it: " + used.error().text);
  ends_at_ = config.attempt == 0 ? now : now + kProbationPeriod;
  tick(now);
}

void ConfigProbation::on_coordinator(bool is_known, Instant now) {
  no_coordinator_since_ = is_known ? kNever : std::min(no_coordinator_since_, now);
}

void ConfigProbation::tick(Instant now) {
  if (now < deadline()) return;
  if (in_use_.attempt != 0 && no_coordinator_since_ != kNever)
    return give_up("alone", "found no coordinator with it");
  ends_at_ = kNever;
  in_use_.attempt = 0;
  kept_.good = requested_ = in_use_;
  record_verdict(Verdict::Good);
}

Instant ConfigProbation::deadline() const {
  const bool alone = ends_at_ != kNever && in_use_.attempt != 0 && no_coordinator_since_ != kNever;
  return alone ? no_coordinator_since_ + kNoCoordinatorMax : ends_at_;
}

std::vector<ProbationEffect> ConfigProbation::take_effects() { return std::exchange(effects_, {}); }

}  // namespace muster::configuration
