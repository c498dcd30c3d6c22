#include "discovery/traffic/haproxy_counters.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

namespace muster::discovery {
namespace {

// HAProxy's `rtime` is the plain mean of a server's first 512 responses. After that it is a moving
// average in which each new response has the weight 1/512.
constexpr double kTimedResponses = 512;
// An idle backend is read this many more times, so that everything that was open gets counted.
constexpr int kReadingsAfterUse = 3;

// The columns of `show stat`. HAProxy only ever appends new ones.
constexpr std::size_t kBackend = 0;
constexpr std::size_t kServer = 1;
constexpr std::size_t kOpenSessions = 4;
constexpr std::size_t kSessions = 7;
constexpr std::size_t kConnectErrors = 13;
constexpr std::size_t kResponseErrors = 14;
constexpr std::size_t kRetries = 15;
constexpr std::size_t kRedispatches = 16;
constexpr std::size_t kBackendId = 27;
constexpr std::size_t kFirstStatusClass = 39;  // 1xx; empty in TCP mode
constexpr std::size_t kStatus5xx = 43;
constexpr std::size_t kOtherStatus = 44;
constexpr std::size_t kResponseTime = 60;
constexpr std::size_t kAddress = 73;
constexpr std::size_t kColumnsNeeded = kResponseTime + 1;
constexpr std::size_t kColumnsRead = kAddress + 1;

class Row {
 public:
  explicit Row(std::string_view line) {
    for (std::size_t comma = 0; cells_.size() < kColumnsRead && comma != std::string_view::npos;) {
      comma = line.find(',');
      cells_.push_back(line.substr(0, comma));
      line.remove_prefix(comma + 1);
    }
  }
  [[nodiscard]] bool is_whole() const { return cells_.size() >= kColumnsNeeded; }
  [[nodiscard]] std::string address() const {
    return std::string(cells_.size() > kAddress ? cells_[kAddress] : "");
  }
  [[nodiscard]] std::string_view text(std::size_t column) const { return cells_[column]; }
  [[nodiscard]] std::uint64_t number(std::size_t column) const {  // 0 if the cell has no number
    std::uint64_t value = 0;
    std::from_chars(cells_[column].data(), cells_[column].data() + cells_[column].size(), value);
    return value;
  }

