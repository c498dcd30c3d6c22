// Builds the requests and parses the responses of podman's REST API (libpod 4.0 and later).
//
// Pure. All received JSON is untrusted. agent/runtime/workloads/asio_podman.h sends the requests.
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

// The labels by which an agent recognizes its own containers, even after a restart.
struct ContainerMark {
  std::string agent;  // the creator's WorkloadContext::agent_id
  std::string cluster;
  std::string workload;
  InstanceId instance = 0;
  std::string token;  // fencing token; differs for the same instance id in another cluster
  bool operator==(const ContainerMark&) const = default;
};
// The fixed name of an instance's container: "muster-web-17-5f2c...".
[[nodiscard]] std::string container_name(const std::string& agent, const std::string& workload,
                                         InstanceId instance);

struct ContainerHost {
  bool has_cgroup_v2 = false;
  std::vector<std::string> name_servers{};  // empty: podman's default
  std::vector<std::string> own_volumes{};   // from volumes_to_keep()
  InstanceId volume_owner = 0;              // names those: see posix_volume_claims.h
  std::string image_id{};                   // empty: the image with the workload's name
};

// The body for POST /containers/create. The container's output goes to the path `output` in
// conmon's format (workloads/logs/conmon_lines.h), or is discarded if `output` is empty. Pre:
// container_problems(spec) finds none.
[[nodiscard]] std::string create_container(const WorkloadSpec& spec, const ContainerMark& mark,
                                           const std::map<std::string, std::string>& env,
                                           const std::string& output,
                                           const ContainerHost& host = {});

struct Container {  // GET /containers/NAME/json
  std::string id;
  ContainerMark mark;    // mark.agent is empty if no agent created the container
  std::string status;    // "created", "initialized", "running", "exited", ...
  std::int64_t pid = 0;  // host pid of the first process; 0 if none
  int exit_code = 0;     // valid after the exit; 128 + N after signal N
  bool oom_killed = false;
  std::string stop_signal;  // from the image: "15" or "SIGTERM"
  Duration stop_timeout{};  // what `podman stop` grants
  std::string image_id;
  [[nodiscard]] bool has_ended() const { return status == "exited" || status == "stopped"; }
};
[[nodiscard]] std::optional<Container> read_container(std::string_view json);

struct ContainerNetwork {  // the IPv4 part of GET /networks/NAME/json
  std::string bridge;
  IpPrefix subnet;
  IpAddress gateway;
};
[[nodiscard]] std::optional<ContainerNetwork> read_network(std::string_view json);

struct ContainerEnd {
  bool failed = true;
  std::string how{};  // "exit 3", "signal 9"; empty if unknown
};
// `signal` is the signal that killed the container. It is 0 if the container exited with `code`, or
// if only podman knows the signal and reports it as the code 128 + signal.
[[nodiscard]] ContainerEnd how_it_ended(int code, int signal);

// GET /containers/json, filtered to the containers that this agent created.
struct ListedContainer {
  std::string id;
  InstanceId instance = 0;
};
[[nodiscard]] std::string own_containers_query(const std::string& agent);  // ?all=true&filters=...
[[nodiscard]] std::optional<std::vector<ListedContainer>> read_containers(std::string_view json);

struct Image {  // GET /images/NAME/json
  std::string id;
  std::string digest;        // by which a registry finds it; empty if it was built on a node
  std::string architecture;  // by its Go name; empty if not stated
  std::vector<std::string> volumes;  // the directories that it declares with VOLUME
};
[[nodiscard]] Image read_image(std::string_view json);
// Returns those of an image's volumes that the workload does not mount itself. Each gets a podman
// volume that outlives the container. A job keeps none.
[[nodiscard]] std::vector<std::string> volumes_to_keep(const WorkloadSpec& spec,
                                                       std::vector<std::string> of_image);
// The name of an image without its tag and digest.
[[nodiscard]] std::string_view repository_of(std::string_view image);
// True if the name stands for whatever was pushed last: it has the tag `latest`, or none.
[[nodiscard]] bool names_latest(std::string_view image);
// True if a node whose `uname -m` is `machine` runs `architecture` natively.
[[nodiscard]] bool runs_on(std::string_view architecture, std::string_view machine);

// Classifies podman's message about a failed pull. Exhausted: the error may be transient, as when
// the registry is unreachable. NotFound: any other error.
[[nodiscard]] Error pull_error(std::string message);
// Parses the response of POST /images/pull: one line of JSON per step, which may hold an error.
[[nodiscard]] Status read_pull(std::string_view lines);

// The body for POST /containers/NAME/exec, and the parser for the id in its response.
[[nodiscard]] std::string create_exec(const std::vector<std::string>& command,
                                      const std::map<std::string, std::string>& env);
[[nodiscard]] std::string read_id(std::string_view json);
struct Exec {  // GET /exec/ID/json
  bool running = false;
  std::int64_t pid = 0;
  int exit_code = 0;   // also 0 until the program has exited
  bool ended = false;  // neither ended nor running: not started yet
};
[[nodiscard]] std::optional<Exec> read_exec(std::string_view json);

// Returns podman's error message as one line. The same cause always gives the same text.
[[nodiscard]] std::string podman_error(int status, std::string_view body);

// Classifies podman's message about a container that did not start. Exhausted: the workload is
// fine, and a retry may soon work. InvalidArgument: an operator must fix something.
[[nodiscard]] Error start_error(const std::string& message);

// Decodes the output of a program run in a container. It arrives in frames, each with an 8-byte
// header that gives the stream and the length. Only the last line is of interest.
class ExecOutput {
 public:
  void append(std::string_view bytes);
  [[nodiscard]] std::string last_line() const;
  // The runtime's error message if the program could not be started, otherwise empty.
  [[nodiscard]] std::string refusal() const;

 private:
  std::string head_;        // header of the current frame, until it is complete
  std::uint32_t left_ = 0;  // bytes left in the current frame
  std::string tail_;
};

}  // namespace muster::workloads
