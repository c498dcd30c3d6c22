// muster-property tests that no sequence of commands aborts a master, and that every state can be
// loaded unchanged from its snapshot.
//
//   muster-property FIRST_SEED COMMANDS [--verbose] [--views PERCENT]
//
// It plays one sequence of commands for each seed from FIRST_SEED on, until it has applied COMMANDS
// commands. After each command it runs the planner and every other reader of the state, and writes
// and reads a snapshot. The planner's decisions are applied too, often with an operator's command
// in between. The exit status is 1 if a property is violated. An abort also prints its seed.
//
// The API views take four fifths of the time. --views runs them after only that share of the
// commands.
#include <array>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include <unistd.h>

#include "base/wire/protobuf_codec.h"
#include "failover/consensus/found_anew.h"
#include "failover/consensus/state_validation.h"
#include "failover/state/commands.h"
#include "tests/property/dry_run_check.h"
#include "tests/property/random_commands.h"
#include "tests/property/state_readers.h"

namespace muster::property {
namespace {

constexpr std::uint64_t kCommandsPerSeed = 100;
// In a run of at least this many commands, every kind of command must be accepted at least once.
constexpr std::uint64_t kCommandsForAllKinds = 100'000;

struct Options {
  std::uint64_t first_seed = 0;
  std::uint64_t commands = 0;
  bool verbose = false;
  std::uint32_t views_percent = 100;
};

struct Totals {
  std::uint64_t commands = 0;
  std::array<std::uint64_t, kCommandTable.size()> accepted{};
};

class Sequence {
 public:
  Sequence(std::uint64_t seed, const Options& options)
      : rng_(~seed), views_rng_(seed * 31), commands_(seed), options_(options) {
    if (rng_.chance(10)) version_ = kStateVersion - 1;  // the masters are upgraded during the run
    elect();
  }

