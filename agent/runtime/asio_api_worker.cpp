#include "agent/runtime/asio_api_worker.h"

#include <exception>
#include <utility>

#include <asio/post.hpp>

namespace muster::agent {

void AsioApiWorker::run(std::function<ApiResponse()> work, Done done) {
  ++open_;
  asio::post(thread_, [this, work = std::move(work), done = std::move(done)]() mutable {
    ApiResponse response;
    try {
      response = work();
    } catch (const std::exception& error) {  // out of memory: a request must not crash the agent
      response = problem(500, "internal error", error.what());
    }
    asio::post(io_, [this, response = std::move(response), done = std::move(done)]() mutable {
      --open_;
      done(std::move(response));
    });
  });
}

}  // namespace muster::agent
