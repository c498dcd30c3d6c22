// The part of Instance that has the files of a copy written, and its process take them.
//
// What the process has seen is a digest, which is stored: whenever that is another one than the
// files', it is told. No change is missed because it came at a bad moment, and none is told twice.
#include <algorithm>
#include <utility>

#include "agent/core/instance.h"
#include "base/problem.h"
#include "failover/state/pins.h"

namespace muster::agent {
namespace {

constexpr Duration kWriteRetry = std::chrono::seconds(2);
// A program needs a moment before it can hear a signal, and to die of what it has read.
constexpr Duration kTakesFiles = std::chrono::seconds(1);
// In one turn, for one that is not ready: what mends it may have come.
constexpr Duration kRestartAgain = std::chrono::seconds(10);
constexpr std::size_t kVariableBytesMax = std::size_t{127} << 10;  // below Linux's MAX_ARG_STRLEN
constexpr std::size_t kNamedMax = 8;

std::string names_text(const std::vector<std::string>& names) {
  std::string text;
  for (std::size_t i = 0; i < std::min(names.size(), kNamedMax); ++i)
    text += (i == 0 ? "" : ", ") + names[i];
  return names.size() > kNamedMax ? text + " and more" : text;
}

// systemd writes a value that is not into its journal, and podman's JSON cannot carry it. The first
// also refuses Unicode's noncharacters: U+FDD0 to U+FDEF, and the last two of each plane.
bool is_text(std::string_view value) {
  for (std::size_t i = 0; i + 2 < value.size(); ++i) {
    const auto at = [&](std::size_t later) { return static_cast<unsigned char>(value[i + later]); };
    if (at(0) == 0xef && at(1) == 0xb7 && at(2) >= 0x90 && at(2) <= 0xaf) return false;
    const bool last_of_plane = at(0) == 0xef || ((at(0) & 0xcf) == 0x8f && i > 0 &&
                                                 static_cast<unsigned char>(value[i - 1]) >= 0xf0);
    if (last_of_plane && at(1) == 0xbf && at(2) >= 0xbe) return false;
  }
  return valid_utf8(value);
}

}  // namespace

std::string Instance::directory() const {
  return context_.files_dir + "/" + std::to_string(assignment_.instance);
}

std::string Instance::why_no_files() const {
  if (!files_) return "";
  for (const auto& [variable, secret] : spec().secret_env) {
    const Supply* supply =
        configuration::supply_of(context_.stock, pins(), FileSource::Secret, secret);
    std::string waits = "waits for secret " + secret;
    const Pin* pin = find_pin(pins(), FileSource::Secret, secret);
    if (supply == nullptr)
      return pin != nullptr && pin->version != 0 ? waits : waits + ": there is none";
    if (supply->bytes->size() > kVariableBytesMax ||
        supply->bytes->find('\0') != std::string::npos) {
      return waits.append(": ").append(variable).append(
          " can have no zero byte, and 127 KiB at most");
    }
    if ((spec().driver == "systemd" || spec().driver == "podman") && !is_text(*supply->bytes))
      return waits.append(": ").append(variable).append(" must be text in UTF-8; a file need not");
  }
  if (files_->complete && !files_->writing && !files_->touched) return "";
  const std::string& kept = status_.files.kept;
  return "waits for its files" + (kept.empty() ? "" : ": " + kept);
}

void Instance::add_files(std::map<std::string, std::string>& env) const {
  for (const auto& [variable, secret] : spec().secret_env) {
    const Supply* supply =
        configuration::supply_of(context_.stock, pins(), FileSource::Secret, secret);
    if (supply != nullptr) env[variable] = *supply->bytes;
  }
  if (spec().files.empty()) return;
  env[configuration::kFilesVariable] = directory();
  env.emplace(configuration::kCredentialsVariable, directory());
}

void Instance::on_stock(WallTime at, Instant now) {
  if (files_) {
    const std::uint64_t stamp = configuration::stamp_of(context_.stock, pins());
    // What an agent has found at its start may be older than the files.
    if (std::exchange(files_->stamp, stamp).value_or(stamp) != stamp) {
      files_->gathering.on_change(now);
      if (files_->caused_at == WallTime{}) files_->caused_at = at;
    }
  }
  if (std::holds_alternative<Awaiting>(stage_) && !spec().uses.empty()) launch(now);
}

void Instance::take_pins(const rpc::Assignment& assignment, Instant now) {
  if (!files_ || over()) return;
  if (std::exchange(assignment_.turn, assignment.turn) != assignment.turn)
    files_->restarted = false;
  if (!files_->written && !files_->writing) files_->gathering.on_change(now);
  if (assignment_.pins == assignment.pins) return;
  assignment_.pins = assignment.pins;
  const auto before = files_->stamp;
  on_stock(context_.wall.wall_at(now), now);
  files_->renewed = files_->renewed || files_->stamp != before;
  if (!std::holds_alternative<Saving>(stage_)) save();
}

void Instance::on(const FilesWritten& event, Instant now) {
  if (!files_ || over()) return;
  const configuration::Written& written = event.written;
  files_->writing = false;
  files_->written = true;
  files_->complete = written.complete;
  files_->digest = written.digest;
  auto shown = files_->shown ? *files_->shown : ShownFiles();
  for (const auto& [name, text] : written.shown) shown[name] = text;
  files_->shown = std::make_shared<const ShownFiles>(std::move(shown));
  status_.files.kept = written.whole ? "" : written.whole.error().text;
  if (!written.whole) files_->failure = written.whole.error().code;
  if (!written.whole && files_->failure == Code::Internal) files_->retry_at = now + kWriteRetry;
  if (!written.changed.empty() && runs()) {
    status_.files.changed = names_text(written.changed);
    status_.files.changed_at = context_.wall.wall_at(now);
  } else {
    files_->caused_at = {};
  }
  if (std::holds_alternative<Awaiting>(stage_)) launch(now);
}

// Else an agent that dies as it starts the process would have the next one restart it again.
bool Instance::begin_with_files(Instant now) {
  if (!files_) return true;
  if (std::exchange(assignment_.files_seen, files_->digest) != files_->digest) {
    files_->storing = true;
    save();
  }
  files_->taken_at = now;
  files_->renewed = false;
  files_->touched = !files_->storing;
  return !files_->storing;
}

bool Instance::has_come(Instant moment, Instant now) {
  if (now < moment) files_->look_at = std::min(files_->look_at, moment);
  return now >= moment;
}

void Instance::react(Instant now) {
  status_.files.stale = false;
  if (!files_->complete || files_->writing || files_->digest == assignment_.files_seen) return;
  const bool in_turn = assignment_.turn != status_.files.turn;
  if (auto* waiting = std::get_if<Waiting>(&stage_)) {
    if (has_come(files_->taken_at + kTakesFiles, now))
      waiting->restart_at = std::min(waiting->restart_at, now);
  }
  if (!std::holds_alternative<Up>(stage_)) return;
  const Reaction reaction = failover::reaction_of(spec());
  if (reaction == Reaction::Restart) {
    status_.files.stale = true;
    if (!in_turn || assignment_.unmanaged) return;
    if (files_->restarted && (starting() || !has_come(started_at_ + kRestartAgain, now))) return;
    files_->restarted = true;
    status_.files.stale = false;
    const std::string why = "restarts for files that have changed";
    enter(Ending{now + spec().stop_grace, why, {}, false, true}, Phase::Running, why, now);
    return terminate(now + spec().stop_grace, now);
  }
  if (reaction == Reaction::Signal) {
    if (progress_ != Progress::Up || starting() || !has_come(started_at_ + kTakesFiles, now))
      return;
    context_.effects.emplace_back(
        NudgeProcess{status_.instance, status_.pid, start_time_, spec().on_file_change.signal});
  }
  assignment_.files_seen = files_->digest;
  // Under steady change a turn would never end.
  if (!in_turn || std::exchange(files_->renewed, false)) files_->taken_at = now;
  save();
}

void Instance::end_turn(Instant now) {
  if (assignment_.turn == status_.files.turn || status_.phase != Phase::Ready || !files_->written)
    return;
  if (failover::reaction_of(spec()) == Reaction::Restart) {
    if (status_.files.stale && !files_->restarted) return;
  } else {
    const bool taken = !files_->writing && files_->gathering.due() == kNever &&
                       files_->digest == assignment_.files_seen;
    if (!status_.files.kept.empty() || (files_->renewed && !taken)) return;
  }
  const Instant proven_at = std::max(files_->taken_at, started_at_) + kTakesFiles;
  if (!has_come(proven_at, now)) return;
  // Its process has stayed, and so has its being ready, until its probe is asked again.
  if (readiness_ && files_->taken_at > started_at_) {
    const bool passed = readiness_->probed && !readiness_->probed->failed;
    if (!passed || readiness_->answered < proven_at) return;
  }
  status_.files.turn = assignment_.turn;
  save();
}

void Instance::heed_files(Instant now) {
  if (!files_) return;
  files_->look_at = kNever;
  if (over() || status_.phase == Phase::Stopping) return;
  const bool puts_right =
      files_->touched && !files_->writing && std::holds_alternative<Awaiting>(stage_);
  if (puts_right) files_->touched = false;
  if (puts_right || (!files_->writing && now >= files_deadline())) {
    files_->writing = true;
    files_->retry_at = kNever;
    if (files_->written) files_->gathering.on_passed(now);
    if (!files_->written) files_->gathering = {};  // the first change is still to come
    context_.effects.emplace_back(WriteFiles{status_.instance, spec(), pins(), context_.stock});
  }
  react(now);
  end_turn(now);
  if (files_->told == status_.files) return;
  FilesTold told{status_, spec().name, std::exchange(files_->told, status_.files), files_->failure};
  if (told.before.changed_at != status_.files.changed_at)
    told.caused_at = std::exchange(files_->caused_at, {});
  context_.effects.emplace_back(std::move(told));
}

Instant Instance::files_deadline() const {
  if (!files_ || over() || status_.phase == Phase::Stopping) return kNever;
  if (files_->writing) return files_->look_at;
  return std::min({files_->look_at, files_->gathering.due(), files_->retry_at});
}

}  // namespace muster::agent
