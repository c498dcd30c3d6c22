#include "workloads/spec/rules_validation.h"

#include "base/quantity.h"
#include "base/query/crontab.h"
#include "base/query/selector.h"
#include "workloads/spec/workload_check.h"

namespace muster::workloads {
namespace {

using std::chrono::hours;

constexpr std::size_t kQueryBytesMax = 2048;
constexpr std::uint32_t kRetriesMax = 1000;

class RuleValidator {
 public:
  explicit RuleValidator(const WorkloadSpec& spec) : spec_(spec) {}

  std::vector<Problem> take() {
    if (spec_.update) update(*spec_.update);
    if (spec_.scale) scale(*spec_.scale);
    if (spec_.job) job(*spec_.job);
    at_most("tolerations", spec_.tolerations.size(), kTolerationsMax);
    for (std::size_t i = 0; i < spec_.tolerations.size(); ++i) {
      const std::string problem = toleration_problem(spec_.tolerations[i]);
      if (!problem.empty()) add("tolerations[" + std::to_string(i) + "]", problem);
    }
    return std::move(problems_);
  }

 private:
  void add(std::string path, std::string what) {
    problems_.push_back({std::move(path), std::move(what)});
  }
  void at_most(const std::string& path, std::size_t value, std::size_t most) {
    if (value > most) add(path, "more than " + std::to_string(most));
  }
  void at_most(const char* path, Duration value, Duration most) {
    if (value < Duration{0} || value > most) add(path, "more than " + duration_text(most));
  }
  void portion(const char* path, const Portion& value) {
    if (value.percent && value.value > 100) return add(path, "more than 100%");
    at_most(path, value.value, std::size_t{5} * kWorkloadInstancesMax);
  }

  void traffic(const std::string& path, const std::string& query) {
    if (!is_traffic_query(query))
      return add(path, "expected requests, errors or responseTime, found " + in_quotes(query));
    // If the service is shared, another workload may have the routes.
    const BoxedOptional<ServiceSpec>& service = spec_.service;
    if (!service || (service->routes.empty() && service->listen == 0 && service->name.empty()))
      add(path, "only load balancers count requests: add service.routes or service.listen");
  }

  void measure(const std::string& path, const Measure& one) {
    if (one.kind == MeasureKind::Cpu && spec_.resources.cpu_millis == 0)
      add(path + ".cpu", "is a percentage of resources.cpu, which is missing");
    if (one.kind == MeasureKind::Memory && spec_.resources.memory_bytes == 0)
      add(path + ".memory", "is a percentage of resources.memory, which is missing");
    if (one.kind <= MeasureKind::Memory) return;
    if (one.kind == MeasureKind::Traffic) return traffic(path + ".traffic", one.query);
    const bool own = one.kind == MeasureKind::Metric;
    const bool sendable = one.place.size() <= kQueryBytesMax && one_line_text(one.place) &&
                          one.place.find_first_of(" #") == std::string::npos;
    if (one.query.empty() || one.query.size() > kQueryBytesMax || !valid_utf8(one.query)) {
      add(path + (own ? ".metric" : ".prometheus.query"),
          "is missing, or has more than 2048 bytes");
    } else if (const auto read = own ? parse_selector(one.query) : Selector{}; !read) {
      add(path + ".metric", read.error().text);
    }
    if (!own) {
      const bool web = one.place.starts_with("http://") || one.place.starts_with("https://");
      if (!web || !sendable || one.place.find_first_of("@?") != std::string::npos)
        add(path + ".prometheus.url",
            "write that of the server, such as http://10.0.0.9:9090, without a query or a "
            "password: viewers read it");
      return;
    }
    if (!sendable || !one.place.starts_with('/'))
      add(path + ".path", in_quotes(one.place) + " is not a path: begin it with /, without blanks");
    if (one.port == 0 && spec_.port == 0 && !spec_.auto_port)
      add(path + ".port", "is missing, and the workload has no port either: set one of them");
  }

