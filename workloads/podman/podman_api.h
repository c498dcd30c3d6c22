// What is said to podman's REST interface (libpod, version 4.0 and later), and what does it answer?
//
// Pure: JSON to send, and JSON that came, of which nothing is believed. Who asks is
// agent/runtime/workloads/asio_podman.h.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/ids.h"
#include "base/ip_address.h"
#include "base/model/workload.h"

namespace muster::workloads {

// By its labels an agent knows a container for its own, whatever became of the agent since.
struct ContainerMark {
  std::string agent;  // who made it: Surroundings::agent_id
  std::string cluster;
  std::string workload;
  InstanceId instance = 0;
  std::string token;  // fencing token: the same instance of another cluster has another
  bool operator==(const ContainerMark&) const = default;
};
// The one name that the container of an instance has: "muster-web-17-5f2c...".
[[nodiscard]] std::string container_name(const std::string& agent, const std::string& workload,
                                         InstanceId instance);

struct ContainerHost {
  bool has_cgroup_v2 = false;
  std::vector<std::string> name_servers{};  // empty: podman's choice
};

// POST /containers/create. What the container writes goes into `output` as conmon writes it down
// (workloads/logs/conmon_lines.h); empty: nowhere. Pre: container_problems(spec) finds none.
[[nodiscard]] std::string create_container(const WorkloadSpec& spec, const ContainerMark& mark,
                                           const std::map<std::string, std::string>& env,
                                           const std::string& output,
                                           const ContainerHost& host = {});

struct Container {  // GET /containers/NAME/json
  std::string id;
  ContainerMark mark;    // agent is empty: no agent made it
  std::string status;    // "created", "initialized", "running", "exited", ...
  std::int64_t pid = 0;  // of its first process, as the node counts them; 0: none
  int exit_code = 0;     // once it has ended; 128 + N after signal N
  bool oom_killed = false;
  std::string stop_signal;  // of its image: "15" or "SIGTERM"
  [[nodiscard]] bool has_ended() const { return status == "exited" || status == "stopped"; }
};
[[nodiscard]] std::optional<Container> read_container(std::string_view json);

struct ContainerNetwork {  // GET /networks/NAME/json: its part with IPv4
  std::string bridge;
  IpPrefix subnet;
  IpAddress gateway;
};
[[nodiscard]] std::optional<ContainerNetwork> read_network(std::string_view json);

struct ContainerEnd {
  bool failed = true;
  std::string how{};  // "exit 3", "signal 9"; empty: nobody knows
};
// `signal`: that killed it; 0: it ended by itself, with `code`, or only podman knows, whose code
// then is 128 + signal.
[[nodiscard]] ContainerEnd how_it_ended(int code, int signal);

// GET /containers/json: those that this agent made.
struct ListedContainer {
  std::string id;
  InstanceId instance = 0;
};
[[nodiscard]] std::string own_containers_query(const std::string& agent);  // ?all=true&filters=...
[[nodiscard]] std::optional<std::vector<ListedContainer>> read_containers(std::string_view json);

// GET /images/NAME/json: for which CPU it was made, as Go calls it; empty: not said.
[[nodiscard]] std::string image_architecture(std::string_view json);
// Whether a node whose kernel calls its CPU so (uname -m) runs it by itself.
[[nodiscard]] bool runs_on(std::string_view architecture, std::string_view machine);

// Of podman's words on a pull. Exhausted: it may pass by itself, as when the registry is away.
// NotFound: all else.
[[nodiscard]] Error pull_error(std::string said);
// POST /images/pull answers with a line of JSON for each step; an error is one of them.
[[nodiscard]] Status read_pull(std::string_view lines);

// POST /containers/NAME/exec, and the id in its answer.
[[nodiscard]] std::string create_exec(const std::vector<std::string>& command,
                                      const std::map<std::string, std::string>& env);
[[nodiscard]] std::string read_id(std::string_view json);
struct Exec {  // GET /exec/ID/json
  bool running = false;
  std::int64_t pid = 0;
  int exit_code = 0;   // 0 also before its end
  bool ended = false;  // neither this nor running: it has not begun
};
[[nodiscard]] std::optional<Exec> read_exec(std::string_view json);

// What went wrong, in podman's words, fit for one line and the same for the same cause.
[[nodiscard]] std::string podman_error(int status, std::string_view body);

// The same of a container that did not start. Exhausted: it may do so soon, as nothing is wrong
// with the workload. InvalidArgument: somebody has to fix something.
[[nodiscard]] Error start_error(const std::string& said);

// As part of a URL's path or query.
[[nodiscard]] std::string url_part(std::string_view text);

// What a program in a container writes comes in pieces, each behind 8 bytes that say of which
// stream it is and how long. Only the last line counts.
class ExecOutput {
 public:
  void append(std::string_view bytes);
  [[nodiscard]] std::string last_line() const;
  // What is said in place of a program that cannot be started; empty: it was.
  [[nodiscard]] std::string refusal() const;

 private:
  std::string head_;        // of the piece in hand, until it is whole
  std::uint32_t left_ = 0;  // of that piece
  std::string tail_;
};

}  // namespace muster::workloads