  Status step(Totals& totals) {
    now_ += std::chrono::milliseconds(rng_.chance(90) ? rng_.below(4000) : rng_.below(400'000));
    if (rng_.below(500) == 0) now_ -= std::chrono::hours(4);
    if (rng_.below(100) == 0) fail_over();
    const Command command = next_command();
    if (Status ok = check_dry_run(state_, command); !ok) return ok;
    const Result<Outcome> outcome = failover::apply(state_, state_.index + 1, command);
    ++totals.commands;
    if (outcome) ++totals.accepted[command.body.index()];
    if (options_.verbose) {
      std::printf("%s: %.200s\n", std::string(kind_of(command.body).name).c_str(),
                  outcome ? outcome->text.c_str() : ("refused: " + outcome.error().text).c_str());
      std::fflush(stdout);
    }
    std::vector<CommandBody> plan = readers_->plan(state_, now_, rng_);
    if (batch_.empty()) batch_.assign(plan.begin(), plan.end());
    if (Status ok = readers_->read(state_, now_); !ok) return ok;
    Rng names(views_rng_.next());  // a separate generator, so --views does not affect the names
    if (names.below(100) < options_.views_percent) {
      if (Status ok = readers_->check_views(state_, now_, names); !ok) return ok;
    }
    return check_snapshot();
  }

 private:
  void elect() {
    batch_.clear();
    readers_ = std::make_unique<StateReaders>(version_);
  }

  // Another master continues from its snapshot, perhaps after an upgrade or a restore.
  void fail_over() {
    state_ = codec_.decode_state(codec_.encode_state(state_)).value();
    if (rng_.chance(70)) version_ = kStateVersion;
    if (rng_.chance(30))
      state_ = failover::found_anew(state_, {"n0", 1, {"10.0.0.10", 7947}, now_, "a snapshot"});
    elect();
  }

  // Like the coordinator, this proposes only commands that can be decoded again.
  Command next_command() {
    for (;;) {
      Command command{.body = {}, .at = now_, .version = version_};
      if (!batch_.empty() && rng_.chance(85)) {
        command.body = std::move(batch_.front());
        batch_.pop_front();
      } else {
        command.body = commands_.next(state_, now_);
        if (kind_of(command.body).role) command.by = {"ann", "admin", "10.0.0.9"};
        if (rng_.chance(10)) command.request = "r" + std::to_string(rng_.below(1000));
      }
      Result<Command> logged = codec_.decode_command(codec_.encode_command(command));
      if (logged) return std::move(*logged);
    }
  }

  Status check_snapshot() {
    const Result<ClusterState> loaded = failover::load_state(codec_, codec_.encode_state(state_));
    if (!loaded) return tl::unexpected(loaded.error());
    if (*loaded != state_ || loaded->decision_bytes.total != state_.decision_bytes.total)
      return fail(Code::DataLoss, "the state differs after its snapshot");
    return {};
  }

  const Codec codec_ = protobuf_codec();
  Rng rng_;
  Rng views_rng_;
  RandomCommands commands_;
  Options options_;
  std::uint32_t version_ = kStateVersion;
  WallTime now_{std::chrono::hours(500'000)};
  ClusterState state_;
  std::unique_ptr<StateReaders> readers_;
  std::deque<CommandBody> batch_;  // planned commands that are not applied yet
};

std::array<char, 128> how_to_repeat{};
std::size_t how_to_repeat_bytes = 0;

void print_how_to_repeat() {
  if (::write(STDERR_FILENO, how_to_repeat.data(), how_to_repeat_bytes) < 0) std::_Exit(1);
}

std::optional<Options> parse_options(const std::vector<std::string>& args) {
  if (args.size() < 2) return std::nullopt;
  const auto number = [&](std::size_t i) { return std::strtoull(args[i].c_str(), nullptr, 10); };
  Options options{number(0), number(1)};
  for (std::size_t i = 2; i < args.size(); ++i) {
    if (args[i] == "--verbose") {
      options.verbose = true;
    } else if (args[i] == "--views" && i + 1 < args.size()) {
      options.views_percent = static_cast<std::uint32_t>(number(++i));
    } else {
      return std::nullopt;
    }
  }
  return options.commands == 0 ? std::nullopt : std::optional(options);
}

int run(const Options& options) {
  const std::uint64_t commands = options.commands;
  // abort() still ends the process after the handler returns.
  std::signal(SIGABRT, [](int /*signal*/) { print_how_to_repeat(); });
  Totals totals;
  for (std::uint64_t seed = options.first_seed; totals.commands < commands; ++seed) {
    how_to_repeat_bytes = static_cast<std::size_t>(
        std::snprintf(how_to_repeat.data(), how_to_repeat.size(),
                      "FAILED; to repeat it: muster-property %llu 1 --verbose\n",
                      static_cast<unsigned long long>(seed)));
    Sequence sequence(seed, options);
    for (std::uint64_t i = 0; i < kCommandsPerSeed; ++i) {
      const Status held = sequence.step(totals);
      if (held) continue;
      std::fprintf(stderr, "%s\n", held.error().text.c_str());
      print_how_to_repeat();
      return 1;
    }
  }
  std::size_t kinds = 0;
  std::uint64_t accepted = 0;
  for (std::size_t kind = 0; kind < kCommandTable.size(); ++kind) {
    accepted += totals.accepted[kind];
    kinds += totals.accepted[kind] != 0 ? 1U : 0U;
    if (totals.accepted[kind] == 0 && commands >= kCommandsForAllKinds)
      std::fprintf(stderr, "never accepted: %s\n", std::string(kCommandTable[kind].name).c_str());
  }
  std::printf("%llu commands, %llu accepted, of %zu of %zu kinds: no abort, every snapshot loads\n",
              static_cast<unsigned long long>(totals.commands),
              static_cast<unsigned long long>(accepted), kinds, kCommandTable.size());
  return commands >= kCommandsForAllKinds && kinds != kCommandTable.size() ? 1 : 0;
}

}  // namespace
}  // namespace muster::property

int main(int argc, char** argv) {
  const auto options = muster::property::parse_options({argv + 1, argv + argc});
  if (options) return muster::property::run(*options);
  std::fputs("usage: muster-property FIRST_SEED COMMANDS [--verbose] [--views PERCENT]\n", stderr);
  return 2;
}
