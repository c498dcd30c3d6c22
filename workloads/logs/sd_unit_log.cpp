#include "workloads/logs/sd_unit_log.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include <systemd/sd-journal.h>

namespace muster::workloads {
namespace {

constexpr std::string_view kBeginning = "0-0";
constexpr std::string_view kMessage = "MESSAGE=";
// libsystemd treats its own limit of this size only as a hint: see sd_journal_get_data(3).
constexpr std::size_t kMessageBytesMax = std::size_t{64} << 10;

struct Close {
  void operator()(sd_journal* journal) const { sd_journal_close(journal); }
};
using Journal = std::unique_ptr<sd_journal, Close>;

tl::unexpected<Error> read_error(const std::string& unit, int error) {
  return fail(
      error == -EINVAL ? Code::InvalidArgument : Code::Internal,
      "cannot read the journal of " + unit + ": " + std::generic_category().message(-error));
}

// Selects the unit's output and systemd's messages about the unit.
int add_matches(sd_journal* journal, const std::string& unit) {
  const auto match = [&](const std::string& field) {
    return sd_journal_add_match(journal, field.data(), field.size());
  };
  int done = match("_SYSTEMD_UNIT=" + unit);
  if (done >= 0) done = sd_journal_add_disjunction(journal);
  if (done >= 0) done = match("_PID=1");
  if (done >= 0) done = match("UNIT=" + unit);
  return done;
}

// Returns the message of the current journal entry.
std::string line_of(sd_journal* journal) {
  const void* data = nullptr;
  std::size_t size = 0;
  if (sd_journal_get_data(journal, "MESSAGE", &data, &size) < 0) return "\n";
  std::string_view line(static_cast<const char*>(data), size);
  line.remove_prefix(std::min(kMessage.size(), line.size()));
  return std::string(line.substr(0, kMessageBytesMax)) + "\n";
}

std::string cursor_of(sd_journal* journal) {
  char* cursor = nullptr;
  if (sd_journal_get_cursor(journal, &cursor) < 0) return std::string(kBeginning);
  std::string out(cursor);
  std::free(cursor);
  return out;
}

std::uint64_t time_of(sd_journal* journal) {
  std::uint64_t micros = 0;
  return sd_journal_get_realtime_usec(journal, &micros) < 0 ? 0 : micros;
}

// Reads at most the last `lines` lines, within `bytes_max` and not older than `since`.
int read_backward(sd_journal* journal, std::size_t lines, std::uint64_t since,
                  std::size_t bytes_max, LogPiece& piece) {
  std::vector<std::string> read;
  std::size_t bytes = 0;
  int more = sd_journal_seek_tail(journal);
  while (more >= 0 && (more = sd_journal_previous(journal)) > 0) {
    if (piece.position == kBeginning) piece.position = cursor_of(journal);
    if (read.size() == lines || time_of(journal) < since) break;
    read.push_back(line_of(journal));
    bytes += read.back().size();
    if (bytes <= bytes_max) continue;
    read.pop_back();
    break;
  }
  for (auto line = read.rbegin(); line != read.rend(); ++line) piece.text += *line;
  return more;
}

// Reads forward from `after`, up to `bytes_max`.
int read_forward(sd_journal* journal, const std::string& after, std::size_t bytes_max,
                 LogPiece& piece) {
  const bool begin = after == kBeginning;
  int more = begin ? sd_journal_seek_head(journal) : sd_journal_seek_cursor(journal, after.c_str());
  if (more < 0) return more;
  piece.position = after;
  bool first = !begin;
  while ((more = sd_journal_next(journal)) > 0) {
    if (std::exchange(first, false)) {
      if (sd_journal_test_cursor(journal, after.c_str()) > 0) continue;
      piece.skipped = true;  // the entry at `after` was removed, and perhaps later ones
    }
    std::string line = line_of(journal);
    if (!piece.text.empty() && piece.text.size() + line.size() > bytes_max) break;
    piece.text += line;
    piece.position = cursor_of(journal);
  }
  return more;
}

}  // namespace

Result<LogPiece> read_unit_log(const std::string& unit, const LogWanted& wanted,
                               std::optional<WallTime> since, std::size_t bytes_max) {
  sd_journal* opened = nullptr;
  // Do not limit this to the system journal: a non-root service's output is in its user's journal.
  int done = sd_journal_open(&opened, SD_JOURNAL_LOCAL_ONLY);
  const Journal journal(opened);
  if (done >= 0) done = add_matches(opened, unit);
  if (done < 0) return read_error(unit, done);
  LogPiece piece;
  piece.position = kBeginning;
  if (!wanted.after.empty() || !wanted.lines) {
    const std::string after = wanted.after.empty() ? std::string(kBeginning) : wanted.after;
    done = read_forward(opened, after, bytes_max, piece);
  } else {
    const auto from = since.value_or(WallTime{}).time_since_epoch();
    const auto micros = std::chrono::duration_cast<std::chrono::microseconds>(from).count();
    done =
        read_backward(opened, *wanted.lines, static_cast<std::uint64_t>(micros), bytes_max, piece);
  }
  if (done < 0) return read_error(unit, done);
  return piece;
}

}  // namespace muster::workloads
