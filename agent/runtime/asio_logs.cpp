#include "agent/runtime/asio_logs.h"

#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/post.hpp>

#include "agent/net/posix_clock.h"
#include "workloads/logs/posix_kept_outputs.h"
#include "workloads/logs/posix_outputs.h"
#include "workloads/logs/sd_unit_log.h"

namespace muster::agent {
namespace {

constexpr auto kRecordInterval = std::chrono::seconds(5);  // the precision of `since`
constexpr std::size_t kLastLines = 100;                    // more than most stack traces
constexpr std::size_t kLastBytesMax = std::size_t{16} << 10;

}  // namespace

void AsioLogs::start() {
  timer_.expires_after(kRecordInterval);
  timer_.async_wait([weak = weak_from_this()](const asio::error_code& error) {
    const auto self = weak.lock();
    if (error || !self) return;
    self->disk_.run([self] { self->record_positions(); });
    self->start();
  });
}

void AsioLogs::record_positions() {
  const auto view = view_();
  for (const auto& [id, instance] : view->instances) {
    if (!instance.log_path.empty()) marks_.note(id, instance.log_path, control_now());
  }
  marks_.keep_only([&](InstanceId id) {
    std::error_code ignored;  // after an error, `since` returns more than was requested
    return view->instances.contains(id) || std::filesystem::exists(path_of(id), ignored);
  });
}

std::string AsioLogs::path_of(InstanceId instance) const {
  return directory_ + "/" + std::to_string(instance) + ".log";
}

Result<LogText> AsioLogs::read(InstanceId instance, const LogQuery& query) {
  std::optional<WallTime> since;
  if (query.since) since = wall_now() - std::chrono::ceil<WallTime::duration>(*query.since);
  const std::string unit = workloads::unit_of_output(directory_, instance);
  if (!unit.empty()) {
    auto piece = workloads::read_unit_log(unit, {query.after, query.lines}, since, kLogBytesMax);
    if (!piece) return tl::unexpected<Error>(piece.error());
    return LogText{std::move(piece->text), std::move(piece->position), piece->skipped};
  }
  const std::string path = path_of(instance);
  workloads::await_output(path);
  workloads::LogWanted wanted{query.after, query.lines, since.value_or(WallTime{})};
  if (query.since) wanted.after = marks_.position(instance, control_now() - *query.since);
  auto piece = workloads::read_log(path, wanted, kLogBytesMax);
  if (!piece) {
    if (piece.error().code != Code::NotFound) return tl::unexpected<Error>(piece.error());
    if (view_()->instances.contains(instance)) return LogText{};  // no output yet
    return fail(Code::NotFound, "instance " + std::to_string(instance) +
                                    " does not run on this node, and left no output here");
  }
  const bool skipped = piece->skipped && !query.after.empty() && query.after != kLogBeginning;
  return LogText{std::move(piece->text), std::move(piece->position), skipped};
}

void AsioLogs::read_last_lines(InstanceId instance, std::function<void(std::string)> done) {
  try {
    if (!reader_) reader_.emplace(io_);
  } catch (const std::system_error&) {  // out of pids, which the node's condition reports
    return asio::post(io_, [done = std::move(done)] { done(""); });
  }
  const auto read_lines = [this, instance] {
    // Unreadable output is omitted without an error: `muster logs` shows the reason.
    std::string text = read(instance, {kLastLines, {}, {}}).value_or(LogText{}).text;
    if (text.size() > kLastBytesMax) {
      const std::size_t line_end = text.find('\n', text.size() - kLastBytesMax);
      text.erase(0, line_end == std::string::npos ? line_end : line_end + 1);
    }
    return text;
  };
  reader_->run(read_lines, std::move(done));
}

std::vector<StoredLog> AsioLogs::kept() const {
  std::vector<StoredLog> all;
  for (auto& one : workloads::kept_outputs(directory_)) {
    all.push_back({one.instance, std::move(one.workload), one.bytes, one.written, one.ended});
  }
  return all;
}

}  // namespace muster::agent
