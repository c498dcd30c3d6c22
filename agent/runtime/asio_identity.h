// Keeps this node's certificate, its gossip keys and its data for authenticating others up to date.
//
// A driver (files, on the disk thread). Called on the control thread, which also receives its
// Events. Any thread may call known().
#pragma once

#include <memory>

#include <asio/io_context.hpp>

#include "agent/config/config.h"
#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/runtime/posix_own_identity.h"
#include "base/io/asio_worker.h"
#include "base/model/cluster_state.h"
#include "base/published.h"
#include "health/membership/openssl_sealer.h"
#include "identity/openssl_tls.h"

namespace muster::agent {

class AsioIdentity {
 public:
  // `own` is null in a plain cluster, and `sealer` is null if gossip is not encrypted. Pre:
  // `config`, `io` and `disk` outlive this object, and its work on `disk` finishes before it is
  // destroyed.
  AsioIdentity(const Config& config, asio::io_context& io, AsioWorker& disk,
               std::unique_ptr<OwnIdentity> own, std::shared_ptr<health::OpensslSealer> sealer,
               Happened happened);

  void act(InstallFacts& effect);
  void act(MakeCertificateRequest& effect);
  void act(StoreCertificate& effect);
  // Call this every few seconds. If this node's certificate is out of date, a master signs a new
  // certificate for itself from `state`, and any other node logs how to readmit it. `state` is null
  // unless this node is a master.
  void look_after(std::shared_ptr<const ClusterState> state);
  // Reloads the keyring, and logs and returns the result: which keys are loaded, or why the keys
  // are unchanged. Pre: a keyring is configured.
  Result<std::string> reload();

  // Null if streams and HTTP do not use TLS.
  [[nodiscard]] const std::shared_ptr<identity::OpensslTls>& tls() const { return tls_; }
  [[nodiscard]] const std::shared_ptr<health::OpensslSealer>& sealer() const { return sealer_; }
  // The part of the replicated state that every agent receives: the tokens. Never null.
  [[nodiscard]] std::shared_ptr<const ClusterState> known() const { return known_.read(); }

 private:
  const Config& config_;
  asio::io_context& io_;
  AsioWorker& disk_;
  Happened happened_;
  std::unique_ptr<OwnIdentity> own_;  // used on the disk thread
  std::shared_ptr<health::OpensslSealer> sealer_;
  std::shared_ptr<identity::OpensslTls> tls_;
  std::string said_;  // the last message about an expired certificate; disk thread
  Published<ClusterState> known_{std::make_shared<const ClusterState>()};
};

}  // namespace muster::agent