  void update(const UpdateSpec& update) {
    if (spec_.restart.when == RestartWhen::Never)
      return add("update", "has no meaning for what runs once: nothing is rolled out");
    at_most("update.canary", update.canary, kWorkloadInstancesMax);
    portion("update.maxSurge", update.max_surge);
    const Portion unavailable =
        update.max_unavailable.value_or(Portion{spec_.on_every_node ? 10U : 0U, true});
    portion("update.maxUnavailable", unavailable);
    if (unavailable.value == 0 && spec_.on_every_node) {
      add("update.maxUnavailable",
          "is 0, and on every node the old instance ends first: write 1 or more");
    } else if (unavailable.value == 0 && update.max_surge.value == 0 && !spec_.exclusive) {
      add("update.maxSurge", "is 0, and so is maxUnavailable: no instance could ever be exchanged");
    }
    if (update.promote == Promotion::Manual && (update.canary == 0 || spec_.exclusive))
      add("update.promote", spec_.exclusive ? "an exclusive workload has no canary to promote"
                                            : "needs a canary to promote");
    at_most("update.minReady", update.min_ready, hours(24));
    at_most("update.deadline", update.deadline, hours(24 * 30));
    if (update.deadline <= update.min_ready) {
      add("update.deadline", duration_text(update.deadline) + " is not longer than minReady, " +
                                 duration_text(update.min_ready) + ": every rollout would fail");
    }
    at_most("update.gates", update.gates.size(), kMeasuresMax);
    for (std::size_t i = 0; i < update.gates.size(); ++i) {
      const Gate& gate = update.gates[i];
      const std::string path = "update.gates[" + std::to_string(i) + "]";
      measure(path, gate.measure);
      if (!gate.min && !gate.max) add(path, "has neither max nor min");
      if (gate.min && gate.max && *gate.min > *gate.max) add(path + ".min", "is more than max");
    }
  }

  void scale(const ScaleSpec& scale) {
    if (const std::string_view why = why_not_scalable(spec_); !why.empty())
      return add("scale", "has no meaning: " + std::string(why));
    if (scale.min == 0)
      add("scale.min", "is 0, and without an instance nothing is measured: write 1 or more");
    if (scale.max == 0) {
      add("scale.max", "is missing: write how many instances there may be at most");
    } else if (scale.min > scale.max) {
      add("scale.min",
          std::to_string(scale.min) + " is more than scale.max, " + std::to_string(scale.max));
    }
    at_most("scale.max", scale.max, kWorkloadInstancesMax);
    if (scale.metrics.empty())
      add("scale.metrics", "is missing: write a list such as [{cpu: 80%}]");
    at_most("scale.metrics", scale.metrics.size(), kMeasuresMax);
    for (std::size_t i = 0; i < scale.metrics.size(); ++i) {
      const std::string path = "scale.metrics[" + std::to_string(i) + "]";
      measure(path, scale.metrics[i].measure);
      if (scale.metrics[i].target == 0)
        add(path, "has no target above 0: write what one instance is to have");
    }
  }

  void job(const JobSpec& job) {
    if (spec_.replicas != 1)
      add("replicas", "has no meaning beside job: a run has one instance, or one on every node");
    if (spec_.restart != RestartSpec{.when = RestartWhen::Never})
      add("restart", "has no meaning beside job: write job.retries");
    if (has_active(spec_)) add("job", "has no active member: remove group and floatingAddress");
    if (spec_.exclusive && job.overlap == Overlap::Allow)
      add("job.overlap", "contradicts exclusive");
    if (job.schedule.empty()) {
      if (!job.time_zone.empty()) add("job.timeZone", "has no meaning without schedule");
      if (job.starting_deadline != Duration{0})
        add("job.startingDeadline", "has no meaning without schedule");
    } else if (const auto line = parse_crontab(job.schedule); !line) {
      add("job.schedule", line.error().text);
    }
    if (job.starting_deadline != Duration{0} && job.starting_deadline < std::chrono::seconds(1))
      add("job.startingDeadline", "is less than 1s: runs would be missed for nothing");
    at_most("job.startingDeadline", job.starting_deadline, hours(24 * 366));
    at_most("job.timeout", job.timeout, hours(24 * 366));
    at_most("job.retries", job.retries.value_or(0), kRetriesMax);
    if (!job.parallel) return;
    portion("job.parallel", *job.parallel);
    if (job.parallel->value == 0) add("job.parallel", "is 0: write 1 or more");
    if (!spec_.on_every_node) add("job.parallel", "has no meaning without on: every node");
  }

  const WorkloadSpec& spec_;
  std::vector<Problem> problems_;
};

}  // namespace

std::vector<Problem> rule_problems(const WorkloadSpec& spec) { return RuleValidator(spec).take(); }

std::string toleration_problem(const Toleration& toleration) {
  const auto& [key, value, effect] = toleration;
  if (!effect.empty() && effect != to_text(TaintEffect::NoSchedule) &&
      effect != to_text(TaintEffect::NoExecute))
    return in_quotes(effect) + " is no effect: write NoSchedule or NoExecute";
  if ((key.empty() || valid_label_key(key)) &&
      (value.empty() || (!key.empty() && valid_label_key(value))))
    return "";
  return in_quotes(to_text(toleration)) +
         " is not KEY[=VALUE][:EFFECT], each 1 to 63 of letters, digits and . _ / -";
}

}  // namespace muster::workloads
