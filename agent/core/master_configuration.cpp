// The part of Master that looks at sets and secrets before they are proposed, and keeps them
// sealed.
#include <algorithm>

#include "agent/core/common_version.h"
#include "agent/core/master.h"
#include "configuration/template_scan.h"

namespace muster::agent {
namespace {

// The copy that is replaced first would end for one that cannot start.
Status check_needs(const ClusterState& state, const std::string& file,
                   const configuration::Scan& scan) {
  const auto missing = std::find_if(scan.needed.begin(), scan.needed.end(), [&](const auto& one) {
    const std::string name(one.about);
    return one.word == "key" ? !state.kv.contains(name) : !state.secrets.contains(name);
  });
  if (missing == scan.needed.end() || !scan.names.flaw.empty()) return {};
  for (const auto& [id, copy] : state.placements) {
    if (copy.status.phase != Phase::Ready || !find_pin(copy.pins, FileSource::Template, file))
      continue;
    return fail(Code::Conflict, "workload " + copy.workload + " runs with " + file +
                                    ", and there is no " + std::string(missing->word) + " " +
                                    std::string(missing->about) + ": put that first");
  }
  return {};
}

}  // namespace

PutConfig Master::alerts_as_set(const std::string& text) const {
  const auto& sets = std::as_const(*state_).sets;
  const auto set = sets.find(kAlertsSet);
  const bool known = set != sets.end();
  return {std::string(kAlertsSet),
          {{known ? set->second.versions.back().files.begin()->first : "alerts.yaml", text}}};
}

Status Master::prepare_configuration(Command& command, std::uint32_t version) const {
  if (version < kConfigSince) return {};
  if (const auto* alerts = std::get_if<PutAlertDocument>(&command.body);
      alerts && !alerts->text.empty()) {
    command.body = alerts_as_set(alerts->text);
  }
  if (auto* set = std::get_if<PutConfig>(&command.body)) return prepare_set(*set);
  if (auto* secret = std::get_if<PutSecret>(&command.body)) {
    command.asked = 0;  // a digest by which its value could be guessed
    return prepare_secret(*secret);
  }
  auto* authority = std::get_if<PutAuthority>(&command.body);
  return authority != nullptr ? vault().seal(authority->authority) : Status();
}

Status Master::prepare_set(PutConfig& put) const {
  put.shown.clear();
  put.secrets.clear();
  if (!put.canary.empty() && put.name != kAgentsSet) {
    return fail(Code::InvalidArgument, "only the set agents has a canary: others go copy by copy");
  }
  if (put.like) put.files.clear();
  if (put.like) return {};
  if (Status ok = check_files(put.files); !ok) return ok;
  std::map<std::string, std::string> texts;
  for (PutFile& file : put.files) {
    configuration::Scan scan = configuration::scan_template(file.bytes);
    const bool is_template =
        !is_own_set(put.name) && (scan.meant || file.name.ends_with(".mustache"));
    if (is_template && !scan.names.flaw.empty()) {
      return fail(Code::InvalidArgument, file.name + ":" + scan.names.flaw);
    }
    if (Status ok = check_needs(*state_, put.name + "/" + file.name, scan); !ok) return ok;
    file.sha256 = options_.sha256(file.bytes);
    file.names = std::move(scan.names);
    if (put.name == kAgentsSet) texts[file.name] = file.bytes;
  }
  if (put.name == kAgentsSet && options_.coordinator.read_layers) {
    return options_.coordinator.read_layers(texts).map([](const auto& /*layers*/) {});
  }
  if (put.name != kAlertsSet) return {};
  if (put.files.size() != 1) return fail(Code::InvalidArgument, "the set alerts is one file");
  if (!options_.read_document) return fail(Code::Internal, "this master reads no documents");
  return options_.read_document(put.files.front().bytes, alerting::reading_for(*state_))
      .map([&](const std::shared_ptr<const alerting::Document>& document) {
        put.shown = document->shown;
        put.secrets = document->secrets;
      });
}

Status Master::prepare_secret(PutSecret& put) const {
  const Blob clear = put.value.bytes;
  if (!clear || clear->empty() || clear->size() > kFileBytesMax) {
    return fail(Code::InvalidArgument, "a secret has 1 byte to 512 KiB");
  }
  if (!options_.coordinator.sends_secrets) return tl::unexpected(no_secrets_here());
  if (!lacks_keys_.empty()) {
    return fail(Code::Unavailable,
                "coordinator " + self_ + " " + lacks_keys_ + ": nothing was changed");
  }
  put.equals = 0;
  const auto& secrets = std::as_const(*state_).secrets;
  if (const auto known = secrets.find(put.name); known != secrets.end()) {
    const SecretVersion& newest = known->second.versions.back();
    if (same_bytes(vault().secret(put.name, newest).value_or(nullptr), clear))
      put.equals = newest.version;
  }
  return vault().seal("secret " + put.name, clear).map([&](Sealed sealed) {
    put.value = std::move(sealed);
  });
}

std::shared_ptr<const alerting::Document> Master::with_secrets(
    std::shared_ptr<const alerting::Document> document) {
  if (document->secrets.empty()) return document;
  const auto& secrets = std::as_const(*state_).secrets;
  return std::make_shared<const alerting::Document>(
      alerting::with_secrets(*document, [&](const std::string& name) -> Result<Blob> {
        const auto known = secrets.find(name);
        if (known == secrets.end()) return fail(Code::NotFound, "there is no secret " + name);
        return vault().secret(name, known->second.versions.back());
      }));
}

// What is not under the key that seals now, once every master has that; and a document for alerts
// from before there were sets.
std::optional<CommandBody> Master::next_upkeep() const {
  const ClusterState& state = *state_;
  if (!state.alerting.text.empty() && !state.sets.contains(kAlertsSet))
    return alerts_as_set(state.alerting.text);
  if (vault().keys.empty()) return std::nullopt;
  const std::string& first = vault().keys.front();
  for (const auto& [name, address] : electorate_.masters()) {
    const auto& keys = state.nodes.at(name).info.secret_keys;
    if (std::find(keys.begin(), keys.end(), first) == keys.end()) return std::nullopt;
  }
  const auto anew = [&](const std::string& of, const Result<Blob>& clear) {
    return clear.and_then([&](const Blob& bytes) { return vault().seal(of, bytes); });
  };
  for (const auto& [id, one] : state.authorities) {
    if (one.sealed_by == first) continue;
    if (auto sealed = anew("authority " + id, vault().key_of(one)))
      return Reseal{id, 0, {}, *sealed};
  }
  for (const auto& [name, secret] : state.secrets) {
    for (const SecretVersion& one : secret.versions) {
      if (one.value.key == first) continue;
      if (auto sealed = anew("secret " + name, vault().secret(name, one)))
        return Reseal{name, one.version, one.at, *sealed};
    }
  }
  return std::nullopt;
}

void Master::look_at_keys(Instant now) {
  if (!std::exchange(keys_due_, false)) return;
  const std::string lacks = configuration::lack_of(*state_, vault().keys);
  if (std::exchange(lacks_keys_, lacks) != lacks && !lacks.empty()) {
    emit(Notice{Level::Error, "this master " + lacks + ": it leads only while no other can"});
  }
  if (!coordinating_ || in_upkeep_) return;
  // A master that is not on record counts as an old one.
  if (common_version(*state_, electorate_.masters()).version < kConfigSince) return;
  std::optional<CommandBody> next = next_upkeep();
  if (!next) return;
  in_upkeep_ = true;
  submit(OwnUpkeep{}, Command{std::move(*next), wall_.wall_at(now)}, now);
}

}  // namespace muster::agent
