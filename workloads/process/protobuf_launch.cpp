#include "workloads/process/protobuf_launch.h"

#include "base/io/posix_passing.h"
#include "base/wire/protobuf_engine.h"
#include "base/wire/state_fields.h"

namespace muster::protobuf {

struct LaunchAnswer {
  workloads::Launched launched;
  std::optional<Error> error;
};

constexpr Text kAnyText{kArgumentBytesMax};
constexpr Range kAnyInt{0, std::numeric_limits<int>::max()};

// clang-format off
ENUMERATORS(workloads::CommandKind, Probe, Plugin, Action, Interactive);
ENUMERATORS(OpenFor, Nothing, Stat, Read, Connect);
ENUMERATORS(workloads::MountSharing, AsNodeHas, Inward, Both);

MESSAGE(workloads::Shortcomings, "shortcomings",
        pairs(1, "unkept", &T::unenforced),
        field(2, "unsecluded", &T::isolation_error));

MESSAGE(workloads::MountIsolation, "seclusion",
        list(1, "hidden", &T::hidden, kTextsMax, kAnyText),
        list(2, "shown", &T::shown, kTextsMax, kAnyText),
        list(3, "kept", &T::kept, kTextsMax, kAnyText),
        field(4, "sharing", &T::sharing));

MESSAGE(workloads::ProcessStart, "start",
        field(1, "instance", &T::instance),
        list(2, "command", &T::command, kTextsMax, kAnyText),
        pairs(3, "env", &T::env),
        field(4, "user", &T::user, kAnyText),
        field(5, "working_dir", &T::working_dir, kAnyText),
        field(6, "output_path", &T::output_path, kAnyText),
        field(7, "seclusion", &T::isolation),
        field(8, "as_root", &T::as_root),
        field(9, "not_after_ns", &T::not_after),
        field(10, "mounts_of", &T::mounts_of, kAnyInt),
        field(11, "offline", &T::offline),
        no_field(&T::output), no_field(&T::errors), no_field(&T::input),
        no_field(&T::control_group), no_field(&T::limiting_groups));

MESSAGE(workloads::Launch, "launch",
        field(1, "start", &T::start, Required{}),
        field(2, "group", &T::group, kAnyText),
        field(3, "limits", &T::limits),
        field(4, "workload", &T::workload, NameOrNone{}),
        field(5, "timeout_ns", &T::timeout),
        pairs(6, "marks", &T::marks),
        field(7, "kind", &T::kind),
        field(8, "opens", &T::opens));

MESSAGE(workloads::Process, "process",
        field(1, "pid", &T::pid, kAnyInt),
        field(2, "start_time", &T::start_time));

MESSAGE(workloads::Exit, "exit",
        field(1, "code", &T::code, kAnyInt),
        field(2, "signal", &T::signal, kAnyInt));

MESSAGE(workloads::CommandEnd, "end",
        field(1, "in_time", &T::in_time),
        field(2, "exit", &T::exit),
        field(3, "last_line", &T::last_line, kAnyText),
        field(4, "head", &T::head, kAnyText));

MESSAGE(workloads::Launched, "launched",
        field(1, "process", &T::process),
        list(2, "groups", &T::groups, kTextsMax, kAnyText),
        field(3, "end", &T::end));

MESSAGE(LaunchAnswer, "answer",
        field(1, "launched", &T::launched, Required{}),
        field(2, "error", &T::error));
// clang-format on

}  // namespace muster::protobuf

namespace muster::workloads {

std::string encode_shortcomings(const Shortcomings& shortcomings) {
  return protobuf::bytes_of<Shortcomings>(shortcomings);
}
Result<Shortcomings> decode_shortcomings(std::string_view bytes) {
  return protobuf::value_of<Shortcomings>(bytes, kParcelBytesMax, Code::Internal, "greeting");
}

std::string encode_launch(const Launch& launch) { return protobuf::bytes_of<Launch>(launch); }
Result<Launch> decode_launch(std::string_view bytes) {
  return protobuf::value_of<Launch>(bytes, kParcelBytesMax, Code::Internal, "launch");
}

std::string encode_launched(const Result<Launched>& launched) {
  using Answer = protobuf::LaunchAnswer;
  return protobuf::bytes_of<Answer>(launched ? Answer{*launched, {}}
                                             : Answer{{}, launched.error()});
}
Result<Launched> decode_launched(std::string_view bytes) {
  auto answer = protobuf::value_of<protobuf::LaunchAnswer>(bytes, kParcelBytesMax, Code::Internal,
                                                           "keeper's answer");
  if (!answer) return tl::unexpected(answer.error());
  if (answer->error) return tl::unexpected(*answer->error);
  return std::move(answer->launched);
}

}  // namespace muster::workloads
