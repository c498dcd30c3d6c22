#include "agent/runtime/posix_dns_answers.h"

#include <algorithm>

#include "discovery/names/forwarding.h"
#include "discovery/names/ldns_question.h"

namespace muster::agent {
namespace {

constexpr std::string_view kUnanswered = "dropped";

std::shared_ptr<const discovery::Hosts> hosts_among(const MemberViews& members) {
  auto hosts = std::make_shared<discovery::Hosts>();
  for (const auto& [name, member] : members) {
    const auto ip = parse_ip(member.meta.rpc.host);
    if (!ip || member.state == gossip::MemberState::Left) continue;
    hosts->add(name, *ip);
    const bool lives = member.state != gossip::MemberState::Failed;
    if (member.meta.master && lives) hosts->masters[name] = member.meta.http.port;
  }
  return hosts;
}

}  // namespace

PosixDnsAnswers::PosixDnsAnswers(discovery::Zone::Options options, const Published<View>& views,
                                 collector::Instruments& instruments, std::uint64_t seed,
                                 std::vector<IpPrefix> allowed)
    : options_(std::move(options)),
      views_(views),
      instruments_(instruments),
      rng_(seed),
      allowed_(std::move(allowed)) {}

void PosixDnsAnswers::refresh() {
  const auto view = views_.read();
  if (view->members == members_ && view->services.index == index_) return;
  if (view->members != members_) hosts_ = hosts_among(*view->members);
  members_ = view->members;
  index_ = view->services.index;
  zone_.emplace(options_, view->services, hosts_);
}

bool PosixDnsAnswers::admits(const IpAddress& from) {
  static const IpAddress loopback_six = parse_ip("::1").value();
  if (from.six ? from == loopback_six : from.bytes[0] == 127) return true;
  if (std::ranges::any_of(allowed_, [&](const IpPrefix& one) { return network_has(one, from); }))
    return true;
  refresh();
  // A local program may send from another address of this machine.
  if (is_loopback(options_.naming.dns.host) || hosts_->addresses.contains(from) ||
      from == parse_ip(options_.naming.dns.host)) {
    return true;
  }
  count(discovery::type_text(0), kUnanswered);
  return false;
}

std::string PosixDnsAnswers::answer(std::string_view message, bool tcp) {
  const auto question = discovery::read_question(message);
  if (!question) {
    count(discovery::type_text(0), kUnanswered);
    return {};
  }
  refresh();
  const discovery::DnsReply reply = zone_->answer(*question, rng_);
  count(discovery::type_text(question->type), to_text(reply.rcode));
  return write_reply(*question, reply, tcp);
}

bool PosixDnsAnswers::is_foreign(std::string_view message) {
  const auto question = discovery::read_question(message);
  if (!question || !discovery::is_for_resolvers(*question, options_.naming.domain)) return false;
  count(discovery::type_text(question->type), "forwarded");
  return true;
}

void PosixDnsAnswers::count(std::string_view type, std::string_view rcode) {
  const auto [counter, fresh] = counters_.try_emplace({type, rcode});
  if (fresh) {
    counter->second = instruments_.counter(
        "muster_dns_queries_total", {{"type", std::string(type)}, {"rcode", std::string(rcode)}});
  }
  counter->second.add();
}

}  // namespace muster::agent
