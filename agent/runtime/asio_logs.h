// Reads the output of instances for the HTTP API. It regularly records how far each output file has
// grown, so that LogQuery::since can be mapped to a position in the file.
//
// A driver (Asio, files). Created on the control thread, which it never blocks: positions are
// recorded on `disk`. Any thread may call read(), which blocks.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include "api/logs.h"
#include "api/view.h"
#include "base/error.h"
#include "base/io/asio_worker.h"
#include "workloads/logs/posix_log_reader.h"

namespace muster::agent {

class AsioLogs : public std::enable_shared_from_this<AsioLogs> {
 public:
  using ViewOf = std::function<std::shared_ptr<const View>()>;
  // `directory` holds the output of instance N as N.log.
  AsioLogs(asio::io_context& io, AsioWorker& disk, std::string directory, ViewOf view)
      : io_(io),
        timer_(io),
        disk_(disk),
        directory_(std::move(directory)),
        view_(std::move(view)) {}

  void start();  // call once; runs until this object is destroyed
  // Fails with NotFound if the instance does not run here and has left no output.
  [[nodiscard]] Result<LogText> read(InstanceId instance, const LogQuery& query);
  [[nodiscard]] std::vector<StoredLog> kept() const;
  // Reads the last lines on a separate thread. `done` is called on the control thread.
  void read_last_lines(InstanceId instance, std::function<void(std::string)> done);

 private:
  [[nodiscard]] std::string path_of(InstanceId instance) const;
  void record_positions();

  asio::io_context& io_;
  asio::steady_timer timer_;
  AsioWorker& disk_;
  std::string directory_;
  ViewOf view_;
  workloads::LogMarks marks_;
  std::optional<AsioWorker> reader_;  // created on first use; last, so that it stops first
};

}  // namespace muster::agent
