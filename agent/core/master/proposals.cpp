#include "agent/core/master/proposals.h"

#include <algorithm>

#include "base/model/rpc.h"

namespace muster::agent {

namespace {

// Half of a frame, because a command shares its frame with other commands.
constexpr std::size_t kCommandBytesMax = rpc::kFrameBytesMax / 2;

}  // namespace

// A command that cannot be decoded must never get into the log, because it would stop every master.
Result<Proposal> Proposals::make(const Origin& origin, const Command& command) const {
  std::string bytes = codec_.encode_command(command);
  if (bytes.size() > kCommandBytesMax) {
    return fail(Code::InvalidArgument, "cannot be kept in the log: it has more than " +
                                           std::to_string(kCommandBytesMax >> 20) + " MiB");
  }
  Result<Command> back = codec_.decode_command(bytes);
  if (!back) return fail(Code::InvalidArgument, "cannot be kept in the log: " + back.error().text);
  return Proposal{origin, std::move(bytes), std::move(*back)};
}

bool Proposals::gather(Proposal proposal, Instant now) {
  gathered_.push_back(std::move(proposal));
  gathered_at_ = std::min(gathered_at_, now);
  return gathered_.size() >= kGatheredMax;
}

std::vector<Proposal> Proposals::take_gathered() {
  gathered_at_ = kNever;
  return std::exchange(gathered_, {});
}

Proposals::Numbered Proposals::begin(std::vector<Proposal> proposals) {
  Numbered numbered;
  for (Proposal& proposal : proposals) numbered.push_back(begin(std::move(proposal)));
  return numbered;
}

Proposals::Numbered::value_type Proposals::begin(Proposal proposal) {
  if (const auto* part = std::get_if<InBatch>(&proposal.origin)) ++batches_[part->batch];
  std::string bytes = std::exchange(proposal.bytes, {});
  in_flight_.emplace(++last_, std::move(proposal));
  return {last_, std::move(bytes)};
}

std::optional<Proposal> Proposals::take(std::uint64_t number) {
  auto found = in_flight_.extract(number);
  if (!found) return std::nullopt;
  return std::move(found.mapped());
}

bool Proposals::count_done(std::uint64_t batch) {
  const auto open = batches_.find(batch);
  if (open == batches_.end() || --open->second > 0) return false;
  batches_.erase(open);
  return true;
}

}  // namespace muster::agent
