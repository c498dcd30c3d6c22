#include "agent/runtime/workloads/asio_exec.h"

#include <array>
#include <cerrno>
#include <random>
#include <utility>

#include <asio/posix/stream_descriptor.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>

#include "agent/runtime/host/spdlog_journal.h"
#include "base/problem.h"
#include "workloads/process/posix_streams.h"

namespace muster::agent {
namespace {

constexpr std::size_t kSessionsMax = 32;
constexpr Duration kSessionMax = std::chrono::hours(24 * 7);
constexpr Duration kClientGoneAfter = std::chrono::seconds(30);
// The longest wait for output. It is shorter than the timeout of an agent that relays the request.
constexpr Duration kOutputWait = std::chrono::seconds(1);
constexpr std::size_t kOutputBytesMax = std::size_t{128} << 10;  // per stream and answer
constexpr int kNotFoundStatus = 127;
constexpr int kNotRunStatus = 126;
constexpr int kSignalledStatus = 128;

// Reads the bytes that are available now. Closes the stream at its end.
std::string read_waiting(asio::posix::stream_descriptor& stream) {
  std::string bytes;
  std::array<char, 16384> buffer{};
  while (stream.is_open() && bytes.size() < kOutputBytesMax) {
    const ssize_t got = ::read(stream.native_handle(), buffer.data(), buffer.size());
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) break;
    asio::error_code ignored;
    got > 0 ? void(bytes.append(buffer.data(), static_cast<std::size_t>(got)))
            : void(stream.close(ignored));
  }
  return bytes;
}

std::string new_session_id() {
  std::random_device random;
  std::string id;
  for (int i = 0; i < 5; ++i) id += std::to_string(random()) + (i < 4 ? "-" : "");
  return id;
}

}  // namespace

struct AsioExec::Session {
  explicit Session(asio::io_context& io) : out(io), errors(io), reader_timeout(io), expiry(io) {}

  void take_input(const ExecIo& asked) {
    workloads::set_window_size(input.get(), asked.size.rows, asked.size.columns);
    const std::uint64_t input_end = asked.input_offset + asked.input.size();
    if (asked.input_offset <= input_offset && input_offset < input_end) {
      const std::string_view rest =
          std::string_view(asked.input).substr(input_offset - asked.input_offset);
      const ssize_t written = ::write(input.get(), rest.data(), rest.size());
      // Input that the program will never read is dropped.
      input_offset += written >= 0      ? static_cast<std::size_t>(written)
                      : errno == EAGAIN ? 0
                                        : rest.size();
    }
    if (asked.input_ends && input_offset == input_end && !has_terminal) input.reset();
  }

  // Returns false if there is nothing new.
  bool read_output() {
    ExecOutput next{last.sequence + 1, read_waiting(out), read_waiting(errors), {}, {}};
    if (next.out.empty() && next.errors.empty()) {
      if (!end) return false;
      const workloads::Exit exit = end->value_or(workloads::CommandEnd{}).exit;
      next.exit_status = exit.signal != 0 ? kSignalledStatus + exit.signal : exit.code;
      if (!*end) {
        next.failure = end->error().text;
        next.exit_status = end->error().code == Code::NotFound ? kNotFoundStatus : kNotRunStatus;
      }
    }
    last = std::move(next);
    return true;
  }

  std::string request_id;
  bool has_terminal = false;
  Descriptor input;
  std::uint64_t input_offset = 0;
  asio::posix::stream_descriptor out;
  asio::posix::stream_descriptor errors;
  ExecOutput last;  // sent again if the answer was lost
  Answer reader;    // the request that waits for the next output
  asio::steady_timer reader_timeout;
  asio::steady_timer expiry;
  std::uint64_t program = 0;
  std::optional<Result<workloads::CommandEnd>> end;
  std::function<void()> clean_up;
};

AsioExec::AsioExec(asio::io_context& io, const WorkloadContext& context, AsioWorkloads& workloads,
                   FindInstance find)
    : io_(io),
      workloads_(workloads),
      find_(std::move(find)),
      programs_(context, 2 * kSessionsMax) {}

AsioExec::~AsioExec() = default;

void AsioExec::serve(std::string_view path, std::string_view body, const Answer& answer) {
  if (path.ends_with("/io")) {
    const Result<ExecIo> asked = parse_exec_io(body);
    return asked ? exchange(*asked, answer) : answer(problem(asked.error()));
  }
  const auto id =
      parse_exec_start(body).and_then([&](const ExecStart& asked) { return start(asked); });
  answer(id ? exec_started(*id) : problem(id.error()));
}

