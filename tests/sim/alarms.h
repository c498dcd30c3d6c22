// Does whoever was told of a begin hear of its end, whatever fails?
//
// Lets the rules of nodes fire and end, others post, people silence and acknowledge, and receivers
// refuse, hang and lose their answers. Everything is drawn from one seed.
#pragma once

#include <map>
#include <string>

#include "base/rng.h"
#include "world.h"

namespace muster::sim {

class Alarms {
 public:
  // Before the agents start. `world` outlives this object, and does not run after it.
  Alarms(World& world, std::uint64_t seed);

  // Nothing begins or ends any more, and receivers are well.
  void calm() { lively_ = false; }
  void end_all();
  // Each says what is wrong; empty: nothing.
  [[nodiscard]] std::string untold_begin() const;  // of a rule that fires
  [[nodiscard]] std::string untold_end() const;  // after end_all(); or an alert that is still kept

 private:
  void every_second();
  void meddle();
  [[nodiscard]] Answer answer();
  // By receiver and fingerprint.
  [[nodiscard]] std::map<std::pair<std::string, std::string>, alerting::NotifiedAlert> last_words(
      bool on_record) const;

  World& world_;
  Rng rng_;
  bool lively_ = true;
  std::map<NodeName, std::map<std::string, AlertRecord>> firing_;  // by name
};

}  // namespace muster::sim
