#include <algorithm>
#include <csignal>
#include <filesystem>
#include <map>

#include "agent/config/identity_config.h"
#include "agent/config/yaml_config.h"
#include "agent/net/posix_clock.h"
#include "agent/runtime/host/posix_address.h"
#include "base/io/posix_route.h"
#include "cli/cli_agent.h"
#include "cli/cli_client.h"
#include "cli/cli_init.h"
#include "cli/cli_present_node.h"
#include "discovery/names/sdbus_avahi.h"
#include "failover/consensus/sqlite_log_store.h"
#include "health/membership/keyring_file.h"
#include "identity/join_json.h"
#include "identity/openssl_authority.h"
#include "identity/openssl_certificate.h"
#include "identity/openssl_join.h"
#include "identity/openssl_tls.h"
#include "identity/posix_identity.h"
#include "identity/token.h"

namespace muster::agent {
namespace {

// As `muster --address` takes it, too.
Result<Address> master_address(std::string_view text) {
  constexpr std::string_view kScheme = "https://";
  if (text.starts_with(kScheme)) text.remove_prefix(kScheme.size());
  if (text.ends_with('/')) text.remove_suffix(1);
  return parse_address(text, ListenConfig().http_port);
}

Result<std::string> token_text(const JoinArguments& from) {
  if (!from.token_file.empty()) return identity::load_secret(from.token_file);
  return from.token == "-" ? read_input("-") : Result<std::string>(from.token);
}

// What the masters gave must work together before anything is written.
Status check_answer(const identity::JoinAnswer& answer, const identity::JoinToken& token,
                    const std::string& key) {
  const auto bundle = identity::read_bundle(answer.bundle);
  if (!bundle) return tl::unexpected<Error>(bundle.error());
  if (bundle->front().pin != token.pin) {
    return fail(Code::PermissionDenied, "the master's CAs are not those of the token");
  }
  const auto tls =
      identity::OpensslTls::make({answer.certificate, key, answer.bundle}, {answer.cluster, {}});
  if (!tls) return tl::unexpected<Error>(tls.error());
  const auto ring = health::KeyringFile::parse(keyring_text(answer.gossip_keys), "gossip keys");
  if (!ring) return tl::unexpected<Error>(ring.error());
  return {};
}

// The key of a run whose answer was lost, or a new one that the next run finds.
Result<identity::KeyAndRequest> request_of(const std::string& directory, const NodeName& name,
                                           const identity::JoinToken& token) {
  const std::string purpose = name + " with CA " + token.pin + "\n";
  auto draft = identity::load_draft(directory);
  if (!draft) return tl::unexpected<Error>(draft.error());
  if (*draft && (*draft)->purpose == purpose) {
    return identity::KeyAndRequest{std::move((*draft)->key), std::move((*draft)->request)};
  }
  auto made = identity::make_request();
  if (!made) return made;
  const Status kept = identity::keep_draft(directory, {purpose, made->key, made->request});
  if (!kept) return tl::unexpected<Error>(kept.error());
  return made;
}

// Both, or what a next run finds no fault with.
Status write(const std::string& directory, const std::map<std::string, std::string>& identity,
             const std::string& config, const std::string& text) {
  if (Status done = identity::create_identity(directory, identity); !done) return done;
  Status done = identity::create_file(config, text);
  if (done) {
    const Status gone = identity::remove_draft(directory);
    if (gone) return {};
    return fail(gone.error().code, "this node has joined, but " + gone.error().text);
  }
  if (const Status gone = identity::take_back_identity(directory); !gone) {
    return fail(done.error().code, done.error().text + "; and " + gone.error().text);
  }
  return done;
}

// Nobody knows whether the token was used for this node.
tl::unexpected<Error> unheard(Error error) {
  if (error.code == Code::Unavailable || error.code == Code::Timeout ||
      error.code == Code::Unknown) {
    error.text += "; the same command again takes no use of the token that was taken already";
  }
  return tl::unexpected(std::move(error));
}

Result<std::vector<Address>> masters_to_try(const JoinArguments& from) {
  if (!from.address.empty()) {
    return master_address(from.address).map([](const Address& one) { return std::vector{one}; });
  }
  const auto found = discovery::browse_announcements(kDiscoverFor);
  if (!found || found->empty()) {
    return fail(Code::Unavailable,
                (found ? "no master is announced on this link" : found.error().text) +
                    ": give HOST:PORT of a master, such as 10.0.0.1:7948");
  }
  std::vector<Address> masters;
  for (const discovery::Announcement& one : *found) masters.push_back(one.address);
  return masters;
}

Result<std::string> address_towards(const Address& master) {
  const auto ip = parse_ip(master.host);
  const auto source = ip ? source_towards(*ip) : std::nullopt;
  if (source && !is_loopback(source->text())) return source->text();
  return fail(Code::InvalidArgument, "which address of this machine leads to " + master.host +
                                         " is not clear: give --advertise");
}

// Who does not prove to be a master of the token's cluster is not shown the token, and what a true
// one has said counts for more than that. With an answer, `from` has an address.
Result<std::string> ask_in_turn(const std::vector<Address>& masters, JoinArguments& from,
                                const identity::JoinToken& token, const std::string& request,
                                bool checks_address) {
  std::signal(SIGPIPE, SIG_IGN);  // who hangs up must not keep the next from being asked
  Result<std::string> last = fail(Code::Unavailable, "no master was asked");
  bool heard_one = false;
  for (const Address& master : masters) {
    bool proved = false;
    identity::JoinRequest join{identity::text_of(token), from.name, request, wall_now(),
                               from.dns_names};
    const std::string body = identity::text_of(join);
    // The masters check the address only if it gets no answer, because a router may translate it.
    if (checks_address) join.address = from.advertise;
    const auto own = from.advertise.empty() ? address_towards(master) : from.advertise;
    auto answer = own.and_then([&](const std::string& source) {
      return identity::post_pinned(
          {master, token.pin, "/v1/join", body, wall_now(), source, identity::text_of(join)},
          &proved);
    });
    if (proved && answer) from.advertise = *own;
    if (proved && (answer || answer.error().code != Code::Unavailable)) return answer;
    if (proved || !heard_one) last = std::move(answer);
    heard_one = heard_one || proved;
  }
  return last;
}

struct Admission {
  identity::JoinAnswer answer;
  std::string key;
};

Result<Admission> ask_for_admission(const std::vector<Address>& masters, JoinArguments& from,
                                    const identity::JoinToken& token, const std::string& directory,
                                    bool checks_address) {
  auto made = request_of(directory, from.name, token);
  if (!made) return tl::unexpected<Error>(made.error());
  const auto body = ask_in_turn(masters, from, token, made->request, checks_address);
  if (!body) return unheard(body.error());
  auto answer = identity::parse_join_answer(*body);
  if (!answer) return tl::unexpected<Error>(answer.error());
  if (Status good = check_answer(*answer, token, made->key); !good)
    return tl::unexpected(good.error());
  return Admission{std::move(*answer), std::move(made->key)};
}

enum class Standing { Unknown, Accepted, Revoked, OtherCa };

// What the first master that answers makes of this node's certificate.
Standing standing_with(const std::vector<Address>& masters, const std::string& directory) {
  for (const Address& master : masters) {
    HttpRequest request;
    request.url = "https://" + master.text() + "/healthz";
    request.timeout = std::chrono::seconds(2);
    request.ca_file = directory + "/ca.pem";
    request.certificate_file = directory + "/node.pem";
    request.key_file = directory + "/node.key";
    const HttpOutcome outcome = run(std::move(request));
    const auto says = [&](const char* words) {
      return outcome.error.find(words) != std::string::npos;
    };
    if (outcome.reached) return Standing::Accepted;
    if (says("certificate revoked")) return Standing::Revoked;
    if (says("unknown ca") || says("local issuer") || says("signed certificate") ||
        says("signature failure"))
      return Standing::OtherCa;
  }
  return Standing::Unknown;
}

// Masters that do not answer have refused nothing, so a repeated join also succeeds without them.
// Only the masters in the node's own configuration show that it has missed a change of the CA: any
// other address may be that of another cluster.
Result<bool> needs_readmission(const PresentNode& present, const std::vector<Address>& named,
                               const std::vector<Address>& own, const identity::JoinToken& token) {
  if (present.certificate.ends <= wall_now()) return true;
  const Config& config = present.config;
  const Standing with_named = standing_with(named, config.identity.dir);
  if (with_named == Standing::Accepted) return false;
  const Standing with_own = standing_with(own, config.identity.dir);
  if (with_named == Standing::Revoked || with_own == Standing::Revoked ||
      with_own == Standing::OtherCa)
    return true;
  const auto trusted = identity::read_bundle(present.credentials.bundle);
  if (!trusted) return tl::unexpected(trusted.error());
  if (std::ranges::count(*trusted, token.pin, &identity::CertificateFacts::pin) != 0) return false;
  return is_another_node("this machine is node " + config.node.name + " of cluster " +
                         config.cluster +
                         ", and the token is for another CA, or older than a rotation");
}

// The certificate comes last: until it is there, the same command tries again.
Status replace_identity(const Config& config, const Admission& admission) {
  const identity::JoinAnswer& answer = admission.answer;
  const std::string& directory = config.identity.dir;
  if (answer.cluster != config.cluster) {
    return fail(Code::Conflict, "the token is for cluster " + answer.cluster +
                                    ", and this node belongs to cluster " + config.cluster);
  }
  return identity::replace_bundle(directory, answer.bundle)
      .and_then(
          [&] { return identity::replace_keyring(directory, keyring_text(answer.gossip_keys)); })
      .and_then([&] {
        return identity::replace_certificate(directory, answer.certificate, admission.key);
      })
      .and_then([&] { return identity::remove_draft(directory); });
}

// The machine is a node already. The token is used only if its certificate no longer works.
Status join_again(const Target& target, JoinArguments from, const identity::JoinToken& token) {
  const auto present = load_present_node(from.config);
  if (!present) return tl::unexpected(present.error());
  const Config& config = present->config;
  const std::string data_dir = from.data_dir == JoinArguments().data_dir ? "" : from.data_dir;
  const WantedNode wanted{"", from.name, from.advertise, data_dir, token.role, from.dns_names};
  if (Status same = check_same_node(*present, wanted, from.config); !same) return same;
  const Result<std::vector<Address>> named =
      from.address.empty() ? std::vector<Address>() : masters_to_try(from);
  if (!named) return tl::unexpected(named.error());
  std::vector<Address> own;
  own.reserve(config.masters.size());
  for (const auto& master : config.masters)
    own.push_back({master.rpc.host, config.listen.http_port});
  const Result<bool> readmits = needs_readmission(*present, *named, own, token);
  if (!readmits) return tl::unexpected(readmits.error());
  NodeReport report = report_of(*present, from.config);
  if (!*readmits) {
    print_unchanged(target, report);
    return {};
  }
  from.name = config.node.name;
  from.advertise = config.advertised_host();
  from.dns_names = present->certificate.dns_names;
  std::erase_if(from.dns_names,
                [](const std::string& name) { return !identity::check_dns_names({name}); });
  const Status done =
      ask_for_admission(named->empty() ? own : *named, from, token, config.identity.dir, false)
          .and_then(
              [&](const Admission& admission) { return replace_identity(config, admission); });
  if (!done) return done;
  report.changed = true;
  const std::string log = config.data_dir + "/consensus.db";
  const std::string first = config.is_master() && failover::was_retired(log)
                                ? "to make it a master again, remove " + log + ".retired*; then "
                                : "";
  print_node(target, report,
             from.name + " has a new certificate of cluster " + config.cluster + "\nNext: " +
                 first + "restart its agent, for example with `systemctl restart muster`\n");
  return {};
}

Status join_as_node(const Target& target, JoinArguments from) {
  if (Status names = identity::check_dns_names(from.dns_names); !names) return names;
  const auto text = token_text(from);
  if (!text) return tl::unexpected<Error>(text.error());
  const auto token = identity::parse_join_token(*text);
  if (!token) return tl::unexpected<Error>(token.error());
  std::error_code ignored;
  if (std::filesystem::exists(from.config, ignored)) return join_again(target, from, *token);
  if (from.name.empty()) from.name = lower_case(own_hostname());
  const auto masters = masters_to_try(from);
  if (!masters) return tl::unexpected<Error>(masters.error());
  const std::string directory = identity_dir(from.data_dir);
  if (std::filesystem::exists(directory, ignored)) {
    return fail(Code::Conflict, directory +
                                    " is there already: nothing is overwritten; move it away "
                                    "if this machine shall join as a new node");
  }
  // An address that this machine gets only later cannot be checked.
  const bool checks_address = !from.advertise.empty() && has_address(from.advertise);
  const auto made = ask_for_admission(*masters, from, *token, directory, checks_address);
  if (!made) return tl::unexpected(made.error());
  const identity::JoinAnswer* const answer = &made->answer;
  const NewNode node{answer->cluster, from.name,       answer->role,  from.data_dir,
                     from.advertise,  answer->masters, answer->gossip};
  if (const auto good = parse_config(config_text(node), "muster join"); !good) {
    return tl::unexpected<Error>(good.error());
  }
  Status done = write(directory,
                      {{"ca.pem", answer->bundle},
                       {"node.pem", answer->certificate},
                       {"node.key", made->key},
                       {"keyring", keyring_text(answer->gossip_keys)}},
                      from.config, config_text(node));
  if (!done) return done;
  print_node(
      target,
      {true, answer->cluster, from.name, answer->role, from.advertise, directory, from.config},
      from.name + " is " + (answer->role == NodeRole::Master ? "a master" : "an agent") +
          " of cluster " + answer->cluster + "\n  address        " + from.advertise +
          "\n  identity       " + directory + " (keep it secret)\n  configuration  " + from.config +
          "\nNext: " + start_command(from.config) + "\n" + missing_address(from.advertise));
  return {};
}

}  // namespace

Exit run_join(const Target& target, const JoinArguments& arguments) {
  const Status done = join_as_node(target, arguments);
  return done ? Exit::Done : complain(done.error(), exit_of(done.error().code));
}

}  // namespace muster::agent
