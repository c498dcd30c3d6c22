// The commands that a master has proposed, and who waits for each.
//
// A core; owned by Master. Writes that come at the same moment are gathered and proposed together.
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

struct LocalWrite {  // a client of this node
  std::uint64_t request;
};
struct RemoteWrite {  // another agent
  StreamId stream;
  std::uint64_t id;
};
using Asker = std::variant<LocalWrite, RemoteWrite>;
struct InBatch {  // of the coordinator
  std::uint64_t batch;
};
struct OwnStep {};      // towards the masters that there should be
struct OwnRotation {};  // the next step of one
struct OwnExpiry {};    // of a named lease
struct OwnRecord {};    // of a certificate that a node has shown
struct OwnUpkeep {};    // of secrets and sets
struct OwnAlerting {    // one of the commands of the dispatcher of this term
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
  std::string bytes;  // until the engine has them
  Command command;    // as every master will read them
};

class Proposals {
 public:
  static constexpr std::size_t kGatheredMax = 256;
  using Numbered = std::vector<std::pair<std::uint64_t, std::string>>;  // for RaftEngine::propose()

  explicit Proposals(Codec codec) : codec_(std::move(codec)) {}
  [[nodiscard]] const Codec& codec() const { return codec_; }

  // InvalidArgument: it is too large, or could not be read back.
  [[nodiscard]] Result<Proposal> make(const Origin& origin, const Command& command) const;
  // True: so many are gathered that they are to be proposed now.
  [[nodiscard]] bool gather(Proposal proposal, Instant now);
  [[nodiscard]] std::vector<Proposal> take_gathered();
  [[nodiscard]] Instant deadline() const { return gathered_at_; }

  // From here on they are in flight, until take().
  [[nodiscard]] Numbered begin(std::vector<Proposal> proposals);
  [[nodiscard]] Numbered::value_type begin(Proposal proposal);
  [[nodiscard]] std::optional<Proposal> take(
      std::uint64_t number);  // nothing: it is another master's
  [[nodiscard]] std::size_t pending() const { return gathered_.size() + in_flight_.size(); }

  // One command of this batch has ended. True: it was the last.
  [[nodiscard]] bool count_done(std::uint64_t batch);
  void forget_batches() { batches_.clear(); }

 private:
  Codec codec_;
  std::vector<Proposal> gathered_;
  Instant gathered_at_ = kNever;  // the first of them
  std::map<std::uint64_t, Proposal> in_flight_;
  std::uint64_t last_ = 0;
  std::map<std::uint64_t, std::size_t> batches_;  // with the number of their commands in flight
};

}  // namespace muster::agent
