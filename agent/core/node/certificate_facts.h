// Keeps this node's identity current: installs the coordinator's rpc::Facts (CAs, keys,
// revocations), renews the node's certificate, and reports both to the coordinator.
//
// A core; owned by Node. A wrong clock can make either fail, so both are retried when the clock is
// corrected.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "agent/core/events.h"
#include "agent/core/node/effect_queue.h"
#include "agent/core/node/session.h"
#include "agent/core/renewing.h"

namespace muster::agent {

class CertificateFacts {
 public:
  // `certificate` is empty in a plain cluster. Pre: the last three arguments outlive this object.
  CertificateFacts(const NodeInfo& self, const std::optional<OwnCertificate>& certificate,
                   const WallAnchor& wall, Session& session, EffectQueue& effects)
      : host_(self.rpc.host),
        wall_(wall),
        session_(session),
        effects_(effects),
        renewing_(self.name, certificate) {}

  // Returns false if newer facts are known. Otherwise the caller acts on them, and calls install().
  [[nodiscard]] bool accept(const rpc::Facts& facts);
  void install() { effects_.push(InstallFacts{facts_}); }
  void on(const FactsStored& event, Instant now);

  // Takes the next step of a renewal. Returns true if the caller must call send_request().
  [[nodiscard]] bool renew(Instant now);
  void send_request(std::uint64_t id, Instant now);
  [[nodiscard]] bool waits_for(std::uint64_t id) const { return renewing_.waits_for(id); }
  // Pre: waits_for(reply.id).
  void on_renewed(const rpc::WriteReply& reply, Instant now);
  void on(const CertificateRequestMade& event, Instant now);
  void on(const CertificateStored& event, Instant now);
  void on_admitted(bool is_coordinator) {
    renewing_.on_admitted();
    if (is_coordinator) renewing_.on_leading();
  }
  void on_coordinator_lost(Instant now) { renewing_.on_disconnected(now); }
  [[nodiscard]] std::optional<WallTime> certificate_ends() const { return renewing_.ends(); }

  // Logs when this node's clock starts or stops to differ from the coordinator's.
  void watch_clock(Instant now);
  void on_clock_set(Instant now);

  void tick(Instant now);
  [[nodiscard]] Instant deadline() const { return std::min(renewing_.deadline(), retry_at_); }

 private:
  void note_refusal(const std::string& refused, Instant now);
  void retry_install(Instant now);
  void report_installed();

  std::string host_;
  const WallAnchor& wall_;
  Session& session_;
  EffectQueue& effects_;
  Renewing renewing_;
  rpc::Facts facts_;               // the newest
  rpc::FactsInstalled installed_;  // as last reported; revision 0 before the first report
  std::string facts_refused_;      // why a part of facts_ is not in use; empty if all is
  Instant retry_at_ = kNever;
  bool clock_off_ = false;  // the clocks differ, and that was logged
};

}  // namespace muster::agent
