// Serves a snapshot to other agents in parts (api/operations.h).
//
// A driver (with an encoder thread). Lives on the control thread of the coordinator. It holds a
// snapshot only while the snapshot is being read.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "agent/http/asio_api_worker.h"
#include "api/view.h"

namespace muster::agent {

class AsioSnapshotParts {
 public:
  explicit AsioSnapshotParts(asio::io_context& io) : encoder_(io, kAtOnceMax) {}

  void answer(const std::string& query, const std::shared_ptr<const View>& view,
              const AsioApiWorker::Done& done);
  void expire(Instant now);  // drops snapshots that are no longer being read

 private:
  static constexpr int kAtOnceMax = 4;
  struct Kept {
    std::string bytes;
    Instant read_at{};
    int readers = 0;
  };
  [[nodiscard]] ApiResponse part_of(const std::string& index, std::size_t offset);

  std::map<std::string, Kept> kept_;  // by the log index of the snapshot
  AsioApiWorker encoder_;
};

}  // namespace muster::agent
