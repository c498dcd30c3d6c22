#include "agent/http/asio_api_worker.h"

#include <exception>
#include <utility>

namespace muster::agent {

void AsioApiWorker::run(std::function<ApiResponse()> work, Done done) {
  ++open_;
  worker_.run(
      [work = std::move(work)] {
        try {
          return work();
        } catch (const std::exception& error) {  // out of memory must not crash the agent
          return problem(500, "internal error", error.what());
        }
      },
      [this, done = std::move(done)](ApiResponse response) {
        --open_;
        done(std::move(response));
      });
}

}  // namespace muster::agent
