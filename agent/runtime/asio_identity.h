// How does this node keep what it proves itself with, and what it knows others by, up to date?
//
// A driver (files, on the thread for them). Called on the control thread, on which its Events come
// too; known() may be asked by any thread.
#pragma once

#include <memory>

#include <asio/io_context.hpp>
#include <asio/thread_pool.hpp>

#include "agent/config/config.h"
#include "agent/core/effects.h"
#include "agent/core/events.h"
#include "agent/runtime/posix_own_identity.h"
#include "base/model/cluster_state.h"
#include "base/published.h"
#include "health/membership/openssl_sealer.h"
#include "identity/openssl_tls.h"

namespace muster::agent {

class AsioIdentity {
 public:
  // `own` is null in a plain cluster, `sealer` when gossip is plain. Pre: `config`, `io` and `disk`
  // outlive this object, whose work on `disk` has ended before.
  AsioIdentity(const Config& config, asio::io_context& io, asio::thread_pool& disk,
               std::unique_ptr<OwnIdentity> own, std::shared_ptr<health::OpensslSealer> sealer,
               Happened happened);

  void act(InstallFacts& effect);
  void act(MakeCertificateRequest& effect);
  void act(StoreCertificate& effect);
  // To be called every few seconds. If this node's certificate is out of date, a master signs
  // itself a new one from `state`, and any other node says how it is readmitted. Null: no master.
  void look_after(std::shared_ptr<const ClusterState> state);
  // Reads the keyring anew and says what came of it: which keys it has, or why they stay as they
  // were. Pre: there is one.
  Result<std::string> reload();

  // Null: streams and HTTP are plain.
  [[nodiscard]] const std::shared_ptr<identity::OpensslTls>& tls() const { return tls_; }
  [[nodiscard]] const std::shared_ptr<health::OpensslSealer>& sealer() const { return sealer_; }
  // What an agent that is no master knows of the replicated state: the tokens. Never null.
  [[nodiscard]] std::shared_ptr<const ClusterState> known() const { return known_.read(); }

 private:
  const Config& config_;
  asio::io_context& io_;
  asio::thread_pool& disk_;
  Happened happened_;
  std::unique_ptr<OwnIdentity> own_;  // on the disk thread
  std::shared_ptr<health::OpensslSealer> sealer_;
  std::shared_ptr<identity::OpensslTls> tls_;
  std::string said_;  // about an expired certificate; on the disk thread
  Published<ClusterState> known_{std::make_shared<const ClusterState>()};
};

}  // namespace muster::agent
