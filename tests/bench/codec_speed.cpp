// Measures encoding and decoding of network messages and of the data that masters store. `./run
// bench codec` prints the medians of many rounds, each long enough to be measured. It uses CPU
// time, so that other load on the machine matters less.
#include <algorithm>
#include <cstdio>
#include <ctime>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <malloc.h>

#include "base/wire/protobuf_codec.h"

namespace {

using namespace muster;

constexpr double kRoundUs = 2000;  // minimum length of a round
constexpr std::size_t kRoundsMin = 9;
constexpr std::size_t kRounds = 101;
constexpr double kAllUs = 2e6;  // after this total time, kRoundsMin rounds are enough

Blob blob(std::size_t bytes) { return std::make_shared<const std::string>(bytes, 'v'); }

// Returns the median CPU time of one call, in microseconds.
template <class Work>
double median(Work work) {
  std::vector<double> rounds;
  std::size_t calls = 1;
  double all = 0;
  while (rounds.size() < kRoundsMin || (rounds.size() < kRounds && all < kAllUs)) {
    malloc_trim(0);
    const std::clock_t begin = std::clock();
    for (std::size_t i = 0; i < calls; ++i) work();
    const double took = static_cast<double>(std::clock() - begin) * 1e6 / CLOCKS_PER_SEC;
    all += took;
    if (took < kRoundUs) {
      calls *= 2;
      rounds.clear();
    } else {
      rounds.push_back(took / static_cast<double>(calls));
    }
  }
  std::sort(rounds.begin(), rounds.end());
  return rounds[rounds.size() / 2];
}

template <class T, class Encode, class Decode>
void measure(const char* what, const T& value, Encode encoder, Decode decoder) {
  const std::string bytes = encoder(value);
  CHECK(decoder(bytes) == value);
  const double out = median([&] { CHECK(encoder(value).size() == bytes.size()); });
  const double in = median([&] { CHECK(decoder(bytes).has_value()); });
  std::printf("%-34s %10zu bytes %12.2f us to encode %12.2f us to decode\n", what, bytes.size(),
              out, in);
}

gossip::Packet packet() {
  gossip::Packet packet;
  packet.from = "n1";
  for (int i = 0; i < 10; ++i) {
    gossip::Card card{"worker-" + std::to_string(i), {"192.168.10.117", 7946}, {}};
    card.meta.rpc = {"192.168.10.117", 7947};
    card.meta.version = "0.1.0";
    gossip::Claim& claim = packet.claims.emplace_back();
    claim.name = card.name;
    claim.incarnation = 3;
    claim.card = std::make_shared<const gossip::Card>(card);
  }
  return packet;
}

rpc::Assignments assignments() {
  rpc::Assignments assignments;
  for (InstanceId i = 1; i <= 100; ++i) {
    rpc::Assignment& item = assignments.items.emplace_back();
    item.instance = item.token = i;
    item.spec.name = "web-" + std::to_string(i);
    item.spec.command = {"/usr/bin/web", "--port", "8080"};
    item.spec.env = {{"HOME", "/srv/web"}, {"LANG", "C.UTF-8"}};
    item.spec.liveness = ProbeSpec{};
  }
  return assignments;
}

ClusterState state() {
  ClusterState state;
  for (std::uint64_t i = 0; i < 100'000; ++i) {
    std::string key = "config/service/" + std::to_string(i);
    state.kv_bytes += key.size() + 100;
    state.kv.put(std::move(key), {.value = blob(100), .created = i, .modified = i, .version = 1});
  }
  return state;
}

}  // namespace

int main() {
  const Codec codec = protobuf_codec();
  const auto encode_any = [](const auto& value) { return encode(value); };
  measure("gossip, 10 claims", packet(), encode_any, decode_packet);
  rpc::Heartbeat heartbeat;
  heartbeat.sequence = 1000;
  heartbeat.sent_at_ns = 1'000'000'000'000;
  measure("frame, heartbeat", rpc::Frame(heartbeat), encode_any, decode_frame);
  raft::AppendEntries append;
  append.entries.assign(100, {.term = 3, .type = raft::EntryType::Command, .data = blob(500)});
  measure("frame, 100 log entries", rpc::Frame(rpc::Consensus{append}), encode_any, decode_frame);
  measure("frame, 100 assignments", rpc::Frame(assignments()), encode_any, decode_frame);
  const Command put{.body = PutKey{"config/service/7", blob(100), {}}, .request = "r1"};
  measure("command, put-key", put, codec.encode_command, codec.decode_command);
  measure("state, 100,000 keys", state(), codec.encode_state, codec.decode_state);
  return 0;
}
