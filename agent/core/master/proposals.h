// Tracks the commands that a master has proposed, and the origin that waits for each result.
//
// A core; owned by Master. Writes that arrive together are gathered and proposed together.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/error.h"
#include "base/model/command.h"
#include "base/model/raft_types.h"
#include "base/time.h"
#include "base/wire/codec.h"

namespace muster::agent {

struct LocalWrite {  // a write from a client of this node
  std::uint64_t request;
};
struct RemoteWrite {  // a write that another agent has forwarded
  StreamId stream;
  std::uint64_t id;
};
using Asker = std::variant<LocalWrite, RemoteWrite>;
struct InBatch {  // a command in a batch of the coordinator
  std::uint64_t batch;
};
struct OwnStep {};      // a step towards the desired set of masters
struct OwnRotation {};  // the next step of a key rotation
struct OwnExpiry {};    // the expiry of a named lease
struct OwnRecord {};    // records a certificate that a node has presented
struct OwnUpkeep {};    // maintenance of secrets and config sets
struct OwnAlerting {    // a command of this term's alert dispatcher
  raft::Term term;
};
struct Issued {  // records a certificate that was signed
  std::uint64_t number;
  Asker to;
};
using Origin = std::variant<LocalWrite, RemoteWrite, InBatch, OwnStep, OwnRotation, OwnExpiry,
                            OwnRecord, OwnUpkeep, OwnAlerting, Issued>;

struct Proposal {
  Origin origin;
  std::string bytes;  // the encoded command, until the engine takes it
  Command command;    // decoded from `bytes`, as every master will read it
};

class Proposals {
 public:
  static constexpr std::size_t kGatheredMax = 256;
  using Numbered = std::vector<std::pair<std::uint64_t, std::string>>;  // for RaftEngine::propose()

  explicit Proposals(Codec codec) : codec_(std::move(codec)) {}
  [[nodiscard]] const Codec& codec() const { return codec_; }

  // Fails with InvalidArgument if the command is too large, or cannot be decoded again.
  [[nodiscard]] Result<Proposal> make(const Origin& origin, const Command& command) const;
  // Returns true if so many proposals are gathered that they must be proposed now.
  [[nodiscard]] bool gather(Proposal proposal, Instant now);
  [[nodiscard]] std::vector<Proposal> take_gathered();
  [[nodiscard]] Instant deadline() const { return gathered_at_; }

  // Marks the proposals as in flight, until take().
  [[nodiscard]] Numbered begin(std::vector<Proposal> proposals);
  [[nodiscard]] Numbered::value_type begin(Proposal proposal);
  [[nodiscard]] std::optional<Proposal> take(
      std::uint64_t number);  // Returns nothing for a proposal of another master.

  // Call when a command of this batch has finished. Returns true if it was the last.
  [[nodiscard]] bool count_done(std::uint64_t batch);
  void forget_batches() { batches_.clear(); }

 private:
  Codec codec_;
  std::vector<Proposal> gathered_;
  Instant gathered_at_ = kNever;  // when the first of `gathered_` arrived
  std::map<std::uint64_t, Proposal> in_flight_;
  std::uint64_t last_ = 0;
  std::map<std::uint64_t, std::size_t> batches_;  // number of commands in flight, by batch
};

}  // namespace muster::agent
