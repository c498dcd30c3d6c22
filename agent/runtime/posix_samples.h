// Measures instances at the coordinator's request.
//
// A driver (/proc, control groups, libcurl, and a thread that starts with the first request). Owned
// by the control thread. A new request is sampled at once, and all requests every kSampleEvery.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "agent/core/effects.h"
#include "api/view.h"
#include "base/model/readings.h"
#include "base/published.h"

namespace muster::agent {

class PosixSamples {
 public:
  using Taken = std::function<void(Readings)>;  // called on the sampling thread

  // Pre: `views` outlives this object.
  PosixSamples(const Published<View>& views, Taken taken)
      : views_(views), taken_(std::move(taken)) {}
  ~PosixSamples();
  PosixSamples(const PosixSamples&) = delete;
  PosixSamples& operator=(const PosixSamples&) = delete;

  void act(TakeSamples& effect);

 private:
  class Round;
  void run();

  const Published<View>& views_;
  Taken taken_;
  std::mutex mutex_;
  std::condition_variable woken_;
  std::optional<std::vector<SampleRequest>> asked_;  // set until the thread picks it up
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace muster::agent
