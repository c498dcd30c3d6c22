// Runs blocking functions on a thread of its own, and returns their results to the control thread.
//
// A driver (Asio); any thread. The functions run one at a time, in the order of the calls, so a
// function that hangs delays all later ones. Use PosixLane where that must not happen.
#pragma once

#include <type_traits>
#include <utility>

#include <asio/io_context.hpp>
#include <asio/post.hpp>
#include <asio/thread_pool.hpp>

namespace muster {

// The destructor waits for the running function and drops the queued ones. So declare a worker
// after the members that its functions use.
class AsioWorker {
 public:
  // Starts the thread, or throws std::system_error. Pre: `io` outlives this object.
  explicit AsioWorker(asio::io_context& io) : io_(io) {}

  // `work` is called and destroyed on the worker's thread. It must not throw.
  template <class Work>
  void run(Work work) {
    asio::post(thread_, std::move(work));
  }

  // Like run(work), and then calls `done` on the thread of `io`, with the result of `work` if there
  // is one. `done` is not called once `io` has stopped.
  template <class Work, class Done>
  void run(Work work, Done done) {
    run([&io = io_, blocking = std::move(work), then = std::move(done)]() mutable {
      if constexpr (std::is_void_v<std::invoke_result_t<Work&>>) {
        blocking();
        asio::post(io, std::move(then));
      } else {
        asio::post(io, [result = blocking(), deliver = std::move(then)]() mutable {
          deliver(std::move(result));
        });
      }
    });
  }

  // Waits for all functions, including the queued ones. Later functions never run.
  void join() { thread_.join(); }

 private:
  asio::io_context& io_;
  asio::thread_pool thread_{1};
};

}  // namespace muster
