#include "agent/runtime/host/spdlog_journal.h"

#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include <nlohmann/json.hpp>
#include <pthread.h>
#include <spdlog/sinks/ansicolor_sink.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include "agent/runtime/host/journal_fields.h"
#include "agent/runtime/host/sd_journal.h"
#include "base/json_text.h"

namespace muster::agent {
namespace {

constexpr std::size_t kUnwrittenBytesMax = std::size_t{4} << 20;

enum class LineForm { Text, Json, Fields };
struct JournalLine {
  Level level;
  std::string text;
  Subject about;
  LineForm form;
  spdlog::log_clock::time_point at = spdlog::log_clock::now();
};

struct JournalQueue {
  std::mutex mutex;
  std::condition_variable changed;
  spdlog::level::level_enum least = spdlog::level::info;
  LineForm form = LineForm::Text;
  bool has_thread = false;
  bool writing = false;
  std::vector<JournalLine> lines;
  std::size_t bytes = 0;    // of those
  std::size_t dropped = 0;  // behind them
};
JournalQueue journal_queue;
std::optional<bool> pattern_is_json;  // of whoever writes

spdlog::level::level_enum level_of(Level level) {
  switch (level) {
    case Level::Error: return spdlog::level::err;
    case Level::Warning: return spdlog::level::warn;
    case Level::Info: break;
  }
  return spdlog::level::info;
}

void write_journal_line(const JournalLine& line) {
  const auto& [level, text, about, form, at] = line;
  if (form == LineForm::Fields && write_to_journal(journal_fields(level, text, about))) return;
  spdlog::logger& logger = *spdlog::default_logger_raw();
  const bool as_json = form == LineForm::Json;
  if (std::exchange(pattern_is_json, as_json) != as_json) {
    logger.set_pattern(
        as_json ? R"({"time":"%Y-%m-%dT%H:%M:%S.%e%z","level":"%l","node":"%n","text":%v})"
                : "%Y-%m-%d %H:%M:%S.%e %L %n: %v");
  }
  // Text may hold what strangers sent: as JSON string it can neither end the line nor the record.
  logger.log(at, {}, level_of(level),
             as_json ? write_ascii_json(nlohmann::json(text)) : plain_line(text));
}

void write_journal_queue() {
  ::pthread_setname_np(::pthread_self(), "muster-journal");
  JournalQueue& queue = journal_queue;
  std::unique_lock lock(queue.mutex);
  for (;;) {
    queue.changed.wait(lock, [&] { return !queue.lines.empty() || !queue.has_thread; });
    if (queue.lines.empty()) return;
    std::vector<JournalLine> lines = std::exchange(queue.lines, {});
    if (const std::size_t dropped = std::exchange(queue.dropped, 0); dropped > 0) {
      lines.push_back(
          {Level::Error,
           std::to_string(dropped) + " lines are missing here: the journal did not take them",
           {},
           queue.form});
    }
    queue.bytes = 0;
    queue.writing = true;
    lock.unlock();
    for (const JournalLine& line : std::exchange(lines, {})) write_journal_line(line);
    lock.lock();
    queue.writing = false;
    queue.changed.notify_all();
  }
}

}  // namespace

void open_journal(const std::string& level, const std::string& format, const std::string& node) {
  auto logger =
      std::make_shared<spdlog::logger>(node, std::make_shared<spdlog::sinks::stderr_sink_mt>());
  logger->set_level(spdlog::level::trace);
  logger->flush_on(spdlog::level::trace);
  spdlog::set_default_logger(std::move(logger));
  pattern_is_json.reset();
  set_journal(level, format);
}

void set_journal(const std::string& level, const std::string& format) {
  const LineForm as_text = stderr_is_journal() ? LineForm::Fields : LineForm::Text;
  const std::lock_guard lock(journal_queue.mutex);
  journal_queue.form = format == "json" ? LineForm::Json : as_text;
  journal_queue.least = spdlog::level::from_str(level);
}

void say(Level level, const std::string& text, const Subject& about) {
  JournalQueue& queue = journal_queue;
  std::unique_lock lock(queue.mutex);
  if (level_of(level) < queue.least) return;
  if (!queue.has_thread) return write_journal_line({level, text, about, queue.form});
  if (queue.bytes >= kUnwrittenBytesMax) return void(++queue.dropped);
  queue.bytes += sizeof(JournalLine) + text.size();
  queue.lines.push_back({level, text, about, queue.form});
  lock.unlock();
  queue.changed.notify_all();
}

JournalThread::JournalThread() {
  const std::lock_guard lock(journal_queue.mutex);
  thread_ = std::thread(write_journal_queue);
  journal_queue.has_thread = true;
}

JournalThread::~JournalThread() {
  {
    const std::lock_guard lock(journal_queue.mutex);
    journal_queue.has_thread = false;
  }
  journal_queue.changed.notify_all();
  thread_.join();
}

bool JournalThread::flush(Duration within) {
  std::unique_lock lock(journal_queue.mutex);
  return journal_queue.changed.wait_for(
      lock, within, [] { return journal_queue.lines.empty() && !journal_queue.writing; });
}

}  // namespace muster::agent
