// Who measures the copies that the coordinator asks for?
//
// A driver (a thread, from the first ask on; /proc, control groups, libcurl). Owned by the control
// thread. What is new is sampled at once, everything each kSampleEvery.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>
#include <vector>

#include "agent/api/view.h"
#include "agent/core/effects.h"
#include "base/model/readings.h"
#include "base/published.h"

namespace muster::agent {

class PosixSamples {
 public:
  using Taken = std::function<void(Readings)>;  // on its own thread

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
  std::optional<std::vector<SampleAsk>> asked_;  // since the thread last looked
  bool ending_ = false;
  std::thread thread_;
};

}  // namespace muster::agent
