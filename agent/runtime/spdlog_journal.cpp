#include "agent/runtime/spdlog_journal.h"

#include <memory>
#include <mutex>

#include <nlohmann/json.hpp>
#include <spdlog/sinks/ansicolor_sink.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include "agent/runtime/journal_fields.h"
#include "agent/runtime/sd_journal.h"
#include "base/json_text.h"

namespace muster::agent {
namespace {

std::mutex format_mutex;  // of these two and the pattern
bool as_json = false;
bool as_fields = false;

spdlog::level::level_enum level_of(Level level) {
  switch (level) {
    case Level::Error: return spdlog::level::err;
    case Level::Warning: return spdlog::level::warn;
    case Level::Info: break;
  }
  return spdlog::level::info;
}

}  // namespace

void open_journal(const std::string& level, const std::string& format, const std::string& node) {
  auto logger =
      std::make_shared<spdlog::logger>(node, std::make_shared<spdlog::sinks::stderr_sink_mt>());
  logger->flush_on(spdlog::level::trace);
  spdlog::set_default_logger(std::move(logger));
  set_journal(level, format);
}

void set_journal(const std::string& level, const std::string& format) {
  const std::lock_guard lock(format_mutex);
  as_json = format == "json";
  as_fields = !as_json && stderr_is_journal();
  spdlog::default_logger_raw()->set_level(spdlog::level::from_str(level));
  spdlog::default_logger_raw()->set_pattern(
      as_json ? R"({"time":"%Y-%m-%dT%H:%M:%S.%e%z","level":"%l","node":"%n","text":%v})"
              : "%Y-%m-%d %H:%M:%S.%e %L %n: %v");
}

void say(Level level, const std::string& text, const Subject& about) {
  if (!spdlog::should_log(level_of(level))) return;
  const std::lock_guard lock(format_mutex);
  if (as_fields && write_to_journal(journal_fields(level, text, about))) return;
  // Text may hold what strangers sent: as JSON string it can neither end the line nor the record.
  spdlog::log(level_of(level), "{}",
              as_json ? write_ascii_json(nlohmann::json(text)) : plain_line(text));
}

}  // namespace muster::agent
