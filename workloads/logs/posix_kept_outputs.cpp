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

struct File {
  std::string path;
  std::uint64_t bytes = 0;
  WallTime written{};
};

struct Copy {
  std::vector<File> logs;
  std::string name;   // path of N.name; empty: none
  std::string ended;  // of N.ended
  std::string pipe;
  WallTime ended_at{};
};

WallTime written_at(const struct stat& info) {
  return WallTime(std::chrono::duration_cast<WallTime::duration>(
      std::chrono::seconds(info.st_mtim.tv_sec) + std::chrono::nanoseconds(info.st_mtim.tv_nsec)));
}

// Of those that are `running`, which may be thousands, only N.ended is looked at.
std::map<InstanceId, Copy> copies_in(const std::string& directory,
                                     const std::set<InstanceId>& running = {}) {
  std::map<InstanceId, Copy> copies;
  const std::unique_ptr<DIR, int (*)(DIR*)> listing(::opendir(directory.c_str()), ::closedir);
  if (!listing) return copies;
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
    if (kind == ".name") copies[id].name = path;
    if (kind == ".pipe") copies[id].pipe = path;
    if (kind == ".ended") {
      copies[id].ended = path;
      copies[id].ended_at = written_at(info);
    }
    if (kind == ".log" || kind.starts_with(".log.")) {
      copies[id].logs.push_back({path, static_cast<std::uint64_t>(info.st_size), written_at(info)});
    }
  }
  return copies;
}

// The first of them names the workload, the second its unit, if it is one.
std::string line_of(const std::string& path, int number) {
  std::string text;
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  if (!file.good() || !read_up_to(file.get(), kNameBytesMax, text)) return {};
  for (; number > 1; --number) text.erase(0, std::min(text.find('\n'), text.size() - 1) + 1);
  return text.substr(0, text.find('\n'));
}

// The time of N.ended is that of the end as far as this node knows.
void mark_ended(const std::string& directory, InstanceId id, Copy& copy, WallTime now) {
  copy.ended = directory + "/" + std::to_string(id) + ".ended";
  copy.ended_at = now;
  if (copy.name.empty() || ::rename(copy.name.c_str(), copy.ended.c_str()) != 0) {
    const Descriptor made(::open(copy.ended.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0640));
  }
  const auto since = now.time_since_epoch();
  const auto whole = std::chrono::floor<std::chrono::seconds>(since);
  const timespec at{static_cast<time_t>(whole.count()),
                    static_cast<long>(std::chrono::nanoseconds(since - whole).count())};
  const timespec times[2] = {at, at};
  ::utimensat(AT_FDCWD, copy.ended.c_str(), times, 0);
  if (copy.pipe.empty()) return;
  release_writer(copy.pipe);
  ::unlink(copy.pipe.c_str());
}

void remove_files(const Copy& copy) {
  for (const File& log : copy.logs) ::unlink(log.path.c_str());
  for (const std::string& path : {copy.name, copy.ended, copy.pipe}) {
    if (!path.empty()) ::unlink(path.c_str());
  }
}

}  // namespace

std::vector<KeptOutput> kept_outputs(const std::string& directory) {
  std::vector<KeptOutput> all;
  for (const auto& [id, copy] : copies_in(directory)) {
    if (copy.logs.empty()) continue;
    KeptOutput one;
    one.instance = id;
    one.workload = line_of(copy.ended.empty() ? copy.name : copy.ended, 1);
    one.path = directory + "/" + std::to_string(id) + ".log";
    for (const File& log : copy.logs) {
      one.bytes += log.bytes;
      one.written = std::max(one.written, log.written);
    }
    one.ended = !copy.ended.empty();
    all.push_back(std::move(one));
  }
  return all;
}

std::string unit_of_output(const std::string& directory, InstanceId instance) {
  const std::string stem = directory + "/" + std::to_string(instance);
  const std::string unit = line_of(stem + ".name", 2);
  return unit.empty() ? line_of(stem + ".ended", 2) : unit;
}

void expire_outputs(const std::string& directory, const std::set<InstanceId>& running,
                    const OutputLimits& limits, WallTime now) {
  std::vector<std::tuple<WallTime, WallTime, File>>
      kept;  // by the end of their instance, then by age
  std::uint64_t bytes = 0;
  std::map<InstanceId, Copy> copies = copies_in(directory, running);
  for (auto& [id, copy] : copies) {
    if (running.contains(id)) {
      if (!copy.ended.empty())
        ::rename(copy.ended.c_str(),
                 (copy.ended.substr(0, copy.ended.rfind('.')) + ".name").c_str());
      continue;
    }
    if (copy.ended.empty()) mark_ended(directory, id, copy, now);
    if (now - copy.ended_at >= limits.keep_ended) {
      remove_files(copy);
      continue;
    }
    for (const File& log : copy.logs) {
      kept.emplace_back(copy.ended_at, log.written, log);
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
}

}  // namespace muster::workloads
