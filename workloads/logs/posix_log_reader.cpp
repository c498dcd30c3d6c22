#include "workloads/logs/posix_log_reader.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/io/posix_file.h"
#include "base/problem.h"

namespace muster::workloads {
namespace {

constexpr int kRotatedMax = 100;  // files with a higher suffix are ignored
constexpr std::size_t kFirstChunkBytes = std::size_t{64} << 10;

// One open log file, with the size that it had when it was opened.
struct Part {
  Descriptor file;
  std::uint64_t id = 0;  // hash of inode and birth time, because inodes are soon reused
  std::size_t size = 0;
  WallTime written{};  // time of the last write
};

struct Position {
  std::uint64_t id = 0;
  std::size_t offset = 0;
};

tl::unexpected<Error> read_error(const std::string& path, int error) {
  const Code code = error == ENOENT || error == ENOTDIR                     ? Code::NotFound
                    : error == EACCES || error == EPERM || error == ELOOP   ? Code::PermissionDenied
                    : error == EMFILE || error == ENFILE || error == ENOMEM ? Code::Exhausted
                                                                            : Code::Internal;
  return fail(code, "cannot read the output file " + path + ": " +
                        std::error_code(error, std::generic_category()).message());
}

Result<Part> open_part(const std::string& path) {
  Part part;
  part.file = Descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK));
  struct statx info {};
  if (!part.file.good() ||
      ::statx(part.file.get(), "", AT_EMPTY_PATH, STATX_BASIC_STATS | STATX_BTIME, &info) != 0) {
    return read_error(path, errno);
  }
  if (!S_ISREG(info.stx_mode)) {
    return fail(Code::PermissionDenied, "the output file " + path + " is not a regular file");
  }
  part.size = info.stx_size;
  part.written = WallTime(std::chrono::seconds(info.stx_mtime.tv_sec) +
                          std::chrono::milliseconds(info.stx_mtime.tv_nsec / 1'000'000));
  const std::string name = std::to_string(info.stx_ino) + "/" +
                           std::to_string(info.stx_btime.tv_sec) + "/" +
                           std::to_string(info.stx_btime.tv_nsec);
  part.id = fnv1a64(name);
  return part;
}

// Newest first. The newest file may be missing briefly during a rotation.
Result<std::vector<Part>> open_parts(const std::string& path) {
  std::vector<Part> parts;
  std::optional<Error> missing;
  for (int age = 0; age <= kRotatedMax; ++age) {
    auto part = open_part(age == 0 ? path : path + "." + std::to_string(age));
    if (!part) {
      if (part.error().code != Code::NotFound) return tl::unexpected<Error>(part.error());
      if (age > 0) break;
      missing = part.error();
      continue;
    }
    // A file that is renamed between two opens would otherwise appear twice.
    if (parts.empty() || parts.back().id != part->id) parts.push_back(std::move(*part));
  }
  if (parts.empty()) return tl::unexpected<Error>(*missing);
  return parts;
}

std::string text_of(const Position& position) {
  return std::to_string(position.id) + "-" + std::to_string(position.offset);
}

Result<Position> parse_position(const std::string& text) {
  Position position;
  const char* end = text.data() + text.size();
  const auto id = std::from_chars(text.data(), end, position.id);
  if (id.ec == std::errc() && id.ptr != end && *id.ptr == '-') {
    const auto offset = std::from_chars(id.ptr + 1, end, position.offset);
    if (offset.ec == std::errc() && offset.ptr == end) return position;
  }
  return fail(Code::InvalidArgument, in_quotes(text) + " is no position of an output");
}

// The bytes from a start position to the end of the newest part.
class Span {
 public:
  Span(const std::vector<Part>& parts, const std::optional<Position>& after)
      : parts_(parts), first_(parts.size() - 1) {
    if (!after) return;
    for (std::size_t i = 0; i < parts.size(); ++i) {
      if (parts[i].id != after->id) continue;
      first_ = i;
      begin_ = after->offset;
      if (begin_ <= parts[i].size) return;
      // The file was copied and truncated. Its old contents are in the next older part, if any.
      begin_ = 0;
      if (i + 1 < parts.size() && parts[i + 1].size >= after->offset) {
        first_ = i + 1;
        begin_ = after->offset;
      }
      return;
    }
    found_ = false;
  }

  // Skips the parts that were last written before `then`.
  void begin_at(WallTime then) {
    for (; first_ > 0 && parts_[first_].written < then; --first_) begin_ = 0;
    if (parts_[first_].written < then) begin_ = parts_[first_].size;
  }

  [[nodiscard]] bool found() const { return found_; }  // false if the file of `after` is gone

  [[nodiscard]] std::size_t size() const {
    std::size_t size = 0;
    for (std::size_t i = 0; i <= first_; ++i) size += parts_[i].size;
    return size - begin_;
  }

