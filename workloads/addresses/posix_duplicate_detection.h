// Does another host answer for an address? Probes for it, round after round.
//
// A driver (through posix_neighbours and posix_connections), for one thread. Nothing blocks but its
// destruction, which closes a packet socket.
#pragma once

#include <string>

#include "base/time.h"
#include "workloads/addresses/posix_neighbours.h"

namespace muster::workloads {

class DuplicateDetection {
 public:
  // An address is free when so many probes in a row had no answer.
  static constexpr int kProbes = 3;

  [[nodiscard]] static Result<DuplicateDetection> begin(const Interface& interface,
                                                    const IpAddress& ip);

  // Reads the answers to the last probe, and sends the next.
  void step(NeighbourVoice& voice, Instant now);
  // Pre: there is a rival(). Networks answer probes in a host's place, but no connection. So
  // from now on contested_since() counts only the time in which this port is silent.
  void try_port(std::uint16_t port, Instant now);

  [[nodiscard]] bool is_free() const { return free_; }
  [[nodiscard]] bool is_answered() const { return unanswered_ <= 1 && !rival_.empty(); }
  [[nodiscard]] const std::string& rival() const { return rival_; }  // for people; empty: none yet
  [[nodiscard]] Instant contested_since() const { return contested_since_; }  // kNever: likewise

 private:
  DuplicateDetection(Interface interface, const IpAddress& ip, Descriptor listener)
      : interface_(std::move(interface)), ip_(ip), listener_(std::move(listener)) {}

  Interface interface_;
  IpAddress ip_;
  Descriptor listener_;
  int unanswered_ = 0;
  bool free_ = false;
  std::string rival_;
  Instant contested_since_ = kNever;
  Descriptor connection_;  // of try_port()
  Instant connect_at_{};
};

}  // namespace muster::workloads
