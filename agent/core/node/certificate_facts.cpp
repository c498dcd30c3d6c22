#include "agent/core/node/certificate_facts.h"

#include <chrono>
#include <utility>

#include "identity/clock.h"

namespace muster::agent {
namespace {

constexpr Duration kInstallRetryInterval = std::chrono::minutes(1);

}  // namespace

bool CertificateFacts::accept(const rpc::Facts& facts) {
  if (facts.revision < facts_.revision) return false;
  facts_ = facts;
  retry_at_ = kNever;
  return true;
}

void CertificateFacts::on(const FactsStored& event, Instant now) {
  if (!event.stored) {
    effects_.push(Notice{Level::Error, "cannot install the coordinator's identity update: " +
                                           event.stored.error().text});
    return;
  }
  if (event.outdated) renewing_.demand();
  note_refusal(event.refused, now);
  installed_ = {event.revision, event.keys_revision, event.authorities_sha256, {}, {}};
  report_installed();
}

// Logs one line when a refusal starts and one when it ends, however many attempts there are.
void CertificateFacts::note_refusal(const std::string& refused, Instant now) {
  retry_at_ = refused.empty() ? kNever : now + kInstallRetryInterval;
  const bool before = !facts_refused_.empty();
  facts_refused_ = refused;
  if (before == !refused.empty()) return;
  effects_.push(before ? Notice{Level::Info, "the new CA of this cluster is trusted now"}
                       : Notice{Level::Error, refused + "; this is tried again every minute"});
}

void CertificateFacts::retry_install(Instant now) {
  retry_at_ = now + kInstallRetryInterval;
  install();
}

void CertificateFacts::tick(Instant now) {
  if (now >= retry_at_) retry_install(now);
}

void CertificateFacts::report_installed() {
  if (installed_.revision == 0) return;
  installed_.serial = renewing_.serial();
  installed_.refused = facts_refused_.empty() ? renewing_.failure() : facts_refused_;
  session_.send(installed_);
}

bool CertificateFacts::renew(Instant now) {
  const Renewing::Step step = renewing_.next(session_.registered(), wall_.wall_at(now), now);
  if (step == Renewing::Step::MakeRequest) effects_.push(MakeCertificateRequest{});
  if (step == Renewing::Step::Store) effects_.push(StoreCertificate{renewing_.text()});
  return step == Renewing::Step::Send;
}

void CertificateFacts::send_request(std::uint64_t id, Instant now) {
  if (session_.send(rpc::Renew{id, renewing_.text(), host_, wall_.wall_at(now)}))
    renewing_.sent(id, now);
}

void CertificateFacts::on_renewed(const rpc::WriteReply& reply, Instant now) {
  if (reply.ok) return renewing_.on_answer(reply.outcome.text, now);
  effects_.push(Notice{Level::Warning, "the certificate was not renewed: " + reply.error.text});
  renewing_.on_answer(tl::unexpected<Error>(reply.error), now);
  report_installed();
}

void CertificateFacts::on(const CertificateRequestMade& event, Instant now) {
  renewing_.on_request(event.request, now);
  if (!event.request) {
    effects_.push(Notice{
        Level::Error, "no key can be made for a new certificate: " + event.request.error().text});
  }
}

void CertificateFacts::on(const CertificateStored& event, Instant now) {
  renewing_.on_stored(event.stored, now);
  if (!event.stored) {
    effects_.push(Notice{Level::Error,
                         "the renewed certificate cannot be kept: " + event.stored.error().text});
    return report_installed();
  }
  effects_.push(
      Notice{Level::Info, "the certificate was renewed, its serial is " + event.stored->serial});
  report_installed();
}

// Certificates and tokens depend on these clocks. Leases and elections do not.
void CertificateFacts::watch_clock(Instant now) {
  const auto& clocks = session_.clocks();
  if (!clocks) return;
  const bool off = identity::clocks_differ(clocks->there, clocks->here, clock_off_);
  if (off == std::exchange(clock_off_, off)) return;
  const std::string coordinator = "coordinator " + session_.coordinator();
  effects_.push(
      off ? Notice{Level::Warning,
                   identity::difference_text(coordinator, clocks->there, "this node's",
                                             clocks->here) +
                       ": set the one that is wrong (`timedatectl` shows it); until then this "
                       "node's certificate is not renewed"}
          : Notice{Level::Info, "the clock of " + coordinator + " agrees with this node's again"});
  if (!off) on_clock_set(now);
}

void CertificateFacts::on_clock_set(Instant now) {
  renewing_.retry(now);
  if (!facts_refused_.empty()) retry_install(now);
}

}  // namespace muster::agent
