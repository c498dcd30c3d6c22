#include "workloads/logs/posix_output_relay.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdio>
#include <cstring>
#include <map>
#include <optional>
#include <system_error>
#include <vector>

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/io/posix_passing.h"
#include "workloads/logs/conmon_lines.h"
#include "workloads/logs/posix_output_file.h"

namespace muster::workloads {
namespace {

constexpr std::size_t kBlockBytes = std::size_t{64} << 10;  // the default capacity of a pipe

struct Stream {
  InstanceId instance = 0;
  Descriptor pipe;
  std::optional<ConmonLines> conmon{};  // unset if the output needs no decoding
};

struct Origin {
  InstanceId instance = 0;
  OutputForm form = OutputForm::Plain;
};

class Relay {
 public:
  Relay(int control, const RelayOptions& options) : control_(control), options_(options) {}

  int run() {
    while (control_.good() || !streams_.empty()) {
      std::vector<pollfd> watched{{control_.get(), POLLIN, 0}};  // poll ignores -1
      for (const Stream& stream : streams_) watched.push_back({stream.pipe.get(), POLLIN, 0});
      if (::poll(watched.data(), watched.size(), -1) < 0 && errno != EINTR) return 1;
      for (std::size_t i = streams_.size(); i > 0; --i) {
        if (watched[i].revents != 0 && !forward_block(streams_[i - 1])) {
          streams_.erase(streams_.begin() + static_cast<std::ptrdiff_t>(i - 1));
        }
      }
      if (watched[0].revents != 0) receive_pipe();
      close_files();
    }
    return 0;
  }

 private:
  // Moves one block from the pipe to the log. Returns false when all writers are gone.
  bool forward_block(Stream& stream) {
    const ssize_t got = ::read(stream.pipe.get(), block_.data(), block_.size());
    if (got < 0) return errno == EINTR || errno == EAGAIN;
    if (got == 0) return false;
    const auto entry = files_.try_emplace(
        stream.instance, options_.directory + "/" + std::to_string(stream.instance) + ".log",
        options_.max_bytes, options_.keep);
    OutputFile& file = entry.first->second;
    std::string_view printed(block_.data(), static_cast<std::size_t>(got));
    std::string decoded;
    if (stream.conmon) printed = decoded = stream.conmon->read(printed);
    if (!file.append(printed)) {
      std::fprintf(stderr, "muster: output of instance %llu is lost from here on: %s\n",
                   static_cast<unsigned long long>(stream.instance),
                   std::error_code(file.error(), std::generic_category()).message().c_str());
    }
    return true;
  }

  void receive_pipe() {
    Origin origin;
    auto pipe = receive_with(control_.get(), std::as_writable_bytes(std::span(&origin, 1)));
    if (!pipe || !pipe->good()) {
      control_.reset();
      // The agent is gone. Close the stderr shared with it, so that its reader sees end of file.
      const Descriptor nowhere(::open("/dev/null", O_WRONLY | O_CLOEXEC));
      ::dup2(nowhere.get(), STDERR_FILENO);
      return;
    }
    // Read once now: poll() does not report a pipe whose writers left before it was opened.
    Stream stream{origin.instance, std::move(*pipe)};
    if (origin.form == OutputForm::Conmon) stream.conmon.emplace();
    if (forward_block(stream)) streams_.push_back(std::move(stream));
  }

  void close_files() {
    std::erase_if(files_, [this](const auto& file) {
      return std::none_of(streams_.begin(), streams_.end(),
                          [&](const Stream& stream) { return stream.instance == file.first; });
    });
  }

  Descriptor control_;  // closed once the agent is gone
  RelayOptions options_;
  std::vector<Stream> streams_;
  std::map<InstanceId, OutputFile> files_;  // shared by all streams of an instance
  std::vector<char> block_ = std::vector<char>(kBlockBytes);
};

template <class T>
bool parse(const char* text, T& number) {
  const char* const end = text + std::strlen(text);
  const auto [stopped, error] = std::from_chars(text, end, number);
  return error == std::errc() && stopped == end;
}

}  // namespace

bool send_pipe(int control, InstanceId instance, OutputForm form, int pipe) {
  const Origin origin{instance, form};
  return send_with(control, std::as_bytes(std::span(&origin, 1)), pipe);
}

int relay_outputs(int control, const RelayOptions& options) {
  return Relay(control, options).run();
}

int relay_main(int argc, char** argv) {
  RelayOptions options;
  if (argc != 3 || !parse(argv[1], options.max_bytes) || options.max_bytes == 0 ||
      !parse(argv[2], options.keep) || options.keep < 0) {
    std::fputs("muster: relay-output is internal; an agent runs it for its workloads\n", stderr);
    return 2;
  }
  options.directory = argv[0];
  // The relay must outlive the programs whose last output it writes, even if all are asked to exit.
  for (const int number : {SIGTERM, SIGINT, SIGHUP, SIGPIPE, SIGXFSZ}) ::signal(number, SIG_IGN);
  ::prctl(PR_SET_NAME, "muster-output", 0, 0, 0);
  // All workloads block if the relay dies, so the OOM killer should avoid it. Needs root.
  Descriptor score(::open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC));
  if (score.good()) (void)write_all(score.get(), "-900");
  score.reset();
  return relay_outputs(STDIN_FILENO, options);
}

}  // namespace muster::workloads
