#include "agent/core/instance/failure_record.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/problem.h"
#include "base/serving/serving.h"

namespace muster::agent {
namespace {

// How long a closed gap is kept while there is a coordinator. By then, all instances of the
// workload have reported the same period.
constexpr Duration kGapsKept = std::chrono::minutes(1);
constexpr Duration kFirstReadAfter = std::chrono::seconds(2);
constexpr Duration kReadAfterMax = std::chrono::minutes(10);
constexpr std::size_t kLinesShown = 3;

// Java and Node.js print the error first, and then its stack trace.
bool is_stack_trace(std::string_view line) {
  const std::size_t indent = std::min(line.find_first_not_of(" \t"), line.size());
  const std::string_view text = line.substr(indent);
  return indent != 0 ? text.starts_with("at ") || text.starts_with("... ")
                     : text.starts_with("Node.js v");
}

// A crash loop prints the same lines again and again, so duplicates are dropped.
std::string last_lines_of(std::string_view text) {
  std::vector<std::string> lines;  // newest first
  while (!text.empty() && lines.size() < kLinesShown) {
    const std::size_t start = text.rfind('\n') + 1;
    std::string line = is_stack_trace(text.substr(start)) ? "" : as_printed(text.substr(start));
    text = text.substr(0, start == 0 ? 0 : start - 1);
    if (!line.empty() && std::ranges::count(lines, line) == 0) lines.push_back(std::move(line));
  }
  std::string joined;
  for (auto line = lines.rbegin(); line != lines.rend(); ++line)
    joined.append(joined.empty() ? "" : "\n").append(*line);
  return joined;
}

std::string why_not_serving(const InstanceStatus& status) {
  if (status.paused) return "paused: its lease has run out";
  if (!status.why.empty()) return status.why;
  return status.phase == Phase::Ready ? "it is no longer the active instance" : "it was stopped";
}

}  // namespace

RecentFailures& FailureRecord::failures() {
  return status_.failures ? *status_.failures : status_.failures.emplace();
}

WallTime FailureRecord::gap_since() const {
  if (!status_.failures || status_.failures->gaps.empty()) return {};
  const Outage& last = status_.failures->gaps.back();
  return last.is_open() ? last.from : WallTime{};
}

void FailureRecord::adopt(Instant started_at, const rpc::Assignment& stored) {
  adopted_from_ = started_at;
  if (stored.gaps.empty()) return;
  status_.first_served_at = stored.first_served_at;
  failures().gaps = stored.gaps;
}

// The next agent adopts the gaps with the process. After a reboot it reports only the open one.
bool FailureRecord::store_in(rpc::Assignment& stored) const {
  std::vector<Outage> gaps;
  if (context_.alone_since != kNever && status_.failures && !status_.failures->gaps.empty()) {
    const Outage& last = status_.failures->gaps.back();
    if (!stored.gaps.empty() || last.is_open() ||
        last.until >= context_.wall.wall_at(context_.alone_since))
      gaps = status_.failures->gaps;
  }
  const WallTime stopped_at = gaps.empty() ? WallTime{} : gap_since();
  if (gaps == stored.gaps && stopped_at == stored.stopped_serving_at) return false;
  stored.stopped_serving_at = stopped_at;
  stored.first_served_at = gaps.empty() ? WallTime{} : status_.first_served_at;
  stored.gaps = std::move(gaps);
  return true;
}

void FailureRecord::read_output() {
  context_.effects.emplace_back(ReadOutput{status_.instance, status_.phase == Phase::Done});
}

void FailureRecord::note_failure() {
  failures().last_exit = shortened(status_.why);
  failures().answer.clear();
  read_output();
}

bool FailureRecord::follow(const WorkloadSpec& spec, Instant lease_ends, Instant now) {
  const Phase before = std::exchange(phase_, status_.phase);
  const bool has_failed =
      phase_ != before && (phase_ == Phase::Backoff || (phase_ == Phase::Done && status_.failed));
  if (has_failed) note_failure();
  if (phase_ != before && phase_ == Phase::Running) {
    read_after_ = kFirstReadAfter;
    read_at_ = before == Phase::Ready ? now : now + read_after_;
  }
  const bool serves = serving_of(spec, status_) == Serving::Yes;
  const bool is_undecided = phase_ == Phase::Running && status_.probe.empty() &&
                            (!has_active(spec) || status_.standing == Standing::Active);
  // An adopted instance whose gaps are all closed has served until now.
  if (!serves && !is_undecided && std::exchange(adopted_from_, kNever) != kNever)
    serves_ = status_.first_served_at != WallTime{} && gap_since() == WallTime{};
  if (std::exchange(serves_, serves) == serves) return has_failed;
  const Instant failing_since = std::exchange(failing_since_, kNever);
  if (serves) {
    close_gap(now);
  } else {
    // A stalled agent notices the end of a lease late.
    open_gap(std::min({lease_ends, failing_since, now}), now);
    gap_awaits_output_ = has_failed;
  }
  return true;
}

void FailureRecord::open_gap(Instant at, Instant now) {
  std::vector<Outage>& gaps = failures().gaps;
  const bool is_registered = context_.alone_since == kNever;
  if (is_registered && now >= context_.registered_at + kGapsKept) {
    const WallTime oldest = context_.wall.wall_at(now - kGapsKept);
    std::erase_if(gaps, [&](const Outage& one) { return one.until < oldest; });
  }
  if (gaps.size() == kGapsMax) {
    if (!is_registered) gaps[1] = {gaps[0].from, gaps[1].until, gaps[0].cause};
    gaps.erase(gaps.begin());
  }
  const WallTime served_from = gaps.empty() ? status_.first_served_at : gaps.back().until;
  // A lease can run out before the agent has given up its coordinator.
  const char* remark = !is_registered   ? " (no coordinator could be reached)"
                       : status_.paused ? " (no coordinator has renewed it)"
                                        : "";
  const std::string cause = why_not_serving(status_) + remark;
  gaps.push_back({std::max(context_.wall.wall_at(at), served_from), {}, shortened(cause)});
}

void FailureRecord::close_gap(Instant now) {
  if (status_.first_served_at == WallTime{}) {
    status_.first_served_at = context_.wall.wall_at(std::min(adopted_from_, now));
    return;
  }
  if (gap_since() == WallTime{}) return;
  Outage& gap = failures().gaps.back();
  gap.until = std::max(context_.wall.wall_at(now), gap.from);
}

bool FailureRecord::on_failed_probe(const std::string& body, Instant now) {
  if (status_.phase != Phase::Running || now < read_at_) return false;
  read_at_ = now + read_after_;
  read_after_ = std::min(2 * read_after_, kReadAfterMax);
  read_output();
  const std::string answer = answer_in(body);
  if (answer.empty() && !status_.failures) return false;
  return std::exchange(failures().answer, answer) != answer;
}

bool FailureRecord::on_output(const std::string& tail) {
  const std::string output = last_lines_of(tail);
  const bool explains_gap = std::exchange(gap_awaits_output_, false) && !output.empty();
  if (output.empty() && !status_.failures) return false;
  RecentFailures& all = failures();
  const bool is_new = std::exchange(all.output, output) != output;
  if (explains_gap) {
    std::string& cause = all.gaps.back().cause;
    cause = shortened(cause.append(": ").append(all.last_message()));
  }
  return is_new || explains_gap;
}

}  // namespace muster::agent
