#include "workloads/logs/posix_outputs.h"

#include <array>
#include <cerrno>
#include <chrono>
#include <system_error>
#include <thread>

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

namespace muster::workloads {
namespace {

// A large buffer lets programs keep running while a relay is replaced.
constexpr int kPipeBytes = 256 * 1024;
constexpr mode_t kPipeMode = 0666;
constexpr std::string_view kConmonLine = "\n\nconmon\n";
constexpr std::size_t kNameBytesMax = 4096;

tl::unexpected<Error> output_error(const std::string& what) {
  return fail(Code::Internal,
              what + ": " + std::error_code(errno, std::generic_category()).message());
}

// Opens the read end, unless the pipe already has a reader. A reader holds the flock, also while
// the descriptor is being handed over.
Descriptor open_if_unread(const std::string& path) {
  Descriptor pipe(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC));
  struct stat info {};
  const bool free = pipe.good() && ::fstat(pipe.get(), &info) == 0 && S_ISFIFO(info.st_mode) &&
                    ::flock(pipe.get(), LOCK_EX | LOCK_NB) == 0;
  return free ? std::move(pipe) : Descriptor();
}

// True if `path` is a pipe as open() creates it, and no process has it open.
bool is_idle_pipe(const std::string& path) {
  struct stat info {};
  if (::lstat(path.c_str(), &info) != 0 || info.st_mode != (S_IFIFO | kPipeMode)) return false;
  const Descriptor writing(::open(path.c_str(), O_WRONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC));
  if (writing.good() || errno != ENXIO) return false;  // ENXIO: no reader
  const Descriptor reading = open_if_unread(path);
  char byte = 0;
  return reading.good() && ::read(reading.get(), &byte, 1) == 0;  // 0: no writer either
}

Descriptor open_pipe_of(const std::string& log_path) {
  constexpr std::string_view kLog = ".log";
  if (!log_path.ends_with(kLog)) return Descriptor();
  const std::string path = log_path.substr(0, log_path.size() - kLog.size()) + ".pipe";
  return Descriptor(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC));
}

}  // namespace

std::string PosixOutputs::path(InstanceId instance, const char* ending) const {
  return options_.directory + "/" + std::to_string(instance) + ending;
}

Status PosixOutputs::write_name(InstanceId instance, const std::string& text) {
  const std::string name = path(instance, ".name");
  ::unlink(path(instance, ".ended").c_str());
  if (name_of(instance) == text) return {};  // a restart; truncating could block on the disk
  const Descriptor about(
      ::open(name.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0640));
  if (about.good() && write_all(about.get(), text)) return {};
  return output_error("cannot write " + name);
}

Status PosixOutputs::refer_to_journal(InstanceId instance, const std::string& workload,
                                      const std::string& unit) {
  // Create an empty log, because an instance without one is not listed.
  const std::string log = path(instance, ".log");
  const Descriptor empty(::open(log.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0640));
  if (!empty.good()) return output_error("cannot make " + log);
  return write_name(instance, workload + "\n" + unit + "\n");
}

Result<Descriptor> PosixOutputs::open(InstanceId instance, const std::string& workload,
                                      OutputForm form) {
  std::string text = workload;
  text += form == OutputForm::Conmon ? kConmonLine : "\n";
  if (Status named = write_name(instance, text); !named) {
    return tl::unexpected<Error>(named.error());
  }
  // Create a new pipe if leftovers of an earlier process may still write into the old one.
  // Otherwise reuse it, because changing the directory blocks while the disk is busy.
  const std::string pipe = path(instance, ".pipe");
  if (form != OutputForm::Plain || !is_idle_pipe(pipe)) {
    release_writer(pipe);
    ::unlink(pipe.c_str());
    if (::mkfifo(pipe.c_str(), 0600) != 0 || ::chmod(pipe.c_str(), kPipeMode) != 0) {
      return output_error("cannot make " + pipe);
    }
  }
  const Descriptor reading = open_if_unread(pipe);
  Descriptor writing(::open(pipe.c_str(), O_RDWR | O_NOFOLLOW | O_CLOEXEC));
  if (!reading.good() || !writing.good()) return output_error("cannot open " + pipe);
  ::fcntl(writing.get(), F_SETPIPE_SZ, kPipeBytes);
  if (Status given = hand_over(instance, form, reading); !given)
    return tl::unexpected(given.error());
  return writing;
}

void PosixOutputs::set_bounds(std::uint64_t max_bytes, int keep) {
  if (max_bytes == options_.max_bytes && keep == options_.keep) return;
  options_.max_bytes = max_bytes;
  options_.keep = keep;
  control_.reset();
  if (relay_ > 0) retired_.push_back(std::exchange(relay_, 0));
}

