#include "configuration/posix_kept_trial.h"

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
    return fail(Code::DataLoss,
                path + " cannot be read: the own file alone counts until a coordinator is known");
  }
  out = *value;
  return {};
}

tl::unexpected<Error> unwritten(const std::string& path) {
  return fail(Code::Internal, "cannot write " + path + ": " +
                                  std::generic_category().message(errno) +
                                  "; the next agent may go by an older configuration");
}

}  // namespace

Result<KeepTrial> load_trial(const std::string& data_dir) {
  KeepTrial kept;
  return load_frame(data_dir + kGoodFile, kept.good)
      .and_then([&] { return load_frame(data_dir + kReportFile, kept.report); })
      .map([&] { return kept; });
}

Status save_trial(const std::string& data_dir, const KeepTrial& kept) {
  const bool good = kept.report.verdict == Verdict::Good;  // else that has not changed
  if (good && !replace_file(data_dir + kGoodFile, encode(rpc::Frame(kept.good))))
    return unwritten(data_dir + kGoodFile);
  if (!replace_file(data_dir + kReportFile, encode(rpc::Frame(kept.report))))
    return unwritten(data_dir + kReportFile);
  return {};
}

Status forget_trial(const std::string& data_dir) {
  const std::string path = data_dir + kReportFile;
  if ((::unlink(path.c_str()) == 0 || errno == ENOENT) && sync_directory(data_dir)) return {};
  return unwritten(path);
}

}  // namespace muster::configuration
