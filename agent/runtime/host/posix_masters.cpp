#include "agent/runtime/host/posix_masters.h"

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <system_error>

#include <fcntl.h>

#include "base/io/posix_file.h"

namespace muster::agent {
namespace {

constexpr std::size_t kFileBytesMax = std::size_t{64} << 10;

tl::unexpected<Error> failure(const char* what, const std::string& path) {
  return fail(Code::Internal, std::string("cannot ") + what + " " + path + ": " +
                                  std::generic_category().message(errno));
}

}  // namespace

Result<std::vector<rpc::MasterAddress>> load_masters(const std::string& path) {
  std::vector<rpc::MasterAddress> masters;
  const Descriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (!file.good() && errno == ENOENT) return masters;
  std::string text;
  if (!file.good() || !read_up_to(file.get(), kFileBytesMax, text)) return failure("read", path);
  std::string_view rest = text;
  for (std::size_t number = 1; !rest.empty(); ++number) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
    const std::size_t blank = std::min(line.find(' '), line.size());
    const NodeName name(line.substr(0, blank));
    const auto rpc = parse_address(line.substr(std::min(line.size(), blank + 1)));
    if (!valid_name(name) || !rpc || masters.size() >= rpc::kMastersMax) {
      return fail(Code::InvalidArgument, path + ":" + std::to_string(number) +
                                             ": expected NAME HOST:PORT; the file can be "
                                             "deleted");
    }
    masters.push_back({name, *rpc});
  }
  return masters;
}

Status save_masters(const std::string& path, const std::vector<rpc::MasterAddress>& masters) {
  std::string text;
  for (const rpc::MasterAddress& master : masters) {
    text += master.name + " " + master.rpc.text() + "\n";
  }
  if (!replace_file(path, text)) return failure("write", path);
  return {};
}

}  // namespace muster::agent
