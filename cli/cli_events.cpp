// muster events: what has happened, and what happens.
#include <charconv>
#include <chrono>
#include <cstdio>
#include <memory>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "agent/net/posix_clock.h"
#include "base/json_text.h"
#include "base/model/alert_record.h"
#include "base/quantity.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/cli_output.h"

namespace muster::agent {
namespace {

using nlohmann::json;
using Clock = std::chrono::steady_clock;

constexpr auto kFollowEvery = std::chrono::milliseconds(500);
constexpr auto kFollowPatience = std::chrono::seconds(30);  // as long as nobody answers
constexpr std::size_t kFewLast = 10;

struct EventArguments {
  std::string name;  // of a node, a workload, an instance; empty: of all
  std::string since;
  bool follow = false;
};

struct Since {
  std::uint64_t sequence = 0;
  std::int64_t at_ms = 0;
  bool all = true;  // it was not said
};

// A bare number is a sequence number, with a unit it is a time.
Result<Since> since_of(const std::string& text) {
  Since since;
  if (text.empty()) return since;
  since.all = false;
  const char* end = text.data() + text.size();
  const auto [stopped, error] = std::from_chars(text.data(), end, since.sequence);
  if (error == std::errc() && stopped == end) return since;
  const auto ago = parse_duration(text);
  if (!ago) {
    return fail(Code::InvalidArgument,
                "--since: neither a sequence number nor a time: " + ago.error().text);
  }
  since.sequence = 0;
  const auto from = wall_now() - std::chrono::duration_cast<std::chrono::milliseconds>(*ago);
  since.at_ms = from.time_since_epoch().count();
  return since;
}

// Of the node, the workload or the instance, or of an instance that is the workload's or runs
// there.
bool about(const json& event, const std::string& name) {
  if (name.empty()) return true;
  const auto raw = [&](const char* key) {
    const json& value = field(event, key);
    return value.is_string() ? value.get<std::string>() : std::string();
  };
  const std::string subject = raw("subject");
  if (subject == name || subject.substr(subject.find('/') + 1) == name) return true;
  return subject.starts_with("instance/") && (raw("workload") == name || raw("node") == name);
}

void print_event(const Target& target, const json& event) {
  if (target.json()) {
    say_json(write_json(event) + "\n");
  } else {
    std::printf("%s  %-19s %-16s %s\n", shown_time(text(event, "at")).c_str(),
                text(event, "kind").c_str(), text(event, "subject").c_str(),
                text(event, "text").c_str());
  }
}

class Events {
 public:
  Events(const Target& target, EventArguments from, Since since)
      : target_(target), client_(target), from_(std::move(from)), since_(since) {}

  // Prints what is new. The first time, when it goes on from there, only the last few.
  Status look() {
    const auto answer = client_.get("/v1/events?since=" + std::to_string(since_.sequence));
    if (!answer) return tl::unexpected<Error>(answer.error());
    json body = read_json(*answer);
    if (!field(body, "events").is_array() || !field(body, "next").is_number_unsigned()) {
      return fail(Code::Internal, "the answer of " + target_.address + " holds no events");
    }
    std::vector<json> wanted;
    for (json& event : objects(body, "events")) {
      const bool late = number(event, "at_ms") >= since_.at_ms;
      if (late && about(event, from_.name)) wanted.push_back(std::move(event));
    }
    if (target_.json() && !from_.follow) {
      const bool whole = from_.name.empty() && since_.at_ms == 0;
      body["events"] = std::move(wanted);
      say_json(whole ? *answer : write_json(body) + "\n");
      return {};
    }
    const bool few = from_.follow && since_.all && wanted.size() > kFewLast;
    for (auto event = few ? wanted.end() - kFewLast : wanted.begin(); event != wanted.end();
         ++event) {
      print_event(target_, *event);
    }
    since_ = {body["next"].get<std::uint64_t>(), 0, false};
    return {};
  }

 private:
  const Target& target_;
  AgentClient client_;
  EventArguments from_;
  Since since_;
};

// Following ends only with an error: when nobody has answered for half a minute.
Exit show_events(const Target& target, const EventArguments& from) {
  const auto since = since_of(from.since);
  if (!since) return complain(since.error(), Exit::Usage);
  Events events(target, from, *since);
  bool answered = false;
  Clock::time_point last = Clock::now();
  while (true) {
    const Status looked = events.look();
    if (looked) {
      answered = true;
      last = Clock::now();
    } else {
      // An election ends, an agent comes back: who follows wants to see what was then.
      const Exit exit = exit_of(looked.error().code);
      const bool may_pass = answered && exit == Exit::Unavailable;
      if (!from.follow || !may_pass || Clock::now() - last > kFollowPatience) {
        return complain(looked.error(), exit);
      }
    }
    if (!from.follow) return Exit::Done;
    if (std::fflush(stdout) != 0) return Exit::Failed;  // nobody reads any more
    std::this_thread::sleep_for(kFollowEvery);
  }
}

}  // namespace

void add_events(CLI::App& app, Chosen& chosen) {
  const auto from = std::make_shared<EventArguments>();
  CLI::App* events =
      add_command(app, chosen, "events", "List recent cluster events",
                  [from](const Target& target) { return show_events(target, *from); });
  events->add_option("name", from->name, "show only the events of this workload, node or instance")
      ->type_name(kWorkloadName);
  events->add_flag("-f,--follow", from->follow, "keep printing new events until interrupted");
  events
      ->add_option("--since", from->since,
                   "only events after this sequence number, or newer than a duration such as 5m")
      ->type_name("SEQ|DURATION");
}

}  // namespace muster::agent
