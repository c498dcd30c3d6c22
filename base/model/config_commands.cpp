#include "base/model/config_commands.h"

#include <set>

#include "base/problem.h"

namespace muster {

Error plain_cluster_secret_error() {
  return {Code::Conflict,
          "this cluster is plain and reaches beyond loopback, so anyone on the network could read "
          "a secret: create a secured cluster with `muster init`"};
}

Status check_files(const std::vector<PutFile>& files) {
  const auto wrong = [](std::string why) { return fail(Code::InvalidArgument, std::move(why)); };
  if (files.empty() || files.size() > kFilesMax) {
    return wrong("a config set has 1 to " + std::to_string(kFilesMax) + " files, these are " +
                 std::to_string(files.size()));
  }
  std::set<std::string_view> names;
  std::size_t bytes = 0;
  for (const PutFile& file : files) {
    if (Status named = check_file_name(file.name); !named) return named;
    if (!names.insert(file.name).second) return wrong(in_quotes(file.name) + " is there twice");
    if (file.bytes.size() > kFileBytesMax) {
      return wrong(in_quotes(file.name) + " is too large: a file has at most 4 MiB");
    }
    if (file.mode > 0777) return wrong("the mode of " + in_quotes(file.name) + " is beyond 0777");
    bytes += file.bytes.size();
  }
  if (bytes <= kSetBytesMax) return {};
  return wrong("these files have " + std::to_string(bytes) +
               " bytes: a config set has at most 8 MiB");
}

bool are_small(const std::vector<PutFile>& files) {
  std::size_t bytes = 0;
  for (const PutFile& file : files) {
    if (file.bytes.size() > kSmallFileBytesMax) return false;
    bytes += file.bytes.size();
  }
  return bytes <= kSmallSetBytesMax;
}

std::vector<SecretValue> PutSecret::all() const {
  std::vector<SecretValue> secrets{{name, value, equals}};
  secrets.insert(secrets.end(), more.begin(), more.end());
  return secrets;
}

}  // namespace muster