 private:
  std::vector<std::string_view> cells_;
};

template <class Visit>
void for_each_row(std::string_view table, const Visit& visit) {
  while (!table.empty()) {
    const std::string_view line = table.substr(0, table.find('\n'));
    table.remove_prefix(std::min(line.size() + 1, table.size()));
    if (line.starts_with('#')) continue;
    if (const Row row(line); row.is_whole()) visit(row);
  }
}

std::uint64_t responses_in(const Row& row) {
  std::uint64_t responses = 0;
  for (std::size_t column = kFirstStatusClass; column <= kOtherStatus; ++column)
    responses += row.number(column);
  return responses;
}

RequestCounts totals_in(const Row& row) {
  RequestCounts totals{.requests = row.number(kSessions)};
  totals.resent = row.number(kRetries) + row.number(kRedispatches);
  totals.failed_connections = row.number(kConnectErrors) + totals.resent;
  if (row.text(kFirstStatusClass).empty()) return totals;
  totals.answers = responses_in(row) + row.number(kResponseErrors);
  totals.errors = row.number(kStatus5xx) + row.number(kResponseErrors);
  return totals;
}

// Returns the total time of the responses between two readings of the mean. The mean is in whole
// milliseconds, so the result may be off by kTimedResponses ms. These errors do not accumulate.
double time_between(double mean_before, double before, double mean, double responses) {
  if (responses <= kTimedResponses) return mean * responses - mean_before * before;
  const double added = responses - before;
  if (added == 0) return (mean - mean_before) * kTimedResponses;
  const double weight = 1 - std::pow(1 - 1 / kTimedResponses, added);
  return added * (mean_before + (mean - mean_before) / weight);
}

}  // namespace

std::set<std::string> backends_in_use(std::string_view answers) {
  std::set<std::string> backends;
  for_each_row(answers, [&](const Row& row) {
    if (row.number(kOpenSessions) != 0) backends.emplace(row.text(kBackend));
  });
  return backends;
}

ServersInUse servers_in_use(std::string_view answers) {
  ServersInUse servers;
  for_each_row(answers, [&](const Row& row) {
    if (row.number(kOpenSessions) != 0)
      (row.text(kFirstStatusClass).empty() ? servers.tcp : servers.http).insert(row.address());
  });
  return servers;
}

std::vector<std::string> HaproxyCounters::commands_after(
    std::string_view backends, const std::function<bool(std::string_view)>& wanted) {
  std::vector<std::string> commands;
  for_each_row(backends, [&](const Row& row) {
    if (row.text(kBackend).starts_with("resend_")) {
      const std::uint64_t total = row.number(kRetries) + row.number(kRedispatches);
      const std::uint64_t before =
          std::exchange(backends_[std::string(row.text(kBackend))].resends, total);
      resends_[1] += total < before ? total : total - before;
    }
    if (row.number(kSessions) == 0 || !wanted(row.text(kBackend))) return;
    Backend& backend = backends_[std::string(row.text(kBackend))];
    const bool has_new =
        std::exchange(backend.sessions, row.number(kSessions)) != row.number(kSessions);
    if (has_new || row.number(kOpenSessions) != 0) backend.readings_due = kReadingsAfterUse;
    if (backend.readings_due == 0) return;
    --backend.readings_due;
    commands.push_back("show stat " + std::to_string(row.number(kBackendId)) + " 4 -1");
  });
  return commands;
}

// A connection attempt counts as successful if it has not failed two readings later.
void HaproxyCounters::complete_tcp(Server& server, const RequestCounts& totals,
                                   RequestCounts& counts) {
  auto& [older, newer] = server.earlier_attempts;
  const std::uint64_t decided = std::exchange(older, std::exchange(newer, totals.requests));
  const std::uint64_t known = server.connections + totals.failed_connections;
  counts.answers = decided - std::min(decided, known);
  server.connections += counts.answers;
}

void HaproxyCounters::add_time(Server& server, std::uint64_t responses, double mean_ms,
                               RequestCounts& counts) {
  responses = std::max(responses, server.responses);
  server.unreported_ms += time_between(server.mean_ms, static_cast<double>(server.responses),
                                       mean_ms, static_cast<double>(responses));
  server.mean_ms = mean_ms;
  server.responses = responses;
  if (counts.answers == 0 || server.unreported_ms < 1) return;
  counts.response_ms = static_cast<std::uint64_t>(server.unreported_ms);
  server.unreported_ms -= static_cast<double>(counts.response_ms);
}

// HAProxy counts resent requests for all services together. Each follows a broken response.
void HaproxyCounters::share_resends(const BrokenResponses& broken) {
  std::uint64_t unshared = 0;
  for (const auto& [counts, number] : broken) unshared += number;
  std::uint64_t left = std::min(resends_[0] + resends_[1], unshared);
  resends_ = {std::min(resends_[1], resends_[0] + resends_[1] - left), 0};
  for (const auto& [counts, number] : broken) {
    const std::uint64_t share = left * number / unshared;
    counts->resent += share;
    left -= share;
    unshared -= number;
  }
}

std::map<std::string, HaproxyCounters::OfServers> HaproxyCounters::take(std::string_view servers) {
  std::map<std::string, OfServers> by_backend;
  BrokenResponses broken;
  for_each_row(servers, [&](const Row& row) {
    const RequestCounts totals = totals_in(row);
    if (totals == RequestCounts{}) return;
    const std::string backend(row.text(kBackend));
    const std::string name(row.text(kServer));
    Server& server = servers_[backend + "/" + name];
    const RequestCounts& before = server.totals;
    if (totals.requests < before.requests || totals.answers < before.answers ||
        totals.errors < before.errors || totals.failed_connections < before.failed_connections ||
        totals.resent < before.resent)
      server = {};  // the counters were cleared externally
    RequestCounts counts{totals.requests - before.requests, totals.answers - before.answers,
                         totals.errors - before.errors,
                         totals.failed_connections - before.failed_connections};
    counts.resent = totals.resent - before.resent;
    const bool is_http = !row.text(kFirstStatusClass).empty();
    if (is_http) {
      // HAProxy counts a response twice if it follows a 1xx response, or is cut short.
      counts.answers = std::min(counts.answers, counts.requests + server.open);
      counts.errors = std::min(counts.errors, counts.answers);
      add_time(server, responses_in(row), static_cast<double>(row.number(kResponseTime)), counts);
    } else {
      complete_tcp(server, totals, counts);
    }
    server.totals = totals;
    server.open = is_http ? row.number(kOpenSessions) : 0;
    const std::uint64_t broken_before = std::exchange(server.broken, row.number(kResponseErrors));
    if (counts == RequestCounts{} && server.open == 0) return;
    ServerCounts& kept = by_backend[backend][name] = {counts, server.open};
    if (server.broken > broken_before)
      broken.emplace_back(&kept.counts, server.broken - broken_before);
  });
  share_resends(broken);
  return by_backend;
}

}  // namespace muster::discovery
