// `muster exec`: runs a command or a shell in an instance.
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <thread>
#include <tuple>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "api/exec.h"
#include "base/base64.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"
#include "cli/posix_raw_terminal.h"
#include "cli/posix_terminal.h"

namespace muster::agent {
namespace {

using nlohmann::json;

constexpr auto kOutageMax = std::chrono::seconds(25);  // shorter than the node's session timeout
constexpr int kInputRetryMs = 10;
// Input is sent at least this often, even if it is empty. This keeps the session open while a pager
// blocks stdout and no output is requested.
constexpr int kKeepAliveMs = 5000;
constexpr char kEndOfInput = 4;  // Ctrl-D
constexpr int kAfterSignal = 128;

struct ExecArguments {
  std::string selector;
  std::vector<std::string> command;
  bool tty = false;
  bool no_tty = false;
};

// Finds the instance with this ID, or the best instance of the workload with this name. An active
// instance is preferred, then a ready one, then a running one.
Result<json> find_instance(const AgentClient& client, const std::string& selector) {
  const auto answer = client.get("/v1/workloads");
  if (!answer) return tl::unexpected<Error>(answer.error());
  const auto rank = [](const json& one) {
    return std::tuple(text(one, "standing") == "active", text(one, "phase") == "ready",
                      number(one, "pid") != 0);
  };
  json best;
  for (const json& workload : objects(read_json(*answer), "workloads")) {
    for (const json& one : objects(workload, "instances")) {
      if (digits(one, "instance") == selector) return one;
      const bool matches = text(workload, "name") == selector && !yes(one, "lost");
      if (matches && (best.is_null() || rank(one) > rank(best))) best = one;
    }
  }
  if (!best.is_null()) return best;
  return fail(Code::NotFound, "no instance has the number or the workload " + in_quotes(selector) +
                                  ": see \"muster workloads\"");
}

json window_json() {
  const TerminalSize size = terminal_size();
  return {{"rows", size.rows}, {"columns", size.columns}};
}

class ExecSession {
 public:
  ExecSession(const Target& target, std::string path, std::string id, bool terminal)
      : client_(target),
        path_(std::move(path)),
        id_(std::move(id)),
        has_terminal_(terminal),
        input_(terminal) {}

  // Exits the process instead of returning, because the thread that reads standard input cannot be
  // interrupted.
  [[noreturn]] void run() {
    std::thread([this] { send_input(); }).detach();
    for (std::int64_t after = 0;;) {
      const json output = exchange({{"after", after}});
      after = number(output, "sequence");
      if (!print(STDOUT_FILENO, field(output, "stdout_base64")) ||
          !print(STDERR_FILENO, field(output, "stderr_base64")))
        finish(kAfterSignal + SIGPIPE);
      if (field(output, "exit_status").is_number())
        finish(static_cast<int>(number(output, "exit_status")), text(output, "failure"));
    }
  }

 private:
  static bool print(int stream, const json& encoded) {
    return !encoded.is_string() ||
           write_all(stream, from_base64(encoded.get<std::string>()).value_or(""));
  }

  // Retries while the cluster is unavailable, so that the session survives an election.
  json exchange(json body) {
    body["session"] = id_;
    const auto give_up_at = std::chrono::steady_clock::now() + kOutageMax;
    while (true) {
      const auto answer = client_.post(path_, write_json(body));
      if (answer) return read_json(*answer);
      const Exit exit = exit_of(answer.error().code);
      if (exit != Exit::Unavailable || std::chrono::steady_clock::now() > give_up_at)
        finish(static_cast<int>(exit), answer.error().text);
      std::this_thread::sleep_for(std::chrono::milliseconds(200));
    }
  }

  void send_input() {
    std::string pending;
    std::int64_t offset = 0;
    bool is_open = true;
    bool was_full = false;
    bool is_in_line = false;
    while (true) {
      const bool reads = is_open && pending.empty();
      const int wait_ms = pending.empty() ? kKeepAliveMs : was_full ? kInputRetryMs : 0;
      const PosixInput::WaitResult received = input_.wait(reads ? kExecInputBytesMax : 0, wait_ms);
      if (received.signal != 0) finish(kAfterSignal + received.signal);
      pending += received.bytes;
      if (!received.bytes.empty()) is_in_line = received.bytes.back() != '\n';
      if (is_open && received.ended && has_terminal_)
        pending.append(is_in_line ? 2 : 1, kEndOfInput);
      is_open = is_open && !received.ended;
      json body = received.resized ? window_json() : json::object();
      body.update(
          {{"input_offset", offset}, {"input_base64", base64(pending)}, {"input_ends", !is_open}});
      const std::int64_t taken = number(exchange(std::move(body)), "input_offset") - offset;
      pending.erase(0, static_cast<std::size_t>(taken));
      offset += taken;
      was_full = taken == 0;
    }
  }

  [[noreturn]] void finish(int status, const std::string& failure = "") {
    finishing_.lock();  // the other thread blocks here until the process exits
    input_.restore();
    if (!failure.empty()) complain({Code::Conflict, failure}, Exit::Failed);
    // If this request is lost, the node closes the session automatically.
    if (status != static_cast<int>(Exit::Unavailable) || failure.empty())
      std::ignore = client_.post(path_, write_json({{"session", id_}, {"close", true}}));
    std::_Exit(status);
  }

  const AgentClient client_;
  const std::string path_;
  const std::string id_;
  const bool has_terminal_;
  const PosixInput input_;
  std::mutex finishing_;
};

Exit exec_in_instance(const Target& target, const ExecArguments& typed) {
  const AgentClient client(target);
  const Result<json> instance = find_instance(client, typed.selector);
  if (!instance) return complain(instance.error(), exit_of(instance.error().code));
  const bool terminal = typed.tty || (!typed.no_tty && stdin_is_terminal() && stdout_is_terminal());
  json body = window_json();
  body["instance"] = number(*instance, "instance");
  body["command"] = typed.command.empty() ? std::vector<std::string>{"/bin/sh"} : typed.command;
  const char* const term = ::secure_getenv("TERM");
  if (terminal) body["term"] = term != nullptr && *term != '\0' ? term : "xterm";
  const std::string path = "/v1/nodes/" + text(*instance, "node") + "/exec";
  const auto started = client.post(path, write_json(body));
  if (!started) return complain(started.error(), exit_of(started.error().code));
  if (terminal && digits(*instance, "instance") != typed.selector) {
    complain({Code::Conflict,
              "in instance " + digits(*instance, "instance") + " on " + text(*instance, "node")},
             Exit::Done);
  }
  ExecSession(target, path + "/io", text(read_json(*started), "session"), terminal).run();
}

}  // namespace

void add_exec(CLI::App& app, Chosen& chosen) {
  const auto typed = std::make_shared<ExecArguments>();
  CLI::App* exec = add_command(app, chosen, "exec", "Run a command or a shell in an instance",
                               typed, exec_in_instance);
  exec->add_option("workload-or-instance", typed->selector,
                   "an instance; or a workload, for its active or a ready instance")
      ->type_name(kWorkloadName)
      ->required();
  exec->add_option("command", typed->command,
                   "after --: the program and its arguments; default: /bin/sh")
      ->type_name("COMMAND");
  exec->add_flag("-i,--interactive")->description("pass input on; this is the default");
  CLI::Option* tty = exec->add_flag("-t,--tty", typed->tty,
                                    "give it a terminal; default: if input and output are one");
  exec->add_flag("-T,--no-tty", typed->no_tty, "give it no terminal")->excludes(tty);
}

}  // namespace muster::agent