  // Reads `count` bytes at the offset `from`, which is relative to the start of the span.
  [[nodiscard]] Result<std::string> read(std::size_t from, std::size_t count) const {
    std::string text;
    std::size_t skip = begin_ + from;
    for (std::size_t i = first_ + 1; i-- > 0 && text.size() < count;) {
      const Part& part = parts_[i];
      if (skip >= part.size) {
        skip -= part.size;
        continue;
      }
      const std::size_t wanted = std::min(part.size - skip, count - text.size());
      const std::size_t have = text.size();
      text.resize(have + wanted);
      std::size_t got = 0;
      while (got < wanted) {
        const ssize_t bytes = ::pread(part.file.get(), text.data() + have + got, wanted - got,
                                      static_cast<off_t>(skip + got));
        if (bytes < 0 && errno == EINTR) continue;
        if (bytes < 0) return read_error("of a workload", errno);
        if (bytes == 0) break;  // the file was truncated meanwhile
        got += static_cast<std::size_t>(bytes);
      }
      text.resize(have + got);
      skip = 0;
    }
    return text;
  }

  // Converts an offset within the span to a position.
  [[nodiscard]] Position position(std::size_t from) const {
    std::size_t offset = begin_ + from;
    std::size_t i = first_;
    while (i > 0 && offset >= parts_[i].size) offset -= parts_[i--].size;
    return {parts_[i].id, offset};
  }

 private:
  const std::vector<Part>& parts_;
  std::size_t first_;      // index of the oldest part in the span
  std::size_t begin_ = 0;  // offset in that part
  bool found_ = true;
};

std::size_t count_lines(std::string_view bytes) {
  const auto ends = static_cast<std::size_t>(std::count(bytes.begin(), bytes.end(), '\n'));
  return ends + (!bytes.empty() && bytes.back() != '\n' ? 1 : 0);
}

// Returns the offset at which the last `lines` lines of `bytes` start. Pre: lines > 0.
std::size_t begin_of_last(std::string_view bytes, std::size_t lines) {
  std::size_t begin = bytes.size();
  if (begin > 0 && bytes.back() == '\n') --begin;  // a final newline starts no further line
  while (begin > 0) {
    const auto newline = bytes.rfind('\n', begin - 1);
    if (newline == std::string_view::npos) return 0;
    if (--lines == 0) return newline + 1;
    begin = newline;
  }
  return 0;
}

Result<std::string> last_lines(const Span& span, std::size_t lines, std::size_t bytes_max) {
  if (lines == 0) return std::string();
  const std::size_t all = std::min(span.size(), bytes_max);
  // Read growing chunks from the end, so that a short tail does not read the whole file.
  for (std::size_t count = std::min(all, kFirstChunkBytes);; count = std::min(all, count * 4)) {
    auto text = span.read(span.size() - count, count);
    if (!text) return text;
    const bool enough = count_lines(*text) > lines;
    if (!enough && count < all) continue;
    // Drop a truncated first line, unless it is the only line.
    if (!enough && count < span.size()) {
      const auto newline = text->find('\n');
      if (newline != std::string::npos && newline + 1 < text->size()) text->erase(0, newline + 1);
    }
    text->erase(0, begin_of_last(*text, lines));
    return text;
  }
}

}  // namespace

Result<LogPiece> read_log(const std::string& path, const LogWanted& wanted, std::size_t bytes_max) {
  std::optional<Position> after;
  if (!wanted.after.empty()) {
    const auto parsed = parse_position(wanted.after);
    if (!parsed) return tl::unexpected<Error>(parsed.error());
    after = *parsed;
  }
  const auto parts = open_parts(path);
  if (!parts) return tl::unexpected<Error>(parts.error());
  Span span(*parts, after);
  span.begin_at(wanted.since);
  auto text = wanted.lines ? last_lines(span, *wanted.lines, bytes_max)
                           : span.read(0, std::min(span.size(), bytes_max));
  if (!text) return tl::unexpected<Error>(text.error());
  const Position end = span.position(wanted.lines ? span.size() : text->size());
  return LogPiece{std::move(*text), text_of(end), !span.found()};
}

void LogMarks::note(InstanceId instance, const std::string& path, Instant now) {
  const auto piece = read_log(path, {"", 0}, 0);
  if (!piece) return;  // the instance has printed nothing yet
  const std::lock_guard lock(mutex_);
  auto& marks = marks_[instance];
  if (!marks.empty() && marks.back().position == piece->position) return;
  marks.push_back({now, piece->position});
  if (marks.size() <= kMarksMax) return;
  std::deque<Mark> kept;
  for (std::size_t i = 0; i < marks.size(); ++i) {
    if (i >= marks.size() / 2 || i % 2 == 0) kept.push_back(std::move(marks[i]));
  }
  marks = std::move(kept);
}

std::string LogMarks::position(InstanceId instance, Instant then) {
  const std::lock_guard lock(mutex_);
  const auto marks = marks_.find(instance);
  std::string last;
  if (marks == marks_.end()) return last;
  for (const Mark& mark : marks->second) {
    if (mark.at > then) break;
    last = mark.position;
  }
  return last;
}

void LogMarks::keep_only(const std::function<bool(InstanceId)>& wanted) {
  const std::lock_guard lock(mutex_);
  std::erase_if(marks_, [&](const auto& one) { return !wanted(one.first); });
}

}  // namespace muster::workloads