void PosixOutputs::reconnect_pipes(const std::vector<InstanceId>& running) {
  std::erase_if(retired_, [](pid_t relay) { return ::waitpid(relay, nullptr, WNOHANG) != 0; });
  pollfd relay{control_.get(), POLLIN, 0};  // the relay never sends: any event means it exited
  std::set<InstanceId> read = std::exchange(relayed_, {});
  if (!control_.good() || ::poll(&relay, 1, 0) != 0) read.clear();
  for (const InstanceId instance : running) relayed_.insert(read.extract(instance));
  for (const InstanceId instance : running) {  // a separate loop, as hand_over() may clear relayed_
    if (relayed_.contains(instance)) continue;
    const Descriptor pipe = open_if_unread(path(instance, ".pipe"));
    // retried by the next call
    if (pipe.good()) (void)hand_over(instance, form_of(instance), pipe);
  }
}

std::string PosixOutputs::name_of(InstanceId instance) const {
  const Descriptor about(
      ::open(path(instance, ".name").c_str(), O_RDONLY | O_NOFOLLOW | O_CLOEXEC));
  std::string text;
  return about.good() && read_up_to(about.get(), kNameBytesMax, text) ? text : "";
}

OutputForm PosixOutputs::form_of(InstanceId instance) const {
  return name_of(instance).ends_with(kConmonLine) ? OutputForm::Conmon : OutputForm::Plain;
}

Status PosixOutputs::hand_over(InstanceId instance, OutputForm form, const Descriptor& pipe) {
  if (!control_.good() || !send_pipe(control_.get(), instance, form, pipe.get())) {
    relayed_.clear();
    if (Status started = start_relay(); !started) return started;
    if (!send_pipe(control_.get(), instance, form, pipe.get())) {
      return output_error("cannot reach the process that writes output down");
    }
  }
  // Leave conmon's pipes out of relayed_, so that reconnect_pipes() keeps checking them. The relay
  // closes a pipe without writers, and conmon may open its pipe later.
  if (form == OutputForm::Plain) relayed_.insert(instance);
  return {};
}

Status PosixOutputs::start_relay() {
  if (relay_ > 0) ::waitpid(relay_, nullptr, WNOHANG);  // the old relay has exited, or will soon
  std::array<int, 2> ends{-1, -1};
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()) != 0) {
    return output_error("cannot make a socket");
  }
  control_ = Descriptor(ends[0]);
  const Descriptor other(ends[1]);
  std::array<std::string, 5> words{"muster", kRelayCommand, options_.directory,
                                   std::to_string(options_.max_bytes),
                                   std::to_string(options_.keep)};
  std::array<char*, 6> arguments{};
  for (std::size_t i = 0; i < words.size(); ++i) arguments.at(i) = words.at(i).data();
  std::array<char*, 1> no_variables{};

  posix_spawn_file_actions_t files;
  posix_spawnattr_t attributes;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawnattr_init(&attributes);
  ::posix_spawn_file_actions_adddup2(&files, other.get(), STDIN_FILENO);
  ::posix_spawn_file_actions_addopen(&files, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
  ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  sigset_t none;
  ::sigemptyset(&none);
  ::posix_spawnattr_setsigmask(&attributes, &none);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK);
  errno = ::posix_spawn(&relay_, program_.c_str(), &files, &attributes, arguments.data(),
                        no_variables.data());
  const int error = errno;
  ::posix_spawn_file_actions_destroy(&files);
  ::posix_spawnattr_destroy(&attributes);
  errno = error;
  if (error == 0) return {};
  control_.reset();
  relay_ = 0;
  return output_error("cannot begin the process that writes output down");
}

void release_writer(const std::string& pipe) {
  const Descriptor reader(::open(pipe.c_str(), O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC));
}

void await_output(const std::string& log_path) {
  const Descriptor pipe = open_pipe_of(log_path);
  for (int waited = 0; pipe.good() && waited < 200; ++waited) {
    int bytes = 0;
    if (::ioctl(pipe.get(), FIONREAD, &bytes) != 0 || bytes == 0) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
}

// The relay releases its lock on a pipe after it has written the last byte to the log.
void await_last_output(const std::string& log_path) {
  const Descriptor pipe = open_pipe_of(log_path);
  for (int waited = 0; pipe.good() && waited < 1000; ++waited) {
    if (::flock(pipe.get(), LOCK_EX | LOCK_NB) == 0) return;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
}

}  // namespace muster::workloads
