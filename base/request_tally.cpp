#include "base/request_tally.h"

#include <algorithm>
#include <cmath>

namespace muster {
namespace {

constexpr double kRoundingError = 1e-6;  // rounding error that a subtraction may leave

// The log-likelihood of the observed failures, assuming that the observed rate is the true rate.
double likelihood(const RequestTally& tally) {
  const double share = tally.failure_share();
  if (share <= 0 || share >= 1) return 0;
  return tally.requests() * (share * std::log(share) + (1 - share) * std::log(1 - share));
}

}  // namespace

RequestTally RequestTally::of(const RequestCounts& counts) {
  return {static_cast<double>(counts.answers),
          static_cast<double>(std::min(counts.errors, counts.answers)),
          static_cast<double>(counts.failed_connections), static_cast<double>(counts.abandoned),
          static_cast<double>(counts.response_ms) / 1000};
}

RequestTally RequestTally::of_clients(RequestCounts counts) {
  const std::uint64_t connections = std::min(counts.resent, counts.failed_connections);
  const std::uint64_t errors =
      std::min({counts.resent - connections, counts.errors, counts.answers});
  counts.failed_connections -= connections;
  counts.errors -= errors;
  counts.answers -= errors;
  return of(counts);
}

double RequestTally::failure_share() const {
  return requests() > kRoundingError ? failures() / requests() : 0;
}

double RequestTally::mean_seconds() const {
  return answers > kRoundingError ? seconds / answers : 0;
}

RequestTally RequestTally::operator+(const RequestTally& other) const {
  return {answers + other.answers, errors + other.errors,
          failed_connections + other.failed_connections, abandoned + other.abandoned,
          seconds + other.seconds};
}

RequestTally RequestTally::operator-(const RequestTally& part) const {
  const auto less = [](double whole, double some) { return std::max(whole - some, 0.0); };
  return {less(answers, part.answers), less(errors, part.errors),
          less(failed_connections, part.failed_connections), less(abandoned, part.abandoned),
          less(seconds, part.seconds)};
}

RequestTally RequestTally::operator*(double factor) const {
  return {answers * factor, errors * factor, failed_connections * factor, abandoned * factor,
          seconds * factor};
}

double faded(Duration age, Duration memory) { return std::exp(-seconds(age) / seconds(memory)); }

void FadingTally::add(const RequestTally& more, Instant now) {
  sum_ = at(now) + more;
  first_ = std::min(first_, now);
  last_ = now;
}

RequestTally FadingTally::at(Instant now) const {
  return first_ == kNever ? sum_ : sum_ * faded(now - last_, memory_);
}

RequestTally FadingTally::per_second(Instant now) const {
  if (first_ == kNever) return {};
  // The first counts cover up to one second before they arrived.
  const Duration age = now - first_ + std::chrono::seconds(1);
  return at(now) * (1 / (seconds(memory_) * (1 - faded(age, memory_))));
}

bool fails_more(const RequestTally& one, const RequestTally& others, double margin,
                double evidence) {
  return one.failure_share() >= others.failure_share() + margin &&
         2 * (likelihood(one) + likelihood(others) - likelihood(one + others)) >= evidence;
}

double evidence_for_rate(const RequestTally& tally, double high, double low) {
  return 2 * (tally.failures() * std::log(high / low) +
              (tally.requests() - tally.failures()) * std::log((1 - high) / (1 - low)));
}

std::string percent_text(double share) {
  const long tenths = std::lround(share * 1000);
  if (tenths == 0 || tenths >= 10) return std::to_string(std::lround(share * 100)) + "%";
  return "0." + std::to_string(tenths) + "%";
}

}  // namespace muster
