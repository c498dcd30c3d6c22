// The encoding of config sets, secrets and config updates: field lists (base/wire/fields.h) for
// their messages in base/wire/wire.proto.
#pragma once

#include "base/model/config_commands.h"
#include "base/model/config_items.h"
#include "base/model/config_set.h"
#include "base/wire/fields.h"
#include "base/wire/workload_fields.h"

namespace muster::protobuf {

inline constexpr Text kLabel{kLabelBytesMax};
inline constexpr Text kFile{2 * kSmallFileBytesMax};  // a small file, also encrypted or as JSON
inline constexpr Text kContent{kFileBytesMax};

ENUMERATORS(Stage, None, Canary, Tenth, All, Done, Reverted);
ENUMERATORS(ConfigRolloutOrder, Pause, Resume, Promote);
ENUMERATORS(Verdict, Good, Trying, Failed);

// --- state ---

MESSAGE(TemplateNames,
        "template_names",
        list(1, "keys", &T::keys, kTextsMax, kLabel),
        list(2, "secrets", &T::secrets, kTextsMax, Name{}),
        list(3, "services", &T::services, kTextsMax, Name{}),
        field(4, "flaw", &T::flaw, Text{kTextBytesMax}));
MESSAGE(Content,
        "content",
        field(1, "key", kKey, kLabel),
        field(2, "bytes", &T::bytes, kContent),
        field(3, "names", &T::names, Optional{}),
        field(4, "uses", &T::uses));
MESSAGE(FileMode, "file_mode", field(1, "name", &T::name, kLabel), field(2, "mode", &T::mode));
MESSAGE(SetVersion,
        "set_version",
        field(1, "version", &T::version),
        field(2, "at_ms", &T::at),
        field(3, "by", &T::by, kLabel),
        field(4, "comment", &T::comment, kLabel),
        pairs(5, "files", &T::files, kLabelBytesMax),
        field(6, "shown", &T::shown, kFile),
        list(7, "secrets", &T::secrets, kTextsMax, Name{}),
        list(8, "modes", &T::modes, kTextsMax));
MESSAGE(ConfigSet,
        "config_set",
        field(1, "key", kKey, Name{}),
        list(2, "versions", &T::versions, kAnyCount));
MESSAGE(EncryptedValue,
        "sealed",
        field(1, "key", &T::key, kLabel),
        field(2, "bytes", &T::bytes, kFile));
MESSAGE(SecretVersion,
        "secret_version",
        field(1, "version", &T::version),
        field(2, "at_ms", &T::at),
        field(3, "by", &T::by, kLabel),
        field(4, "value", &T::value, Required{}),
        field(5, "by_operator", &T::by_operator));
MESSAGE(SecretRecord,
        "secret_record",
        field(1, "key", kKey, Name{}),
        list(2, "versions", &T::versions, kAnyCount));
MESSAGE(Pin,
        "pin",
        field(1, "source", &T::source, ZeroBased{}),
        field(2, "name", &T::name, kLabel),
        field(3, "version", &T::version),
        field(4, "sha256", &T::sha256, kLabel),
        field(5, "mode", &T::mode));
MESSAGE(FilesStatus,
        "files_status",
        field(1, "turn", &T::turn),
        field(2, "stale", &T::stale),
        field(3, "kept", &T::kept, Text{kTextBytesMax}),
        field(4, "changed", &T::changed, Text{kTextBytesMax}),
        field(5, "changed_at_ms", &T::changed_at),
        field(6, "rejected", &T::rejected, Fixed{}));
MESSAGE(Rollout,
        "rollout",
        field(1, "attempt", &T::attempt),
        field(2, "stage", &T::stage, ZeroBased{}),
        field(3, "version", &T::version),
        field(4, "before", &T::before),
        list(5, "nodes", &T::nodes, kTextsMax, Name{}),
        field(6, "canary", &T::canary, NameOrNone{}),
        field(7, "paused", &T::paused),
        field(8, "promoted", &T::promoted),
        field(9, "began_ms", &T::began),
        field(10, "step_at_ms", &T::step_at),
        field(11, "why", &T::why, Text{kTextBytesMax}));

// --- commands ---

MESSAGE(PutFile,
        "put_file",
        field(1, "name", &T::name, kLabel),
        field(2, "bytes", &T::bytes, kContent),
        field(3, "sha256", &T::sha256, kLabel),
        field(4, "names", &T::names, Optional{}),
        field(5, "mode", &T::mode));
MESSAGE(PutConfig,
        "put_config",
        field(1, "name", &T::name, Name{}),
        list(2, "files", &T::files, kTextsMax),
        field(3, "comment", &T::comment, kLabel),
        field(4, "expected", &T::expected),
        field(5, "like", &T::like),
        field(6, "canary", &T::canary, NameOrNone{}),
        field(7, "shown", &T::shown, kFile),
        list(8, "secrets", &T::secrets, kTextsMax, Name{}),
        field(9, "keeps_files", &T::keeps_files));
MESSAGE(DeleteConfig, "delete_config", field(1, "name", &T::name, Name{}));
MESSAGE(SecretValue,
        "secret_value",
        field(1, "name", &T::name, Name{}),
        field(2, "value", &T::value, Required{}),
        field(3, "equals", &T::equals));
MESSAGE(PutSecret,
        "put_secret",
        field(1, "name", &T::name, Name{}),
        field(2, "value", &T::value, Required{}),
        field(3, "equals", &T::equals),
        list(4, "more", &T::more, kSecretsAtOnceMax - 1));
MESSAGE(DeleteSecret, "delete_secret", field(1, "name", &T::name, Name{}));
MESSAGE(Reencrypt,
        "reseal",
        field(1, "name", &T::name, kLabel),
        field(2, "version", &T::version),
        field(3, "at_ms", &T::at),
        field(4, "value", &T::value, Required{}));
MESSAGE(GrantTurn,
        "grant_turn",
        field(1, "instance", &T::instance),
        field(2, "awaited", &T::awaited));
MESSAGE(StepConfig,
        "step_config",
        field(1, "attempt", &T::attempt),
        field(2, "stage", &T::stage, ZeroBased{}),
        list(3, "nodes", &T::nodes, kTextsMax, Name{}),
        field(4, "why", &T::why, Text{kTextBytesMax}));
MESSAGE(SteerConfig, "steer_config", field(1, "what", &T::what, ZeroBased{}));

// --- frames ---

MESSAGE(ConfigItem,
        "supply",
        field(1, "key", kKey, kLabel),
        field(2, "stamp", &T::stamp, Fixed{}),
        field(3, "bytes", &T::bytes, kContent),
        field(4, "names", &T::names, Optional{}));
MESSAGE(HeldConfigItem,
        "held_supply",
        field(1, "name", &T::name, kLabel),
        field(2, "stamp", &T::stamp, Fixed{}));
MESSAGE(ConfigUpdate,
        "supply_news",
        entries(1, "changed", &T::changed, kTextsMax),
        list(2, "gone", &T::gone, kTextsMax, kLabel),
        field(3, "at_ms", &T::at));
MESSAGE(AgentsConfig,
        "agents_config",
        field(1, "attempt", &T::attempt),
        field(2, "version", &T::version),
        pairs(3, "files", &T::files, kFile.bytes_max),
        field(4, "at_ms", &T::at));
MESSAGE(AgentsReport,
        "agents_report",
        field(1, "attempt", &T::attempt),
        field(2, "version", &T::version),
        field(3, "verdict", &T::verdict, ZeroBased{}),
        field(4, "why", &T::why, kLabel));

}  // namespace muster::protobuf
