// Master: follows the masters, including this one, to new addresses.
#include "agent/core/master/master.h"

namespace muster::agent {
namespace {

constexpr Duration kSearchEvery = std::chrono::seconds(1);

}  // namespace

void Master::on_masters_gossiped(const std::vector<rpc::MasterAddress>& masters) {
  if (electorate_.addresses().set_gossiped(masters) && !formation_) refresh_electorate();
}

void Master::on_masters_reported(const std::vector<rpc::MasterAddress>& masters) {
  if (electorate_.addresses().set_reported(masters) && !formation_) refresh_electorate();
}

// After a restart, the log has only the ids and the recorded addresses of most masters. Gossip
// knows a moved master by its name, so the name must come from that master itself.
void Master::on_master_hello(const NodeName& from, MasterId log) {
  if (!is_unnamed(electorate_.name_of(log)) || !electorate_.meet(from, log, {})) return;
  refresh_electorate();
  links_.set_others(electorate_.others());
  learn_leader();
}

// Runs once a second, until this master's new address is recorded.
void Master::search(Instant now) {
  const std::string move =
      "this master has moved from " + electorate_.own_record().text() + " to " + self_.rpc.text();
  if (electorate_.is_only_voter() && !electorate_.is_searching()) {
    electorate_.postpone_search(kNever);
    return emit(
        Notice{Level::Error,
               move + ", or is a copy of the only master. If the original will never run again, "
                      "stop the agent, and run `muster recover --from-surviving-master`"});
  }
  electorate_.postpone_search(now + kSearchEvery);
  if (!electorate_.is_searching()) {
    emit(Notice{Level::Warning,
                move +
                    ". If the cluster does not follow, list the current addresses under `masters` "
                    "in muster.yaml on each node, and restart the agents"});
  }
  electorate_.set_searching(electorate_.has_moved());
  refresh_electorate();
  links_.set_others(electorate_.others());
  if (leader_.id() != 0) {
    effects_.emplace_back(MasterMoved{});
    return;
  }
  for (const auto& [name, address] : electorate_.addresses().gossiped()) links_.knock(name, now);
}

}  // namespace muster::agent
