#include "workloads/logs/posix_kept_outputs.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <map>
#include <memory>
#include <string_view>
#include <system_error>
#include <tuple>

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/io/posix_file.h"
#include "workloads/logs/posix_outputs.h"

namespace muster::workloads {
namespace {

constexpr std::size_t kNameBytesMax = 4096;
constexpr Duration kExpiresAtLeastEvery = std::chrono::hours(1);  // the clock may have been set
constexpr Duration kPausePerInstance = std::chrono::milliseconds(20);
constexpr Duration kPauseMax = std::chrono::minutes(5);

struct File {
  std::string path;
  std::uint64_t bytes = 0;
  WallTime written{};
};

struct OutputFileSet {
  std::vector<File> logs;
  std::string name;   // path of N.name, or empty
  std::string ended;  // path of N.ended, or empty
  std::string pipe;
  WallTime ended_at{};
};

WallTime written_at(const struct stat& info) {
  return WallTime(std::chrono::duration_cast<WallTime::duration>(
      std::chrono::seconds(info.st_mtim.tv_sec) + std::chrono::nanoseconds(info.st_mtim.tv_nsec)));
}

// There may be thousands of `running` instances, so only their N.ended is examined.
std::map<InstanceId, OutputFileSet> output_files_in(const std::string& directory,
                                                    const std::set<InstanceId>& running = {}) {
  std::map<InstanceId, OutputFileSet> by_instance;
  const std::unique_ptr<DIR, int (*)(DIR*)> listing(::opendir(directory.c_str()), ::closedir);
  if (!listing) return by_instance;
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nobody else reads this stream
  while (const dirent* entry = ::readdir(listing.get())) {
    const std::string_view file(std::begin(entry->d_name));
    InstanceId id = 0;
    const auto [end, wrong] = std::from_chars(file.data(), file.data() + file.size(), id);
    const std::string_view kind(end, static_cast<std::size_t>(file.data() + file.size() - end));
    if (wrong != std::errc() || id == 0 || (running.contains(id) && kind != ".ended")) continue;
    const std::string path = directory + "/" + std::string(file);
    struct stat info {};
    if (::lstat(path.c_str(), &info) != 0) continue;
    if (kind == ".name") by_instance[id].name = path;
    if (kind == ".pipe") by_instance[id].pipe = path;
    if (kind == ".ended") {
      by_instance[id].ended = path;
      by_instance[id].ended_at = written_at(info);
    }
    if (kind == ".log" || kind.starts_with(".log.")) {
      by_instance[id].logs.push_back(
          {path, static_cast<std::uint64_t>(info.st_size), written_at(info)});
    }
  }
  return by_instance;
}

// Reads one line of N.name or N.ended. Line 1 is the workload, and line 2 the systemd unit, if any.
std::string line_of(const std::string& path, int number) {
  std::string text;
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  if (!file.good() || !read_up_to(file.get(), kNameBytesMax, text)) return {};
  for (; number > 1; --number) text.erase(0, std::min(text.find('\n'), text.size() - 1) + 1);
  return text.substr(0, text.find('\n'));
}

// The modification time of N.ended records when this node noticed that the instance had ended.
void mark_ended(const std::string& directory, InstanceId id, OutputFileSet& files, WallTime now) {
  files.ended = directory + "/" + std::to_string(id) + ".ended";
  files.ended_at = now;
  if (files.name.empty() || ::rename(files.name.c_str(), files.ended.c_str()) != 0) {
    const Descriptor created(::open(files.ended.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0640));
  }
  const auto since = now.time_since_epoch();
  const auto whole = std::chrono::floor<std::chrono::seconds>(since);
  const timespec at{static_cast<time_t>(whole.count()),
                    static_cast<long>(std::chrono::nanoseconds(since - whole).count())};
  const timespec times[2] = {at, at};
  ::utimensat(AT_FDCWD, files.ended.c_str(), times, 0);
  if (files.pipe.empty()) return;
  release_writer(files.pipe);
  ::unlink(files.pipe.c_str());
}

void remove_files(const OutputFileSet& files) {
  for (const File& log : files.logs) ::unlink(log.path.c_str());
  for (const std::string& path : {files.name, files.ended, files.pipe}) {
    if (!path.empty()) ::unlink(path.c_str());
  }
}

}  // namespace

std::vector<KeptOutput> kept_outputs(const std::string& directory) {
  std::vector<KeptOutput> all;
  for (const auto& [id, files] : output_files_in(directory)) {
    if (files.logs.empty()) continue;
    KeptOutput one;
    one.instance = id;
    one.workload = line_of(files.ended.empty() ? files.name : files.ended, 1);
    one.path = directory + "/" + std::to_string(id) + ".log";
    for (const File& log : files.logs) {
      one.bytes += log.bytes;
      one.written = std::max(one.written, log.written);
    }
    one.ended = !files.ended.empty();
    all.push_back(std::move(one));
  }
  return all;
}

std::string unit_of_output(const std::string& directory, InstanceId instance) {
  const std::string stem = directory + "/" + std::to_string(instance);
  const std::string unit = line_of(stem + ".name", 2);
  return unit.empty() ? line_of(stem + ".ended", 2) : unit;
}

NextExpiry expire_outputs(const std::string& directory, const std::set<InstanceId>& running,
                          const OutputLimits& limits, WallTime now) {
  std::vector<std::tuple<WallTime, WallTime, File>>
      kept;  // sorted by the instance's end, then by last write
  std::uint64_t bytes = 0;
  Duration due_in = kExpiresAtLeastEvery;
  std::map<InstanceId, OutputFileSet> by_instance = output_files_in(directory, running);
  for (auto& [id, files] : by_instance) {
    if (running.contains(id)) {
      if (!files.ended.empty())
        ::rename(files.ended.c_str(),
                 (files.ended.substr(0, files.ended.rfind('.')) + ".name").c_str());
      continue;
    }
    if (files.ended.empty()) mark_ended(directory, id, files, now);
    if (now - files.ended_at >= limits.keep_ended) {
      remove_files(files);
      continue;
    }
    due_in = std::min<Duration>(due_in, limits.keep_ended - (now - files.ended_at));
    for (const File& log : files.logs) {
      kept.emplace_back(files.ended_at, log.written, log);
      bytes += log.bytes;
    }
  }
  const auto older = [](const auto& a, const auto& b) {
    return std::tie(std::get<0>(a), std::get<1>(a)) < std::tie(std::get<0>(b), std::get<1>(b));
  };
  std::sort(kept.begin(), kept.end(), older);
  for (const auto& [ended, written, log] : kept) {
    if (bytes <= limits.ended_bytes_max) break;
    ::unlink(log.path.c_str());
    bytes -= log.bytes;
  }
  return {due_in,
          std::min(kPauseMax, kPausePerInstance * static_cast<Duration::rep>(by_instance.size()))};
}

}  // namespace muster::workloads
