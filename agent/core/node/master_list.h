// Keeps the masters that an agent can ask for the coordinator, chooses the next one to ask, and
// records which ones were unreachable or have refused the agent.
//
// A core; owned by Session.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/model/rpc.h"
#include "base/rng.h"
#include "base/time.h"

namespace muster::agent {

class MasterList {
 public:
  using Entry = std::pair<NodeName, Address>;
  struct Unreached {
    Address address;
    std::string why;
    Instant since{};
  };

  // The first master to ask is chosen at random. Pre: `configured` is not empty.
  MasterList(std::vector<Entry> configured, Rng& rng);

  // An address that the cluster reports wins over a configured one, which wins over a gossiped one.
  // A gossiped address that loses still gets its turn if it is among `ours`, the masters that name
  // this agent's cluster: that master may have moved there.
  void set_reported(const std::vector<rpc::MasterAddress>& masters);  // ignores an empty list
  void set_gossiped(const std::vector<rpc::MasterAddress>& masters,
                    const std::vector<rpc::MasterAddress>& ours = {});
  [[nodiscard]] std::optional<Address> address_of(const NodeName& name) const;
  // The masters that the cluster reports, or else the configured ones.
  [[nodiscard]] const std::vector<Entry>& current() const {
    return reported_.empty() ? configured_ : reported_;
  }
  [[nodiscard]] std::size_t size() const { return all_.size(); }
  [[nodiscard]] Entry take_next();  // round robin

  // A candidate may be a master. It is asked once, and does not become a part of the list.
  void add_candidate(const rpc::MasterAddress& master);
  [[nodiscard]] std::optional<Entry> take_candidate();

  // Marks a coordinator that was just lost. If it is the next master to ask, it is skipped.
  void avoid(const NodeName& name, Instant until);
  [[nodiscard]] bool is_avoided(const NodeName& name, Instant now) const {
    return name == avoided_ && now < avoided_until_;
  }

  void on_reached(const NodeName& name) { unreached_.erase(name); }
  void on_unreached(const NodeName& name, const std::string& why, Instant now);
  // The first failure to connect to each master since it was reached or the agent was registered.
  [[nodiscard]] const std::map<NodeName, Unreached>& unreached() const { return unreached_; }

  void on_accepted();  // a master has accepted the agent's Hello, so earlier refusals are forgotten
  // Returns false if this master's refusal was already recorded.
  [[nodiscard]] bool on_refused(const NodeName& name) { return refused_by_.insert(name).second; }
  [[nodiscard]] bool all_refuse() const { return refused_by_.size() >= names_; }
  [[nodiscard]] bool was_ever_accepted() const { return accepted_; }

  void on_registered();  // the search for the coordinator is over

 private:
  void merge();

  std::vector<Entry> reported_;
  std::vector<Entry> configured_;
  std::vector<Entry> gossiped_;
  std::vector<Entry> ours_;
  std::vector<Entry> all_;  // these four, merged
  std::size_t names_;       // the number of masters in `all_`
  std::size_t next_ = 0;    // an index into `all_`
  std::vector<Entry> candidates_;
  NodeName avoided_;
  Instant avoided_until_{};
  std::map<NodeName, Unreached> unreached_;
  bool accepted_ = false;
  std::set<NodeName> refused_by_;
};

}  // namespace muster::agent
