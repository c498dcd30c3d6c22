// Runs the programs of `muster exec` in the environment of an instance on this node.
//
// A driver (Asio around pipes and terminals). Called on the control thread, where callbacks run
// too. Output is read only when a client asks for it, so a slow client slows the program down and
// costs no memory. A session is closed when its client is gone.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include <asio/io_context.hpp>

#include "agent/runtime/workloads/asio_workloads.h"
#include "api/exec.h"

namespace muster::agent {

class AsioExec {
 public:
  // Returns null if the instance is not on this node.
  using FindInstance = std::function<const Instance*(InstanceId)>;
  using Answer = std::function<void(ApiResponse)>;

  // `io` and `workloads` outlive this object.
  AsioExec(asio::io_context& io, const WorkloadContext& context, AsioWorkloads& workloads,
           FindInstance find);
  ~AsioExec();
  AsioExec(const AsioExec&) = delete;
  AsioExec& operator=(const AsioExec&) = delete;

  // Pre: is_exec(path). `answer` is called once, within a second.
  void serve(std::string_view path, std::string_view body, const Answer& answer);

 private:
  struct Session;

  [[nodiscard]] Result<std::string> start(const ExecStart& asked);
  void exchange(const ExecIo& asked, const Answer& answer);
  void await_output(const std::string& id, Session& session);
  void answer_reader(const std::string& id);
  void expire_later(const std::string& id, Session& session);
  void end(const std::string& id);

  asio::io_context& io_;
  AsioWorkloads& workloads_;
  const FindInstance find_;
  std::map<std::string, std::unique_ptr<Session>> sessions_;
  PosixExecProber programs_;
};

}  // namespace muster::agent
