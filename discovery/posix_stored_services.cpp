#include "discovery/posix_stored_services.h"

#include <cerrno>
#include <system_error>
#include <utility>

#include <sys/stat.h>

#include "base/io/posix_file.h"
#include "base/wire/protobuf_codec.h"

namespace muster::discovery {

Result<std::optional<StoredServices>> load_services(const std::string& data_dir) {
  const std::string path = data_dir + "/services";
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0 && errno == ENOENT) return std::nullopt;
  std::string bytes;
  auto frame =
      read_file(path, rpc::kFrameBytesMax, bytes) ? decode_frame(bytes) : fail(Code::DataLoss, "");
  auto* update = frame ? get_if<ServiceUpdate>(&*frame) : nullptr;
  if (update == nullptr || !update->whole) {
    return fail(Code::DataLoss,
                path + " cannot be read: no service is known until a coordinator is reached");
  }
  return StoredServices{std::move(update->changed), WallTime(std::chrono::seconds(file.st_mtime)),
                        std::move(update->ended)};
}

Status save_services(const std::string& data_dir, const ServiceList& list) {
  ServiceUpdate update{true, list.services};
  for (const auto& [node, state] : list.down) update.ended.push_back(node);
  const std::string path = data_dir + "/services";
  if (replace_file(path, encode(rpc::Frame(std::move(update))))) return {};
  return fail(Code::Internal,
              "cannot write " + path + ": " + std::generic_category().message(errno));
}

}  // namespace muster::discovery
