// The routes of `muster exec`, and the parsers for their bodies.
//
// Pure. A session lives on the instance's node. Each request reaches that node as a relayed read
// whose query is the body. Requests may be repeated, because input has an offset and output has a
// sequence number.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/request.h"

namespace muster::agent {

inline constexpr std::string_view kExecPath = "/v1/nodes/{name}/exec";
inline constexpr std::string_view kExecIoPath = "/v1/nodes/{name}/exec/io";
inline constexpr std::size_t kExecInputBytesMax = std::size_t{32} << 10;  // per request

struct WindowSize {
  std::uint16_t rows = 0;  // 0 means unchanged
  std::uint16_t columns = 0;
};

struct ExecStart {
  InstanceId instance = 0;
  std::vector<std::string> command;
  std::string term;  // the value of TERM; if empty, the program gets pipes instead of a terminal
  WindowSize size;
  // Set by the agent that received the request. A repeated ID does not start a second program.
  std::string request_id{};
};
[[nodiscard]] Result<ExecStart> parse_exec_start(std::string_view body);

struct ExecIo {
  std::string session;
  std::optional<std::uint64_t> after;  // wait for the output after this sequence number
  std::uint64_t input_offset = 0;
  std::string input;
  bool input_ends = false;  // end of file after `input`
  WindowSize size;
  bool close = false;  // kill the program
};
[[nodiscard]] Result<ExecIo> parse_exec_io(std::string_view body);

struct ExecOutput {
  std::uint64_t sequence = 0;
  std::string out;
  std::string errors;
  std::optional<int> exit_status;  // as a shell reports it; nullopt if more output may follow
  std::string failure;             // why the program could not be started
};
[[nodiscard]] ApiResponse exec_started(const std::string& session);
[[nodiscard]] ApiResponse exec_input_taken(std::uint64_t input_offset);
[[nodiscard]] ApiResponse exec_output(const ExecOutput& output);

[[nodiscard]] ApiResponse start_exec(Request& request);
[[nodiscard]] ApiResponse exchange_exec(Request& request);

}  // namespace muster::agent