Result<std::string> AsioExec::start(const ExecStart& asked) {
  for (const auto& [id, session] : sessions_) {
    if (session->request_id == asked.request_id) return id;
  }
  const std::string name = "instance " + std::to_string(asked.instance);
  const Instance* const instance = find_(asked.instance);
  if (instance == nullptr) return fail(Code::NotFound, name + " is not on this node");
  const WorkloadSpec& spec = instance->spec();
  const std::int64_t pid = instance->status().pid;
  if (spec.driver == kNoDriver)
    return fail(Code::Conflict, name + " is only probed: it runs nothing");
  if (spec.driver != "process" && pid == 0) return fail(Code::Conflict, name + " does not run now");
  if (sessions_.size() >= kSessionsMax)
    return fail(Code::Conflict,
                "this node has " + std::to_string(kSessionsMax) + " sessions already");
  auto session = std::make_unique<Session>(io_);
  session->request_id = asked.request_id;
  session->has_terminal = !asked.term.empty();
  Result<workloads::ProgramStreams> opened = workloads::open_streams(session->has_terminal);
  if (!opened) return tl::unexpected(opened.error());
  workloads::ProgramStreams& ends = *opened;
  const auto streams = std::make_shared<Descriptor>(std::move(ends.packed));
  asio::error_code error;
  if (!error) session->out.assign(ends.out.release(), error);
  if (!error && !session->has_terminal) session->errors.assign(ends.errors.release(), error);
  if (error) return fail(Code::Exhausted, "cannot open a terminal or pipes: " + error.message());
  session->input = std::move(ends.input);
  workloads::set_window_size(session->input.get(), asked.size.rows, asked.size.columns);

  std::map<std::string, std::string> env = instance->environment();
  if (session->has_terminal) env["TERM"] = asked.term;
  Result<AsioWorkloads::ExecProgram> program = workloads_.prepare_exec(
      asked.instance, spec, std::move(env), asked.command, session->has_terminal, kSessionMax);
  if (!program) return tl::unexpected(program.error());
  session->clean_up = std::move(program->clean_up);
  const Subject about{spec.name, asked.instance};
  say(Level::Info, instance_label(about) + ": muster exec runs " + in_quotes(asked.command.front()),
      about);
  const std::string id = new_session_id();
  session->program = programs_.run_interactive(
      program->order, streams->get(), spec.driver == "systemd" ? pid : 0,
      [this, id, streams](const Result<workloads::CommandEnd>& end) {
        asio::post(io_, [this, id, end] {
          if (const auto found = sessions_.find(id); found != sessions_.end())
            found->second->end = end;
          answer_reader(id);
        });
      });
  expire_later(id, *sessions_.emplace(id, std::move(session)).first->second);
  return id;
}

void AsioExec::exchange(const ExecIo& asked, const Answer& answer) {
  const auto found = sessions_.find(asked.session);
  if (found == sessions_.end())
    return answer(
        problem(Error{Code::NotFound, "the session has ended, or its agent was restarted"}));
  Session& session = *found->second;
  expire_later(asked.session, session);
  session.take_input(asked);
  if (asked.close || !asked.after) {
    answer(exec_input_taken(session.input_offset));
    if (asked.close) end(asked.session);
    return;
  }
  answer_reader(asked.session);  // ends an earlier request that the client has abandoned
  if (*asked.after != session.last.sequence || session.read_output())
    return answer(exec_output(session.last));
  session.reader = answer;
  await_output(asked.session, session);
}

void AsioExec::await_output(const std::string& id, Session& session) {
  const auto woken = [this, id](const asio::error_code& error) {
    if (!error) answer_reader(id);
  };
  for (asio::posix::stream_descriptor* stream : {&session.out, &session.errors}) {
    if (stream->is_open()) stream->async_wait(asio::posix::stream_descriptor::wait_read, woken);
  }
  session.reader_timeout.expires_after(kOutputWait);
  session.reader_timeout.async_wait(woken);
}

void AsioExec::answer_reader(const std::string& id) {
  const auto found = sessions_.find(id);
  if (found == sessions_.end() || !found->second->reader) return;
  Session& session = *found->second;
  asio::error_code closed;
  session.out.cancel(closed);
  session.errors.cancel(closed);
  session.reader_timeout.cancel();
  const ExecOutput nothing{session.last.sequence, {}, {}, {}, {}};
  const bool has_output = session.read_output();
  std::exchange(session.reader, {})(exec_output(has_output ? session.last : nothing));
}

void AsioExec::expire_later(const std::string& id, Session& session) {
  session.expiry.expires_after(kClientGoneAfter);
  session.expiry.async_wait([this, id](const asio::error_code& error) {
    if (!error) end(id);
  });
}

void AsioExec::end(const std::string& id) {
  answer_reader(id);
  const auto session = sessions_.extract(id);
  if (session.empty()) return;
  programs_.cancel(session.mapped()->program);
  if (session.mapped()->clean_up) session.mapped()->clean_up();
}

}  // namespace muster::agent
