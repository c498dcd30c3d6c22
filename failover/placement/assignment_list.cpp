#include "failover/placement/assignment_list.h"

#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "base/wire/spec_size.h"

namespace muster::failover {
namespace {

constexpr std::uint64_t kItemBytes = 512;  // the size of an assignment without its spec and pins
// Up to this size a node has room for any spec, so the spec need not be measured.
constexpr std::uint64_t kSurelyFitsBytes = kAssignmentBytesMax / 4;

// The limits of the decoder (base/wire/protobuf_stream.cpp), less a margin for the rest of the
// frame.
constexpr std::uint64_t kPackedBytesMax = rpc::kFrameBytesMax - (4 << 20);
constexpr std::uint64_t kFreeElements = 190'000;
constexpr std::uint64_t kTextBytesPerElement = 16;
constexpr std::uint64_t kUnpackedBytesMax = 2 * kExpandedAssignmentBytesMax;

EncodedSize item_size(const rpc::Assignment& item) {
  EncodedSize size = encoded_size(item.spec);
  size += encoded_size(item.pins);
  size +=
      {kItemBytes / 2, 1 + item.members.size() + 2 * item.peers.size() + item.image_builds.size()};
  for (const rpc::LeasePeer& peer : item.peers) size.text_bytes += peer.gossip.host.size();
  for (const std::string& host : item.members) size.text_bytes += host.size();
  return size;
}

bool fits_one_frame(const EncodedSize& size) {
  return size.stored_bytes() <= kPackedBytesMax &&
         size.elements <= kFreeElements + size.text_bytes / kTextBytesPerElement;
}

// Instances of one revision differ in their ports, their lease and the variables of a job's run.
WorkloadSpec with_differences(WorkloadSpec shared, const WorkloadSpec& differences) {
  shared.port = differences.port;
  shared.named_ports = differences.named_ports;
  shared.lease = differences.lease;
  for (const auto& [name, value] : differences.env) shared.env[name] = value;
  return shared;
}

// Returns nullopt if `spec` differs from `shared` in more than with_differences() restores.
std::optional<WorkloadSpec> differences_of(const WorkloadSpec& spec, const WorkloadSpec& shared) {
  WorkloadSpec differences;
  differences.name = spec.name;
  differences.port = spec.port;
  differences.named_ports = spec.named_ports;
  differences.lease = spec.lease;
  for (const auto& variable : spec.env) {
    const auto same = shared.env.find(variable.first);
    if (same == shared.env.end() || same->second != variable.second)
      differences.env.insert(variable);
  }
  if (with_differences(shared, differences) != spec) return std::nullopt;
  return differences;
}

}  // namespace

std::uint64_t expanded_assignment_bytes(const Placement& placement) {
  return kItemBytes + placement.spec_bytes +
         (placement.pins.empty() ? 0 : encoded_size(placement.pins).frame_bytes());
}

bool assignment_fits(const Placements& placed, std::uint64_t expanded_bytes,
                     const WorkloadSpec& spec, const ClusterState& state) {
  if (expanded_bytes <= kSurelyFitsBytes) return true;
  Placement next;
  next.workload = spec.name;
  next.spec_bytes = static_cast<std::uint32_t>(encoded_size(spec).frame_bytes());
  if (const auto record = state.workloads.find(spec.name); record != state.workloads.end()) {
    next.revision = record->second.revision;
    next.pins = record->second.pins;
  }
  std::uint64_t bytes = expanded_bytes + expanded_assignment_bytes(next);
  if (bytes <= kAssignmentBytesMax) return true;
  if (bytes > kExpandedAssignmentBytesMax) return false;
  std::set<std::pair<std::string_view, std::uint64_t>> sent{{next.workload, next.revision}};
  for (const Placement* placement : placed) {
    if (!sent.emplace(placement->workload, placement->revision).second)
      bytes -= placement->spec_bytes;
  }
  return bytes <= kAssignmentBytesMax;
}

std::vector<rpc::Assignment> pack_assignments(const std::vector<rpc::Assignment>& items) {
  std::vector<rpc::Assignment> packed;
  std::map<std::pair<std::string_view, std::uint64_t>, const rpc::Assignment*> complete;
  EncodedSize packed_size;
  std::uint64_t unpacked_bytes = 0;
  const auto add = [&](rpc::Assignment item, std::uint64_t shared_bytes) {
    const EncodedSize own = item_size(item);
    EncodedSize size = packed_size;
    size += own;
    const std::uint64_t unpacked = unpacked_bytes + own.stored_bytes() + shared_bytes;
    if (!fits_one_frame(size) || unpacked > kUnpackedBytesMax) return false;
    packed_size = size;
    unpacked_bytes = unpacked;
    packed.push_back(std::move(item));
    return true;
  };
  for (const rpc::Assignment& item : items) {
    const std::pair<std::string_view, std::uint64_t> revision(item.spec.name, item.revision);
    rpc::Assignment sent = item;
    std::uint64_t shared_bytes = 0;
    if (const auto first = complete.find(revision); first != complete.end()) {
      if (auto differences = differences_of(item.spec, first->second->spec)) {
        sent.spec = std::move(*differences);
        sent.spec_of = first->second->instance;
        shared_bytes = encoded_size(first->second->spec).stored_bytes();
      }
    }
    if (add(std::move(sent), shared_bytes)) {
      complete.emplace(revision, &item);
    } else if (item.wanted == Wanted::Stop) {  // the name is enough to stop the instance
      rpc::Assignment stop{item.instance, item.token, item.revision, item.wanted, {}};
      stop.spec.name = item.spec.name;
      add(std::move(stop), 0);
    }
  }
  return packed;
}

Result<rpc::Assignments> unpack_assignments(rpc::Assignments packed) {
  std::map<InstanceId, const WorkloadSpec*> complete;
  std::uint64_t shared_bytes = 0;
  for (rpc::Assignment& item : packed.items) {
    if (item.spec_of == 0) {
      complete.emplace(item.instance, &item.spec);
      continue;
    }
    const auto shared = complete.find(std::exchange(item.spec_of, 0));
    if (shared == complete.end()) {
      return fail(Code::InvalidArgument, "instance " + std::to_string(item.instance) +
                                             " refers to a spec that is missing");
    }
    shared_bytes += encoded_size(*shared->second).stored_bytes();
    if (shared_bytes > kUnpackedBytesMax)
      return fail(Code::InvalidArgument, "the specs of its instances are too large together");
    item.spec = with_differences(*shared->second, item.spec);
  }
  return packed;
}

}  // namespace muster::failover
