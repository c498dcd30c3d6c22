#include "agent/runtime/posix_rules.h"

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include "agent/net/posix_clock.h"
#include "agent/runtime/history_families.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "alerting/config/yaml_alerts.h"
#include "alerting/node/builtin_rules.h"
#include "alerting/node/openssl_expiry.h"
#include "alerting/node/rules_file.h"
#include "alerting/re2_whole_match.h"
#include "alerting/receivers/mustache_templates.h"
#include "base/io/posix_file.h"
#include "collector/glob.h"

namespace muster::agent {
namespace {

constexpr Duration kCertificatesEvery = std::chrono::minutes(1);
constexpr std::size_t kCertificatesMax = 1000;
// How often the state is saved while an alert is in progress (busy), and otherwise (idle). A crash
// loses at most that much of an alert's pending time, or of the rules' windows.
constexpr Duration kSaveBusyEvery = std::chrono::minutes(1);
constexpr Duration kSaveIdleEvery = std::chrono::minutes(10);

}  // namespace

alerting::EvaluatorOptions evaluator_options(const std::string& cluster, const NodeName& node,
                                             const std::string& zone,
                                             const std::map<std::string, std::string>& labels) {
  alerting::EvaluatorOptions options;
  options.own = {{"cluster", cluster}, {"node", node}};
  if (!zone.empty()) options.own.set("zone", zone);
  options.node_labels = AlertTexts::of(labels);
  options.whole_match = alerting::make_whole_match();
  options.render = alerting::render_annotation;
  return options;
}

PosixRules::PosixRules(const Config& config, const collector::HostFs& files, bool is_boot_unclean,
                       Recorded recorded)
    : path_(config.data_dir + "/rules.state"),
      files_(files),
      is_boot_unclean_(is_boot_unclean),
      options_(evaluator_options(config.cluster, config.node.name, config.node.zone,
                                 config.node.labels)),
      interval_(config.history.interval) {
  options_.interval = config.history.interval;
  options_.recorded = std::move(recorded);
}

bool PosixRules::set(const std::string& text) {
  const std::lock_guard lock(mutex_);
  return std::exchange(wanted_, text) != text;
}

void PosixRules::load() {
  std::string text;
  if (!read_file(path_, alerting::kRulesFileBytesMax, text)) {
    if (errno != ENOENT)
      say(Level::Warning, "cannot read " + path_ + ": " + std::generic_category().message(errno));
    return;
  }
  auto file = alerting::read_rules_file(text);
  if (!file) return say(Level::Warning, path_ + ": " + file.error().text + "; rules begin again");
  evaluator_.emplace(options_, std::move(file->state));
  if (!use_rules(file->rules)) evaluator_.reset();
}

bool PosixRules::use_rules(const std::string& text) {
  text_ = text;
  const auto config = alerting::read_alerting_config(text, {.file = "the rules", .stored = true});
  if (!config) {
    say(Level::Error, "this node goes on with the rules that it had: " + config.error().text);
    return false;
  }
  nodes_ = (*config)->nodes;
  if (!evaluator_) evaluator_.emplace(options_);
  configure();
  certificates_due_ = save_due_ = {};
  return true;
}

void PosixRules::configure() {
  evaluator_->set_node_labels(nodes_.node_labels.value_or(options_.node_labels));
  evaluator_->configure(alerting::all_rules(nodes_), nodes_.rules.size());
}

void PosixRules::prepare() {
  const Duration interval = interval_;
  if (std::exchange(options_.interval, interval) != interval && evaluator_) {
    evaluator_.emplace(options_, alerting::EvaluatorState(evaluator_->state()));
    configure();
  }
  if (!std::exchange(loaded_, true)) load();
  std::unique_lock lock(mutex_);
  if (wanted_.empty() || wanted_ == text_) return;
  const std::string wanted = wanted_;
  lock.unlock();
  use_rules(wanted);
}

bool PosixRules::reads_metrics() const {
  return std::any_of(nodes_.rules.begin(), nodes_.rules.end(), [](const alerting::NodeRule& rule) {
    return std::any_of(rule.conditions.begin(), rule.conditions.end(),
                       [](const alerting::Condition& one) { return !one.of.metric.empty(); });
  });
}

void PosixRules::add_certificates(WallTime at, Families& families) {
  if (control_now() >= certificates_due_) {
    certificates_due_ = control_now() + std::min(kCertificatesEvery, 6 * options_.interval);
    certificates_.clear();
    bool over_limit = false;
    for (const std::string& pattern : nodes_.certificates) {
      const auto paths = collector::glob_paths(files_, pattern, kCertificatesMax + 1);
      over_limit = over_limit || paths.size() > kCertificatesMax;
      for (const std::string& path : paths) {
        if (certificates_.contains(path)) continue;
        // Skip what is not a certificate: a pattern also matches keys, and not every node has every
        // file. A rule with `missing: fire` reports a missing file.
        const Result<std::string> text = files_.read(path);
        const auto ends = text ? alerting::first_expiry(*text) : std::nullopt;
        if (!ends) continue;
        over_limit = over_limit || certificates_.size() == kCertificatesMax;
        if (certificates_.size() < kCertificatesMax) certificates_[path] = *ends;
      }
    }
    if (!std::exchange(too_many_files_, over_limit) && over_limit) {
      say(Level::Warning, "not all of `certificates` are watched: a node reads " +
                              std::to_string(kCertificatesMax) + " files at most");
    }
  }
  if (certificates_.empty()) return;
  auto family = std::find_if(families.begin(), families.end(),
                             [](const Family& one) { return one.name == kCertificateFamily; });
  if (family == families.end())
    family = families.insert(family, {kCertificateFamily, "", MetricType::Gauge, {}});
  for (const auto& [path, ends] : certificates_)
    family->samples.push_back(certificate_sample(path, ends, at));
}

std::optional<PosixRules::Evaluated> PosixRules::evaluate(WallTime at,
                                                          const collector::Measured& series,
                                                          const Families& families) {
  if (!evaluator_) return std::nullopt;
  if (evaluator_->evaluate(at, series, families)) save_due_ = {};
  std::size_t over_limit = 0;
  Evaluated found{evaluator_->firing(&over_limit), evaluator_->due()};
  if (!is_boot_unclean_) alerting::drop_reboot_alert(nodes_, found.firing);
  if (!nodes_.rules.empty()) found.idle.rules = fnv1a64(text_);
  for (std::uint32_t i = 0; i < evaluator_->idle().size(); ++i) {
    if (const alerting::IdleReason& why = evaluator_->idle()[i]; !why.text.empty())
      found.idle.items.push_back({i, why.text, static_cast<std::uint32_t>(why.stage)});
  }
  if (!std::exchange(too_many_alerts_, over_limit > 0) && over_limit > 0) {
    say(Level::Warning,
        std::to_string(over_limit) + " alerts of this node's rules are left out: a node has " +
            std::to_string(kAlertsOfNodeMax) + " at most, and half as many by one rule");
  }
  return found;
}

void PosixRules::save(bool now) {
  if (!evaluator_ || (!now && control_now() < save_due_)) return;
  const alerting::EvaluatorState& state = evaluator_->state();
  const bool busy = std::any_of(state.progress.begin(), state.progress.end(),
                                [](const auto& rule) { return !rule.second.empty(); });
  save_due_ = control_now() + (busy ? kSaveBusyEvery : kSaveIdleEvery);
  const bool saved = replace_file(path_, alerting::write_rules_file(text_, state));
  const int reason = errno;
  if (std::exchange(save_failed_, !saved) || saved) return;
  say(Level::Warning, "cannot write " + path_ + ": " + std::generic_category().message(reason) +
                          "; rules run on, and begin again after a restart");
}

}  // namespace muster::agent
