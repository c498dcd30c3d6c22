#include "agent/runtime/asio_http.h"

#include <algorithm>
#include <utility>

#include <asio/ip/address.hpp>
#include <asio/post.hpp>

#include "agent/core/credentials.h"
#include "agent/net/posix_clock.h"
#include "agent/runtime/host/posix_local_users.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/posix_diagnosis.h"
#include "api/access.h"
#include "api/alerts.h"
#include "api/api.h"
#include "api/local_reads.h"
#include "api/operations.h"
#include "api/plans.h"
#include "api/status_page.h"
#include "base/hosts.h"
#include "identity/join_json.h"
#include "identity/joining.h"
#include "identity/openssl_authority.h"
#include "identity/openssl_certificate.h"
#include "identity/presented_certificate.h"
#include "identity/token.h"

namespace muster::agent {
namespace {

constexpr std::size_t kRelayedBytesMax = rpc::kFrameBytesMax - 1024;

constexpr int kReadsForOthersMax = 16;
constexpr Duration kTransferPauseMax = std::chrono::seconds(6);  // more than Questions::kPatience

// After a restore, a master may have been revoked by its name alone.
bool is_revoked_master(const View& view, const UserIdentity& user) {
  constexpr std::string_view kPrefix = "root@";
  if (!view.master || !user.name.starts_with(kPrefix)) return false;
  const ClusterState& state = *view.master->state;
  const PeerIdentity node{user.name.substr(kPrefix.size()), true, user.serial, user.cluster};
  return !state.user_certificates.contains(user.serial) &&
         identity::was_revoked_unseen(state, node);
}

// A join token names the CA that its node will meet: the first of `authorities`, which signs.
Result<NewSecret> new_secret(const std::string& authorities, const TokenRecord& token) {
  const std::string random =
      identity::random_bytes(identity::kTokenIdBytes + identity::kSecretBytes);
  if (token.kind != TokenKind::Join) {
    const identity::ApiToken made = identity::api_token(random);
    return NewSecret{made.id, identity::text_of(made), identity::sha256(made.secret)};
  }
  if (authorities.empty()) return fail(Code::Unavailable, "no CA is known here yet: try again");
  return identity::read_certificate(authorities).map([&](const identity::CertificateFacts& ca) {
    const identity::JoinToken made = identity::join_token(token.node_role, ca.pin, random);
    return NewSecret{made.id, identity::text_of(made), identity::sha256(made.secret)};
  });
}

// It goes through a week of decisions, and waits for nothing.
bool reads_the_record(const rpc::Read& read) {
  return (read.path == "/v1/failovers" || read.path.starts_with("/v1/why/")) &&
         read.query.find("wait=") == std::string::npos;
}

// Commands on this node ask there, unless they are told otherwise.
bool leaves_loopback_out(const Address& listen) {
  return !is_loopback(listen.host) && !is_wildcard_host(listen.host);
}

}  // namespace

AsioHttp::AsioHttp(Behind behind)
    : behind_(std::move(behind)),
      held_reads_(behind_.io, [this](StreamId stream,
                                     rpc::ReadReply answer) { reply(stream, std::move(answer)); }),
      plans_(behind_.io, behind_.config),
      live_(behind_.io),
      snapshot_parts_(behind_.io),
      slow_reads_(std::in_place, behind_.io, kReadsForOthersMax) {}

void AsioHttp::reply(StreamId stream, rpc::ReadReply answer) {
  if (answer.body.size() > kRelayedBytesMax) {
    ApiResponse refusal = problem(507, "too large",
                                  "this answer is too large to be relayed by another agent: ask "
                                  "the coordinator directly");
    answer = {answer.id, refusal.status, std::move(refusal.body)};
  } else if (!behind_.network.has_room_for_answer(stream, answer.body.size())) {
    const ApiResponse refusal =
        problem(503, "busy", "too many large answers are on their way from the coordinator",
                "try again in a few seconds")
            .with("Retry-After", "5");
    answer = {answer.id, refusal.status, packed(refusal)};
  }
  SendFrame frame{stream, std::move(answer)};
  behind_.network.act(frame);
  behind_.network.flush();
}

Status AsioHttp::open() {
  if (Status status = open_server(); !status) return status;
  return open_door();
}

void AsioHttp::stop() {
  door_.reset();
  if (server_) server_->stop();
  front_.reset();
  server_.reset();
  slow_reads_.reset();
}

bool AsioHttp::reload(AsioMetricsDoor::Reloaded done) {
  if (door_ == nullptr || behind_.config.metrics.web_config.empty()) return false;
  door_->reload([this, done = std::move(done)](const Result<std::string>& taken) {
    asio::post(behind_.io, [done, taken] { done(taken); });
  });
  return true;
}

void AsioHttp::published(const std::shared_ptr<const View>& view) {
  held_reads_.published(view);
  live_.published(view);
  snapshot_parts_.expire(control_now());
  if (server_) server_->published(view);
}

void AsioHttp::act(WriteDone& effect) {
  if (auto waiting = writes_.extract(effect.request)) waiting.mapped()(effect.result);
}

void AsioHttp::act(ReadOutput& effect) {
  logs_->read_last_lines(effect.instance, [this, instance = effect.instance](std::string text) {
    happened(OutputRead{instance, std::move(text)});
  });
}

void AsioHttp::act(ReadDone& effect) {
  auto waiting = reads_.extract(effect.request);
  if (!waiting) return;
  if (effect.body.empty() && effect.status == 504)
    return waiting.mapped()(fail(Code::Timeout, "the coordinator did not answer in time"));
  if (effect.body.empty()) {
    return waiting.mapped()(ReadAnswer(no_coordinator(*behind_.views.read())));
  }
  waiting.mapped()(ReadAnswer(unpacked(effect.status, std::move(effect.body))));
}

void AsioHttp::act(AnswerRead& effect) {
  const auto view = behind_.views.read();
  const auto later = [this, stream = effect.stream, id = effect.read.id,
                      request = effect.request](ApiResponse answer) {
    if (stream != 0) return reply(stream, {id, answer.status, packed(answer)});
    if (auto waiting = reads_.extract(request)) waiting.mapped()(ReadAnswer(std::move(answer)));
  };
  if (effect.read.path == kPlanPath)
    return plans_.answer(std::move(effect.read.query), view, later);
  if (effect.read.path == kTestPath)
    return behind_.notifications.test(*view, effect.read.query, later);
  if (effect.read.path == kLivePath) {
    behind_.instruments.count("muster_live_reads_total", {});
    return live_.answer(effect.read.query, view, later);
  }
  if (effect.read.path == kStatusPagePath) {
    if (!slow_reads_ || slow_reads_->full()) return later(no_coordinator(*view));
    return slow_reads_->run([view] { return public_status(*view); }, later);
  }
  if (effect.read.path == kSnapshotPath)
    return snapshot_parts_.answer(effect.read.query, view, later);
  if (is_exec(effect.read.path))
    return behind_.exec.serve(effect.read.path, effect.read.query, later);
  if (!node_asked(effect.read.path).empty()) {
    if (!slow_reads_ || slow_reads_->full())
      return later(problem(503, "busy", view->self.name + " answers too many others"));
    return slow_reads_->run(
        [this, read = effect.read] { return answer_as_node(ports_, read.path, read.query); },
        later);
  }
  if (effect.stream != 0 && reads_the_record(effect.read) && slow_reads_ && !slow_reads_->full()) {
    return slow_reads_->run(
        [view, read = effect.read] {
          return answer_read(*view, read.path, read.query).value_or(no_coordinator(*view));
        },
        later);
  }
  if (effect.stream != 0) return held_reads_.answer(effect.stream, effect.read, view);
  if (auto waiting = reads_.extract(effect.request)) waiting.mapped()(ReadAnswer(view));
}

// The newer of two: a master that follows applies a change with the next heartbeat of the leader,
// and the coordinator tells every agent at once.
std::shared_ptr<const ClusterState> AsioHttp::auth_state() const {
  const auto view = behind_.views.read();
  auto told = behind_.identity.known();
  return view->master && view->master->state->index >= told->index ? view->master->state : told;
}

Result<Caller> AsioHttp::authenticate(const Credentials& shown) {
  const auto state = auth_state();
  if (state->index == 0) {
    const std::string blocked = behind_.views.read()->blocked;
    return fail(Code::Unavailable,
                "tokens cannot be checked yet: this agent has just started and has heard no "
                "coordinator since; nothing was checked" +
                    (blocked.empty() ? "" : "; it " + blocked));
  }
  Caller caller;
  caller.actor.address = shown.address;
  if (shown.certificate) {
    const UserIdentity& user = *shown.certificate;
    if (state->revoked.contains(user.serial) || is_revoked_master(*behind_.views.read(), user)) {
      return fail(Code::PermissionDenied, "this certificate is revoked: ask for another one");
    }
    if (user.expires <= wall_now()) {
      return fail(Code::PermissionDenied, "this certificate has expired: ask for another one");
    }
    caller.role = user.role;
    caller.actor.name = user.name;
    caller.actor.role = to_text(user.role);
    return caller;
  }
  const std::string_view token = bearer_token(shown.authorization);
  auto actor = actor_of(*state, identity::sha256, token, Role::Viewer, wall_now(), shown.pinged);
  if (!actor) return tl::unexpected<Error>(actor.error());
  // A ping token has passed only if this request is its ping.
  caller.role =
      actor->role == kPingRole ? Role::Operator : parse_role(actor->role).value_or(Role::Viewer);
  caller.actor.name = std::move(actor->name);
  caller.actor.role = std::move(actor->role);
  caller.authorization = token;
  return caller;
}

void AsioHttp::audit(AuditRecord record) {
  std::unique_lock lock(audit_limits_mutex_);
  if (!audit_limits_.admit(record, control_now()))
    return behind_.instruments.count("muster_audit_skipped_total", {});
  lock.unlock();
  const Status written = audit_->write(record, wall_now());
  if (written) return;
  behind_.instruments.count("muster_audit_lost_total", {});
  say(Level::Error, written.error().text);
}

void AsioHttp::dropped(const char* what, const std::string& reason, const std::string& meaning,
                       const Address& from) {
  behind_.instruments.count("muster_http_dropped_total", {{"reason", reason}});
  asio::post(behind_.io, [this, what, reason, meaning, from] {
    behind_.network.say_dropped(what, reason, meaning, from);
  });
}

void AsioHttp::enqueue(std::function<Event()> request) {
  const std::lock_guard lock(queue_mutex_);
  queue_.push_back(std::move(request));
  schedule_queue();
}

void AsioHttp::enqueue_batch(const std::function<void()>& ask) {
  std::unique_lock lock(queue_mutex_);
  ++gathering_;
  lock.unlock();
  ask();
  lock.lock();
  --gathering_;
  schedule_queue();
}

void AsioHttp::schedule_queue() {
  if (gathering_ > 0 || std::exchange(is_scheduled_, true)) return;
  asio::post(behind_.io, [this] { process_queue(); });
}

void AsioHttp::process_queue() {
  std::unique_lock lock(queue_mutex_);
  const auto requests = std::exchange(queue_, {});
  is_scheduled_ = false;
  lock.unlock();
  std::vector<Event> events;
  events.reserve(requests.size());
  for (const auto& request : requests) events.push_back(request());
  behind_.happened(events);
}

void AsioHttp::offer_changes(HttpPorts& ports) {
  ports.write = [this](WriteRequest request, Done<Outcome> done) {
    enqueue([this, request = std::move(request), done = std::move(done)]() mutable -> Event {
      writes_[++last_request_] = std::move(done);
      return WriteRequested{last_request_,
                            std::move(request.body),
                            std::move(request.id),
                            std::move(request.caller.actor),
                            std::move(request.caller.authorization),
                            request.asked,
                            request.request_bytes};
    });
  };
  ports.read = [this](ReadRequest request, Done<ReadAnswer> done) {
    if (is_exec(request.path) && node_asked(request.path) == behind_.config.node.name) {
      return asio::post(behind_.io, [this, request = std::move(request), done = std::move(done)] {
        behind_.exec.serve(request.path, request.query,
                           [done](ApiResponse answer) { done(ReadAnswer(std::move(answer))); });
      });
    }
    enqueue([this, request = std::move(request), done = std::move(done)]() mutable -> Event {
      reads_[++last_request_] = std::move(done);
      return ReadRequested{last_request_, std::move(request.path), std::move(request.query),
                           std::move(request.caller.authorization)};
    });
  };
  ports.is_transferring = [this] {
    return control_now() - behind_.network.progress_at() < kTransferPauseMax;
  };
  ports.update_ttl = [this](health::TtlUpdated update) {
    enqueue([update = std::move(update)]() -> Event { return update; });
  };
  ports.keep_ping = [this](WriteRequest request, WallTime arrived) {
    return kept_pings_.keep(std::move(request), arrived);
  };
  ports.together = [this](const std::function<void()>& ask) { enqueue_batch(ask); };
  ports.live_here = [this](std::string query, Done<ApiResponse> done) {
    asio::post(behind_.io, [this, query = std::move(query), done = std::move(done)] {
      live_.answer(query, behind_.views.read(), done);
    });
  };
  ports.operate = [this](TaskRequest request, Done<ApiResponse> done) {
    asio::post(behind_.io, [this, request = std::move(request), done = std::move(done)]() mutable {
      start_task(std::move(request), std::move(done));
    });
  };
}

void AsioHttp::start_task(TaskRequest request, Done<ApiResponse> done) {
  if (const auto* change = get_if<ChangeMasters>(&request.task)) {
    writes_[++last_request_] = [done = std::move(done)](Result<Outcome> outcome) {
      if (!outcome) return done(tl::unexpected<Error>(outcome.error()));
      done(changed_response(*outcome));
    };
    happened(MastersChangeRequested{last_request_, change->change, change->name,
                                    std::move(request.caller.authorization)});
    return;
  }
  const auto* join = std::get_if<JoinNode>(&request.task);
  auto* certify = get_if<rpc::CertifyUser>(&request.task);
  if (join != nullptr || certify != nullptr) {
    writes_[++last_request_] = [done = std::move(done)](Result<Outcome> outcome) {
      if (!outcome) return done(tl::unexpected<Error>(outcome.error()));
      ApiResponse answer;
      answer.body = std::move(outcome->text);
      done(std::move(answer).with("Cache-Control", "no-store"));
    };
    if (join != nullptr) {
      happened(JoinRequested{last_request_, join->body, request.caller.actor.address});
      return;
    }
    certify->by = std::move(request.caller.actor);
    certify->authorization = std::move(request.caller.authorization);
    happened(CertifyRequested{last_request_, std::move(*certify)});
    return;
  }
  const bool gossip = std::holds_alternative<RotateGossipKeys>(request.task);
  writes_[++last_request_] = [done = std::move(done)](Result<Outcome> outcome) {
    if (!outcome) return done(tl::unexpected<Error>(outcome.error()));
    done(changed_response(*outcome));
  };
  happened(RotationRequested{last_request_,
                             gossip ? rpc::Rotation::GossipKey : rpc::Rotation::Authority,
                             std::move(request.caller.authorization)});
}

HttpPorts AsioHttp::http_ports() {
  HttpPorts ports;
  ports.view = [this] { return behind_.views.read(); };
  ports.metrics = [this](const collector::ScrapeRequest& request) {
    return behind_.metrics.answer(request);
  };
  ports.since_leader = [this]() -> std::optional<Duration> {
    const Instant heard = leader_contact_;
    if (heard == Instant::min()) return std::nullopt;
    return std::max(Duration::zero(), control_now() - heard);
  };
  logs_->start();
  ports.log_read = [logs = logs_](InstanceId instance, const LogQuery& query) {
    return logs->read(instance, query);
  };
  ports.logs_kept = [logs = logs_] { return logs->kept(); };
  AsioHistory* history = &behind_.metrics.history();
  ports.history = [history](const HistoryQuery& query) { return history->read(query); };
  ports.history_series = [history] { return history->series(); };
  ports.settings = [this] { return *behind_.settings.read(); };
  ports.usage = [history] { return history->usage(); };
  ports.measured = [history] { return history->latest(); };
  ports.diagnose = [this, started = wall_now()] {
    return diagnose(behind_.config, *behind_.settings.read(), *behind_.views.read(), started);
  };
  ports.page = behind_.config.page;
  offer_changes(ports);
  ports.audit = [this](const AuditRecord& record) { audit(record); };
  ports.count = [this](const std::string& metric, double by) {
    behind_.instruments.count(metric, {}, by);
  };
  ports.refused_alerts = [this](const std::string& from, const std::string& why) {
    dropped("a post", "wrong_alerts", why, {from, 0});
  };
  if (behind_.config.trusts_by_user()) {
    ports.local_caller = [users = std::make_shared<PosixLocalUsers>()](auto user) {
      return users->caller_of(user);
    };
  }
  if (!behind_.config.secured()) return ports;
  ports.authenticate = [this](const Credentials& shown) { return authenticate(shown); };
  ports.knows_join_token = [this](const std::string& body) {
    const auto view = behind_.views.read();
    if (!view->master) return false;
    const auto join = identity::parse_join_request(body);
    return join && joins(*view->master->state, identity::sha256, join->token, wall_now());
  };
  ports.new_secret = [this](const TokenRecord& token) -> Result<NewSecret> {
    return new_secret(identity::bundle_of(*auth_state()), token);
  };
  return ports;
}

Status AsioHttp::open_server() {
  const std::shared_ptr<identity::OpensslTls>& tls = behind_.identity.tls();
  auto audit = PosixAudit::open(behind_.config.data_dir + "/audit.log");
  if (!audit) return tl::unexpected<Error>(audit.error());
  audit_ = std::move(*audit);
  const Address listen{behind_.config.listen.address, behind_.config.listen.http_port};
  CivetwebServer::Options options;
  options.front = identity::sha256(identity::random_bytes(32));
  ports_ = http_ports();
  auto server = CivetwebServer::open(ports_, options);
  if (!server) return tl::unexpected<Error>(server.error());
  server_ = std::move(*server);
  FrontOptions front;
  front.listen = listen;
  front.names_users = behind_.config.trusts_by_user();
  if (tls && leaves_loopback_out(listen)) front.also = Address{"127.0.0.1", listen.port};
  front.server = server_->for_proxy();
  auto opened = AsioTlsFront::open(front, tls, [this](const AsioRpc::Dropped& what) {
    behind_.instruments.count("muster_http_dropped_total", {{"reason", what.reason}});
  });
  if (!opened) return tl::unexpected<Error>(opened.error());
  front_ = std::move(*opened);
  if (front.also && front_->also() == Address{}) {
    say(Level::Warning,
        "commands on this node need --address " + listen.text() + ": " + front_->why_not_also());
  }
  return {};
}

Status AsioHttp::open_door() {
  if (behind_.config.metrics.listen.host.empty()) return {};
  DoorOptions options;
  options.listen = behind_.config.metrics.listen;
  options.web_config = behind_.config.metrics.web_config;
  options.must_prove = behind_.config.door_must_prove();
  DoorPorts ports;
  ports.scrape = [this](const ScrapeAsked& asked) {
    return scrape_answer(
        [this](const collector::ScrapeRequest& request) { return behind_.metrics.answer(request); },
        asked);
  };
  ports.dropped = [this](const std::string& reason, const std::string& meaning,
                         const Address& from) { dropped("metrics", reason, meaning, from); };
  ports.not_proved = [this](const Address& from) {
    behind_.instruments.count("muster_http_auth_failures_total", {});
    asio::post(behind_.io, [this, from] {
      behind_.network.say_dropped("metrics", "not_proved", "no such user, or another password",
                                  from);
    });
  };
  ports.reloaded = [](bool good, const std::string& text) {
    say(good ? Level::Info : Level::Error, text);
  };
  auto opened = AsioMetricsDoor::open(std::move(options), std::move(ports));
  if (!opened) return tl::unexpected<Error>(opened.error());
  door_ = std::move(*opened);
  say(Level::Info, "metrics at " + door_->text());
  if (door_->shows_passwords() && behind_.config.door_must_prove()) {
    say(Level::Warning,
        "passwords for metrics cross the network in the clear: set tls_server_config in " +
            behind_.config.metrics.web_config);
  }
  return {};
}

}  // namespace muster::agent
