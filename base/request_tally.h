// Request totals that decay over time, and a statistical test that compares two of them.
//
// Plain values and pure functions.
#pragma once

#include <string>

#include "base/time.h"
#include "base/traffic.h"

namespace muster {

// Only requests that have ended count. One that still waits has neither succeeded nor failed.
struct RequestTally {
  double answers = 0;
  double errors = 0;
  double failed_connections = 0;
  double abandoned = 0;
  double seconds = 0;  // total response time of the answers

  [[nodiscard]] static RequestTally of(const RequestCounts& counts);
  // Counts each request once, with its result after all retries.
  [[nodiscard]] static RequestTally of_clients(RequestCounts counts);
  [[nodiscard]] double requests() const { return answers + failed_connections + abandoned; }
  // Requests that reached an instance.
  [[nodiscard]] double received() const { return answers + abandoned; }
  [[nodiscard]] double failures() const { return errors + failed_connections + abandoned; }
  // These two return 0 if there are no requests.
  [[nodiscard]] double failure_share() const;
  [[nodiscard]] double mean_seconds() const;

  [[nodiscard]] RequestTally operator+(const RequestTally& other) const;
  [[nodiscard]] RequestTally operator-(const RequestTally& part) const;
  [[nodiscard]] RequestTally operator*(double factor) const;
  RequestTally& operator+=(const RequestTally& other) { return *this = *this + other; }
};

// Exponential decay: what remains of a weight of 1 after `age`. After `memory`, 1/e remains.
[[nodiscard]] double faded(Duration age, Duration memory);

class FadingTally {
 public:
  explicit FadingTally(Duration memory) : memory_(memory) {}

  void add(const RequestTally& more, Instant now);
  [[nodiscard]] RequestTally at(Instant now) const;
  [[nodiscard]] const RequestTally& last() const { return sum_; }  // as of the last add()
  [[nodiscard]] RequestTally per_second(Instant now) const;

 private:
  Duration memory_;
  RequestTally sum_;
  Instant first_ = kNever;
  Instant last_{};
};

// Whether the failure rate of `one` exceeds that of `others` by at least `margin`, and the
// difference is statistically significant. `evidence` is the minimum G statistic: chance alone
// exceeds 8 once in 400 times, and 16 once in 30,000.
[[nodiscard]] bool fails_more(const RequestTally& one, const RequestTally& others, double margin,
                              double evidence);

// The G statistic for the claim that `tally` fails at the rate `high` and not at the rate `low`.
// Negative if `low` fits better. Pre: both are between 0 and 1, exclusively.
[[nodiscard]] double evidence_for_rate(const RequestTally& tally, double high, double low);

[[nodiscard]] std::string percent_text(double share);  // "20%", "0.4%"

}  // namespace muster
