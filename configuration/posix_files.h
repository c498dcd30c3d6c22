// Stores the files of instances, and updates them safely while their processes run.
//
// Driver (files, the machine's users). Blocks; one thread at a time. Its directory should be in
// memory, and is never synced to disk. The layout is:
//
//     INSTANCE/   one instance's files, owned by its user; the agent owns the directories
//     own/        private to the agent: config items, temporary files, the salt for digests
//
// Each file is written completely and then renamed into place, so a program that watches it sees
// only one change.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/model/config_items.h"
#include "configuration/composed_files.h"
#include "workloads/process/posix_user.h"

namespace muster::configuration {

// Changes the owner of files to "UID:GID". Used when the agent lacks the privilege to do that
// itself.
using ChangeOwner =
    std::function<Status(const std::string& owner, const std::vector<std::string>& paths)>;

class PosixFiles {
 public:
  // With `is_private`, only the agent's user can enter the directory.
  PosixFiles(std::string directory, bool is_private, ChangeOwner change_owner = {})
      : directory_(std::move(directory)),
        is_private_(is_private),
        change_owner_(std::move(change_owner)) {}

  // Creates the directories that are missing. An error is Internal and mentions run_dir. Each
  // write() tries again.
  [[nodiscard]] Status open();
  [[nodiscard]] bool is_in_memory() const;

  // Writes the instance's files, and removes those of an earlier call that are not in `files`.
  // `user` is WorkloadSpec::user, and `versions` is a text that identifies the pins. No file
  // changes if:
  // - one file cannot be written, for example because the file system is full;
  // - one file could not be composed, and `versions` is not what was last written completely;
  // - `hold` is true.
  [[nodiscard]] WriteResult write(InstanceId instance, const std::string& user,
                                  const std::vector<ComposedFile>& files,
                                  const std::string& versions, bool hold = false);
  // Whether write() would change nothing.
  [[nodiscard]] bool is_up_to_date(InstanceId instance,
                                   const std::vector<ComposedFile>& files) const;
  [[nodiscard]] Status remove(InstanceId instance);
  [[nodiscard]] std::set<InstanceId> instances() const;  // those that have a directory
  // Returns the path of a file that is private to the agent, and is removed with the instance.
  [[nodiscard]] static std::string own_file(const std::string& directory, InstanceId instance);
  // Records Assignment::files_seen, so that a restarted agent finds it even if the data disk has
  // failed. Any thread. If this write also fails, seen() returns 0.
  static void note_seen(const std::string& directory, InstanceId instance, std::uint64_t digest);
  [[nodiscard]] std::uint64_t seen(InstanceId instance) const;

  // Stores config items for a restarted agent, which may have to work without masters.
  [[nodiscard]] Status keep(const ConfigUpdate& update);
  [[nodiscard]] ConfigItems kept() const;  // The coordinator resends the items that cannot be read.

 private:
  [[nodiscard]] std::string own(const std::string& name) const {
    return directory_ + "/own/" + name;
  }
  [[nodiscard]] std::string instance_directory(InstanceId instance) const {
    return directory_ + "/" + std::to_string(instance);
  }
  // Returns the names of the files written for the instance, or nothing if there is no record.
  [[nodiscard]] std::optional<std::set<std::string>> names_of(InstanceId instance) const;

  [[nodiscard]] Status change_owner(const workloads::User& owner,
                                    const std::vector<std::string>& paths) const;

  std::string directory_;
  bool is_private_;
  ChangeOwner change_owner_;
  std::string salt_;  // so that a digest stored on disk reveals nothing about a secret
};

}  // namespace muster::configuration
