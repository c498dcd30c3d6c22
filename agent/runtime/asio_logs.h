// Who reads what workloads print for the HTTP API, and notes where it stood when?
//
// A driver (Asio, files). Made on the control thread, which it leaves free: it looks at files on
// `disk`. read() blocks; any thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <asio/steady_timer.hpp>
#include <asio/thread_pool.hpp>

#include "agent/api/logs.h"
#include "agent/api/view.h"
#include "base/error.h"
#include "workloads/logs/posix_log_reader.h"

namespace muster::agent {

class AsioLogs : public std::enable_shared_from_this<AsioLogs> {
 public:
  using ViewOf = std::function<std::shared_ptr<const View>()>;
  // `directory`: where the output of instance N is N.log.
  AsioLogs(asio::io_context& io, asio::thread_pool& disk, std::string directory, ViewOf view)
      : timer_(io), disk_(disk), directory_(std::move(directory)), view_(std::move(view)) {}

  void start();  // once; ends with this object
  // NotFound: no copy with this number runs here, and none left anything to be read.
  [[nodiscard]] Result<LogText> read(InstanceId instance, const LogQuery& query);
  [[nodiscard]] std::vector<KeptLog> kept() const;
  // Reads the last lines on a thread of its own. `done` comes on the control thread.
  void read_last_lines(InstanceId instance, std::function<void(std::string)> done);

 private:
  [[nodiscard]] std::string path_of(InstanceId instance) const;
  void note();

  asio::steady_timer timer_;
  asio::thread_pool& disk_;
  std::string directory_;
  ViewOf view_;
  workloads::LogMarks marks_;
  std::optional<asio::thread_pool> reader_;  // made when first needed; last, so it ends first
};

}  // namespace muster::agent
