#include "configuration/posix_probation_store.h"

#include <cerrno>
#include <system_error>

#include <unistd.h>

#include "base/io/posix_file.h"
#include "base/wire/protobuf_codec.h"

namespace muster::configuration {
namespace {

constexpr const char* kGoodFile = "/agents-config";
constexpr const char* kReportFile = "/agents-trial";

template <class T>
Status load_frame(const std::string& path, T& out) {
  if (::access(path.c_str(), F_OK) != 0) return {};
  std::string bytes;
  const auto frame = read_file(path, 2 * kSmallSetBytesMax, bytes) ? decode_frame(bytes)
                                                                   : fail(Code::DataLoss, "");
  const T* value = frame ? get_if<T>(&*frame) : nullptr;
  if (value == nullptr) {
    return fail(
        Code::DataLoss,
        path + " cannot be read: only this node's own file applies until a coordinator is known");
  }
  out = *value;
  return {};
}

tl::unexpected<Error> write_error(const std::string& path) {
  return fail(Code::Internal, "cannot write " + path + ": " +
                                  std::generic_category().message(errno) +
                                  "; after a restart, the agent may use an older configuration");
}

}  // namespace

Result<SaveProbation> load_probation(const std::string& data_dir) {
  SaveProbation state;
  return load_frame(data_dir + kGoodFile, state.good)
      .and_then([&] { return load_frame(data_dir + kReportFile, state.report); })
      .map([&] { return state; });
}

Status save_probation(const std::string& data_dir, const SaveProbation& state) {
  // Only this verdict changes the last good version.
  const bool good = state.report.verdict == Verdict::Good;
  if (good && !replace_file(data_dir + kGoodFile, encode(rpc::Frame(state.good))))
    return write_error(data_dir + kGoodFile);
  if (!replace_file(data_dir + kReportFile, encode(rpc::Frame(state.report))))
    return write_error(data_dir + kReportFile);
  return {};
}

Status forget_probation(const std::string& data_dir) {
  const std::string path = data_dir + kReportFile;
  if ((::unlink(path.c_str()) == 0 || errno == ENOENT) && sync_directory(data_dir)) return {};
  return write_error(path);
}

}  // namespace muster::configuration
