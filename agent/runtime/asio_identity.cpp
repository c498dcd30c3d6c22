#include "agent/runtime/asio_identity.h"

#include <utility>

#include <asio/post.hpp>

#include "agent/core/facts.h"
#include "agent/net/posix_clock.h"
#include "agent/runtime/asio_start.h"
#include "agent/runtime/host/spdlog_journal.h"
#include "agent/runtime/posix_master_certificate.h"
#include "base/quantity.h"
#include "identity/presented_certificate.h"

namespace muster::agent {

AsioIdentity::AsioIdentity(const Config& config, asio::io_context& io, AsioWorker& disk,
                           std::unique_ptr<OwnIdentity> own,
                           std::shared_ptr<health::OpensslSealer> sealer, Happened happened)
    : config_(config),
      io_(io),
      disk_(disk),
      happened_(std::move(happened)),
      own_(std::move(own)),
      sealer_(std::move(sealer)),
      tls_(own_ != nullptr ? own_->tls() : nullptr) {}

Result<std::string> AsioIdentity::reload() {
  const Status reloaded = reload_sealer(config_, *sealer_);
  if (!reloaded) {
    say(Level::Error, reloaded.error().text);
    return tl::unexpected<Error>(reloaded.error());
  }
  std::string text = "reloaded: " + sealer_text(config_, *sealer_);
  say(Level::Info, text);
  return text;
}

void AsioIdentity::look_after(std::shared_ptr<const ClusterState> state) {
  if (own_ == nullptr || !is_out_of_date(own_->certificate(), wall_now())) return;
  disk_.run([this, state = std::move(state)] {
    const WallTime now = wall_now();
    const auto renewed = state ? renew_as_master(config_, *state, *own_, now) : std::nullopt;
    if (renewed && *renewed)
      return asio::post(io_, [this, event = CertificateStored{**renewed}] { happened_(event); });
    const WallTime ends = own_->certificate().ends;
    if (ends > now) return;
    const NodeRole role = config_.is_master() ? NodeRole::Master : NodeRole::Agent;
    const std::string text =
        "this node's certificate expired at " + utc_text(ends) +
        (renewed ? "" : ", and it cannot sign a new one: " + renewed.error().text) +
        "; if this node's clock is right, " + identity::readmission_text(config_.node.name, role);
    if (std::exchange(said_, text) != text) say(Level::Error, text);
  });
}

void AsioIdentity::act(InstallFacts& effect) {
  known_.publish(known_state(effect.facts));
  if (own_ == nullptr) {
    const rpc::Facts& facts = effect.facts;
    asio::post(io_,
               [this, event = FactsStored{facts.revision, facts.keys_revision, {}, {}, false}] {
                 happened_(event);
               });
    return;
  }
  disk_.run([this, facts = std::move(effect.facts)] {
    FactsStored event{facts.revision, facts.keys_revision, {}, {}, false};
    const auto installed = own_->install(facts, wall_now());
    bool keys_changed = false;
    if (installed) {
      event.authorities_sha256 = installed->authorities_sha256;
      event.outdated = installed->outdated;
      event.refused = installed->refused;
      keys_changed = installed->keys_changed;
    } else {
      event.stored = tl::unexpected<Error>(installed.error());
    }
    asio::post(io_, [this, event = std::move(event), keys_changed]() mutable {
      if (keys_changed && sealer_) {
        const Status taken = reload_sealer(config_, *sealer_);
        if (taken) say(Level::Info, "gossip: " + sealer_text(config_, *sealer_));
        if (!taken) event.stored = taken;
      }
      happened_(event);
    });
  });
}

void AsioIdentity::act(MakeCertificateRequest&) {
  disk_.run(
      [this] {
        auto made = own_ != nullptr
                        ? own_->make_request()
                        : Result<std::string>(fail(Code::Unavailable, "this node has no identity"));
        return CertificateRequestMade{std::move(made)};
      },
      happened_);
}

void AsioIdentity::act(StoreCertificate& effect) {
  disk_.run(
      [this, certificate = std::move(effect.certificate)] {
        auto stored =
            own_ != nullptr
                ? own_->store(certificate, wall_now())
                : Result<OwnCertificate>(fail(Code::Unavailable, "this node has no identity"));
        return CertificateStored{std::move(stored)};
      },
      happened_);
}

}  // namespace muster::agent
