#include "agent/runtime/asio_runtime.h"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <utility>

#include <asio/post.hpp>

#include "agent/net/posix_clock.h"
#include "agent/runtime/asio_left_behind.h"
#include "agent/runtime/asio_wiring.h"
#include "agent/runtime/host/posix_abort_record.h"
#include "agent/runtime/host/posix_address.h"
#include "agent/runtime/host/posix_held_signals.h"
#include "agent/runtime/host/posix_run_record.h"
#include "agent/runtime/host/posix_self_inspection.h"
#include "agent/runtime/host/posix_urgency.h"
#include "agent/runtime/host/sd_notify.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/node_options.h"
#include "alerting/config/yaml_alert_excerpt.h"
#include "alerting/config/yaml_alerts.h"
#include "alerting/re2_whole_match.h"
#include "alerting/receivers/mustache_templates.h"
#include "base/io/absl_zones.h"
#include "base/wire/protobuf_codec.h"
#include "configuration/posix_probation_store.h"
#include "workloads/process/posix_processes.h"

namespace muster::agent {
namespace {

constexpr auto kChores = std::chrono::seconds(5);
constexpr auto kLastWordsWithin = std::chrono::seconds(2);
constexpr auto kLongTurn = std::chrono::milliseconds(40);
constexpr auto kLeapMin = std::chrono::milliseconds(250);

}  // namespace

Runtime::Runtime(Config own, const LayeredConfig& first, Prepared prepared,
                 std::shared_ptr<health::OpensslSealer> sealer, ConfigSource source)
    : config_(first.config),
      lifecycle_(io_, {[this] { return reloader_.reload(); },
                       [this] { return reloader_.config().leave_on_terminate; },
                       [this](const Event& event) { happened(event); }}),
      deadline_(
          io_, [this] { return node_.deadline(); }, [this](Duration late) { tick(late); }),
      chores_(io_),
      publisher_(io_, [this] { publish(); }),
      storage_(config_, prepared.context.files_dir, io_, std::move(prepared.instances),
               std::move(prepared.log), [this](const Event& event) { happened(event); }),
      identity_(config_, io_, storage_.disk(), std::move(prepared.own), std::move(sealer),
                [this](const Event& event) { happened(event); }),
      network_(io_, instruments_, [this](const Event& event) { happened(event); }),
      metrics_(config_, io_, instruments_, publisher_.views(), network_,
               std::move(prepared.collectors), std::move(prepared.history),
               prepared.is_boot_unclean, [this](const Event& event) { happened(event); }),
      strain_(io_, metrics_.host(), since_boot,
              [this](const health::Pressure& strain) { happened(Strained{strain}); }),
      services_(config_, io_, instruments_, publisher_.views(),
                {prepared.context.agent_id, prepared.context.launcher},
                [this](const Event& event) { happened(event); }),
      configuration_(
          io_, storage_.disk(), prepared, [this](const Event& event) { happened(event); },
          [this](const WriteFiles& order, const auto& node, AsioFileValidator::Done done) {
            workloads_.validate_files(order, node, std::move(done));
          }),
      checks_(io_, prepared.context, [this](const Event& event) { happened(event); }),
      workloads_(
          io_, prepared.context, [this](const Event& event) { happened(event); },
          [this](const workloads::ContainerNetwork& network, bool is_needed) {
            return services_.serve_containers(network.bridge, network.gateway, network.subnet,
                                              is_needed);
          }),
      exec_(io_, prepared.context, workloads_,
            [this](InstanceId instance) {
              const auto& all = node_.supervisor().instances();
              const auto found = all.find(instance);
              return found == all.end() ? nullptr : &found->second;
            }),
      notifications_(io_, instruments_, interface_with(config_.advertised_host()),
                     [this](const Event& event) { happened(event); }),
      samples_(publisher_.views(),
               [this](Readings readings) {
                 asio::post(io_,
                            [this, taken = SamplesTaken{std::move(readings)}] { happened(taken); });
               }),
      reloader_(std::move(source), std::move(own), prepared.recovered.probation.good, first,
                storage_.disk(), reload_targets(prepared.context.gate)),
      node_(prepared.options, std::move(prepared.recovered), protobuf_codec(), wall_now(),
            control_now()),
      http_({config_, io_, storage_.disk(), instruments_, publisher_.views(), identity_, metrics_,
             network_, notifications_, exec_, reloader_.settings(),
             [this](std::span<const Event> events) { happened(events); }}) {
  publisher_.publish(node_.view(control_now()), {}, control_now());
}

Status Runtime::open() {
  Status status = network_.open(config_, identity_.sealer(), identity_.tls());
  if (status) status = http_.open();
  return status ? services_.open(http_.ports()) : status;
}

int Runtime::run() {
  if (const Status first = take_precedence(); !first) {
    say(Level::Info, "heartbeats have no nice value of " + std::to_string(kUrgentNice) +
                         " and may be late where this machine is busy: " + first.error().text);
  }
  storage_.start();
  lifecycle_.start();
  reloader_.start();
  chores();
  strain_.start();
  metrics_.start();
  start_self_check();
  carry_out(control_now());
  lifecycle_.run();
  http_.stop();  // its threads may still hand in requests: before what serves them
  metrics_.stop();
  self_check_.reset();
  services_.stop(lifecycle_.is_leaving());
  storage_.join();  // what was to be saved is, before what saves it goes
  configuration_.stop(lifecycle_.has_left());
  return lifecycle_.finish();
}

void Runtime::happened(std::span<const Event> events) {
  const Instant now = control_now();
  for (const Event& event : events) node_.handle(event, now);
  carry_out(now);
  const Instant ended = control_now();
  if (ended - now < kLongTurn) return;
  node_.handle(LongTurn{ended - now}, ended);
  carry_out(ended);
}

// Effects are carried out in the order in which they were decided. A driver never calls back
// from within act(), so one pass is enough.
void Runtime::carry_out(Instant decided_at) {
  for (Effect& effect : node_.take_effects()) {
    visit([this](auto& what) { act(what); }, effect);
  }
  network_.flush();
  http_.set_leader_contact(node_.leader_contact());
  deadline_.arm(decided_at);
  publisher_.schedule(
      {progress(), node_.services().index != services_.index(), lifecycle_.is_awaited()},
      control_now());
}

void Runtime::tick(Duration late) {
  strain_.on_lag(late);
  loop_lag_.observe(seconds(late));
  // Leases are checked again when it has leapt: Node::on(WallRead).
  const WallTime wall = wall_now();
  const Instant now = control_now();
  if (std::chrono::abs(wall - wall_read_.wall_at(now)) > kLeapMin) {
    wall_read_ = {now, wall};
    happened(WallRead{wall});
  }
  happened(Tick{});
}

void Runtime::publish() {
  network_.note_traffic();
  const auto view = node_.view(control_now());
  publisher_.publish(view, progress(), control_now());
  metrics_.published(*view);
  http_.published(view);
  services_.published(view);
  notifications_.published(*view);
  lifecycle_.published(*view);
}

// What is answered in one round of consensus shares a view.
void Runtime::publish_applied() {
  if (node_.applied() != publisher_.applied()) publish();
}

AsioViewPublisher::Progress Runtime::progress() const {
  return {node_.applied(), node_.checks().changes()};
}

void Runtime::chores() {
  happened(WallRead{wall_now()});
  network_.log_pending_drops();
  const auto view = publisher_.views().read();
  notifications_.look_at_link();
  storage_.look_after(view);
  identity_.look_after(view->master ? view->master->state : nullptr);
  workloads_.look_after(*view);
  metrics_.remove_stale_series(*view);
  chores_.expires_after(kChores);
  chores_.async_wait([this](const asio::error_code& error) {
    if (!error) chores();
  });
}

void Runtime::start_self_check() {
  const ConfigSource& source = reloader_.source();
  const auto check = std::make_shared<PosixSelfInspection>(config_, source.file, source.read);
  self_check_.emplace("muster-check", publisher_.views(), [this, check](const View& view) {
    for (ComponentChanged& one : check->run(view, reloader_.snapshot_interval())) {
      const auto known = view.components.find(one.component);
      if (known != view.components.end() && known->second.trouble == one.trouble) continue;
      asio::post(io_, [this, event = std::move(one)] { happened(event); });
    }
    return PosixFollower::Next{kSelfCheckEvery, kSelfCheckEvery};
  });
}

// --- settings ---

AsioReloader::Targets Runtime::reload_targets(std::shared_ptr<Gate> gate) {
  return {identity_, std::move(gate),
          [this](const ReloadedConfig& renewed, collector::CollectorOptions collectors) {
            apply_settings(renewed, std::move(collectors));
          },
          [this](AsioReloader::FileReloaded done) { return http_.reload(std::move(done)); },
          [this](const Event& event) {
            publisher_.on_notice();
            happened(event);
          }};
}

void Runtime::apply_settings(const ReloadedConfig& renewed,
                             collector::CollectorOptions collectors) {
  const Config& config = renewed.config;
  storage_.set(config.snapshots, config.logs);
  workloads_.set_output_limits(config.logs);
  metrics_.set(config.history);
  happened(settings_of(config));
  const auto is_of_metrics = [](const std::string& path) { return path.starts_with("metrics."); };
  if (std::ranges::none_of(renewed.applied, is_of_metrics)) return;
  // The old collectors may have threads that take a moment to stop.
  storage_.disk().run([before = metrics_.exchange(config.metrics, std::move(collectors))] {});
}

// --- effects ---

void Runtime::act(SaveClusterId& effect) {
  workloads_.set_cluster_id(effect.id);
  storage_.act(effect);
}

void Runtime::act(ForgetStored& effect) {
  configuration_.forget(effect.instance);
  workloads_.forget(effect.instance);
  storage_.act(effect);
}

void Runtime::act(WriteDone& effect) {
  publish_applied();  // whoever was answered finds what was done
  http_.act(effect);
}

void Runtime::act(AnswerRead& effect) {
  publish_applied();
  http_.act(effect);
}

void Runtime::act(Notice& effect) {
  say(effect.level, effect.text, effect.about);
  publisher_.on_notice();
}

void Runtime::act(Measured& effect) {
  if (effect.metric.ends_with("_total")) {
    instruments_.count(effect.metric, effect.labels, effect.value);
  } else {
    instruments_.observe(effect.metric, effect.value, effect.labels);
  }
}

namespace {

// With the last good version of the set `agents`; what cannot be used of `kept` is taken away.
Result<LayeredConfig> first_settings(const Config& own, configuration::SaveProbation& kept) {
  const auto loaded = configuration::load_probation(own.data_dir);
  if (!loaded) say(Level::Warning, loaded.error().text);
  kept = loaded.value_or(configuration::SaveProbation{});
  Result<LayeredConfig> first = apply_layers(own, kept.good);
  if (first) return first;
  say(Level::Error, "version " + std::to_string(kept.good.version) +
                        " of agents is not used: " + first.error().text);
  kept = {};
  return apply_layers(own, {});
}

void record_aborts(const Config& config, MasterOptions& master) {
  Result<AbortRecord> record = open_abort_record(config.data_dir);
  if (!record) return say(Level::Warning, "aborts are not counted: " + record.error().text);
  master.aborts = std::move(record->history);
  master.coordinator.abort_recorder = std::move(record->recorder);
}

int start_and_run(const Config& own, ConfigSource source) {
  configuration::SaveProbation kept;
  const Result<LayeredConfig> first = first_settings(own, kept);
  if (!first) {
    say(Level::Error, first.error().text);
    return exit_code(first.error());
  }
  const Config& config = first->config;
  set_journal(config.log.level, config.log.format);
  if (const Status there = await_addresses(config); !there) {
    say(Level::Error, there.error().text);
    return exit_code(there.error());
  }
  Result<Prepared> prepared = prepare(config);
  if (!prepared) {
    say(Level::Error, prepared.error().text);
    return exit_code(prepared.error());
  }
  const auto sealer = open_sealer(config);
  if (!sealer) {
    say(Level::Error, sealer.error().text);
    return exit_code(sealer.error());
  }
  prepared->options.master.whole_match = alerting::make_whole_match();
  prepared->options.master.render_annotation = alerting::render_annotation;
  prepared->options.master.read_config = alerting::read_alerting_config;
  prepared->options.master.excerpt_config = alerting::excerpt_for_alert;
  prepared->options.master.coordinator.read_layers = read_layers;
  prepared->options.master.coordinator.zones = load_zone;
  prepared->recovered.probation = std::move(kept);
  if (prepared->log != nullptr) record_aborts(config, prepared->options.master);
  const std::shared_ptr<void> lock = prepared->lock;
  const PosixRunRecord run(config.data_dir, workloads::kernel_boot_id());
  prepared->is_boot_unclean = run.is_boot_unclean();
  Runtime runtime(own, *first, std::move(*prepared), *sealer, std::move(source));
  if (const Status opened = runtime.open(); !opened) {
    say(Level::Error, opened.error().text);
    return exit_code(opened.error());
  }
  if (*sealer != nullptr) {
    say(Level::Info, "gossip is encrypted: " + sealer_text(config, **sealer));
  }
  if (config.insecure) {
    say(Level::Warning, "INSECURE: no client of " + config.listen.address + " is authenticated");
  }
  return runtime.run();
}

// It could not start, and need not any more.
int end_early(const Config& config, int signal) {
  if (signal != SIGINT && !(signal == SIGTERM && config.leave_on_terminate)) {
    say(Level::Info, "stopping before it has started; workloads run on");
    return 0;
  }
  say(Level::Info, "stopping before it has started: ending the workloads that run here");
  const Status ended = end_left_behind(config);
  if (ended) {
    notify_systemd(std::string("STATUS=") + kLeftStatus);
    return 0;
  }
  say(Level::Error, "workloads may run on: " + ended.error().text);
  return exit_code(ended.error());
}

}  // namespace

int run_agent(const Config& config, ConfigSource source) {
  hold_signals();
  open_journal(config.log.level, config.log.format, config.node.name);
  // A journal that went away and a limit on file sizes are errors to be handled, not deaths.
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);
  // Whoever began us may ignore it, which is inherited: then nobody would learn how a child ended.
  std::signal(SIGCHLD, SIG_DFL);
  const JournalThread journal;
  int exit = start_and_run(config, std::move(source));
  if (const int told = pending_stop_signal(); exit != 0 && told != 0)
    exit = end_early(config, told);
  if (!JournalThread::flush(kLastWordsWithin)) std::_Exit(exit);  // the next agent is waited for
  return exit;
}

}  // namespace muster::agent
