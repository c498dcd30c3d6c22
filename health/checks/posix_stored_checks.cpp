#include "health/checks/posix_stored_checks.h"

#include <cerrno>
#include <charconv>
#include <map>
#include <system_error>

#include "base/io/posix_file.h"
#include "base/wire/protobuf_codec.h"

namespace muster::health {
namespace {

constexpr std::size_t kCheckFileBytesMax = std::size_t{1} << 30;

void append_record(std::string& file, const StoredCheck& check) {
  const std::string bytes = encode(check);
  file.append(std::to_string(bytes.size())).append("\n").append(bytes);
}

Result<std::vector<StoredCheck>> read_records(const std::string& path) {
  std::vector<StoredCheck> checks;
  if (::access(path.c_str(), F_OK) != 0) return checks;
  const auto damaged =
      fail(Code::DataLoss, path + " cannot be read: checks wait for a coordinator");
  std::string bytes;
  if (!read_file(path, kCheckFileBytesMax, bytes)) return damaged;
  for (std::string_view rest = bytes; !rest.empty();) {
    std::size_t size = 0;
    const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), size);
    rest.remove_prefix(static_cast<std::size_t>(end - rest.data()));
    if (error != std::errc() || !rest.starts_with('\n') || size >= rest.size()) return damaged;
    Result<StoredCheck> check = decode_stored_check(rest.substr(1, size));
    if (!check) return damaged;
    checks.push_back(std::move(*check));
    rest.remove_prefix(size + 1);
  }
  return checks;
}

Status write_records(const std::string& path, const std::string& bytes) {
  if (bytes.empty() ? ::unlink(path.c_str()) == 0 || errno == ENOENT : replace_file(path, bytes))
    return {};
  return fail(Code::Internal,
              "cannot write " + path + ": " + std::generic_category().message(errno));
}

}  // namespace

Result<std::vector<StoredCheck>> load_checks(const CheckFiles& files) {
  Result<std::vector<StoredCheck>> checks = read_records(files.on_disk);
  if (!checks) return checks;
  Result<std::vector<StoredCheck>> with_secrets = read_records(files.in_memory);
  if (!with_secrets) return with_secrets;
  std::map<std::string_view, CheckOrder*> orders;
  for (StoredCheck& one : *with_secrets) orders.emplace(one.order.spec.name, &one.order);
  for (StoredCheck& one : *checks) {
    const auto found = orders.find(one.order.spec.name);
    if (found != orders.end() && found->second->stamp == one.order.stamp)
      one.order.secrets = std::move(found->second->secrets);
  }
  return checks;
}

Status save_checks(const CheckFiles& files, const SavedChecks& checks) {
  std::string on_disk;
  std::string in_memory;
  for (const auto& [name, saved] : checks) {
    if (!saved.order->secrets.empty()) append_record(in_memory, {*saved.order});
    StoredCheck without_secrets{*saved.order, saved.attempts, saved.has_passed, saved.runs,
                                saved.unreported};
    without_secrets.order.secrets.clear();
    append_record(on_disk, without_secrets);
  }
  Status secrets_saved = write_records(files.in_memory, in_memory);
  return write_records(files.on_disk, on_disk).and_then([&] { return secrets_saved; });
}

}  // namespace muster::health
