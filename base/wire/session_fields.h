// The encoding of key-value sessions and transactions: field lists (base/wire/fields.h) for their
// messages in base/wire/wire.proto.
#pragma once

#include "base/model/session_commands.h"
#include "base/wire/fields.h"

namespace muster::protobuf {

inline constexpr Text kSessionText{kLabelBytesMax};

ENUMERATORS(KeyVerb, Set, Acquire, Release, Delete);
ENUMERATORS(TransactionVerb,
            Set,
            CompareAndSet,
            Lock,
            Unlock,
            Get,
            GetOrEmpty,
            GetTree,
            CheckIndex,
            CheckSession,
            CheckNotExists,
            Delete,
            DeleteTree,
            CompareAndDelete);

MESSAGE(SessionSpec,
        "session_spec",
        field(1, "name", &T::name, kSessionText),
        field(2, "node", &T::node, Name{}),
        field(3, "ttl_ns", &T::ttl),
        field(4, "ttl_text", &T::ttl_text, kSessionText),
        field(5, "lock_delay_ns", &T::lock_delay),
        field(6, "deletes", &T::deletes),
        list(7, "node_checks", &T::node_checks, kTextsMax, kSessionText),
        list(8, "service_checks", &T::service_checks, kTextsMax, kSessionText));

MESSAGE(SessionRecord,
        "session_record",
        field(1, "key", kKey, kSessionText),
        field(2, "spec", &T::spec, Required{}),
        field(3, "created", &T::created),
        field(4, "renewed", &T::renewed));

MESSAGE(LockDelay,
        "lock_delay",
        field(1, "key", kKey, Text{kKeyBytesMax}),
        field(2, "delay_ns", &T::delay),
        field(3, "index", &T::index));

MESSAGE(ChangeKey,
        "change_key",
        field(1, "verb", &T::verb, ZeroBased{}),
        field(2, "key", &T::key, Text{kKeyBytesMax}),
        field(3, "value", &T::value, Text{kValueBytesMax}),
        field(4, "flags", &T::flags),
        field(5, "expected", &T::expected),
        field(6, "session", &T::session, kSessionText));

MESSAGE(KeyOperation,
        "key_operation",
        field(1, "verb", &T::verb, ZeroBased{}),
        field(2, "key", &T::key, Text{kKeyBytesMax}),
        field(3, "value", &T::value, Text{kValueBytesMax}),
        field(4, "flags", &T::flags),
        field(5, "index", &T::index),
        field(6, "session", &T::session, kSessionText));
MESSAGE(KeyTransaction,
        "key_transaction",
        list(1, "operations", &T::operations, kKeyOperationsMax));

MESSAGE(CreateSession,
        "create_session",
        field(1, "id", &T::id, kSessionText),
        field(2, "spec", &T::spec, Required{}));
MESSAGE(RenewSession, "renew_session", field(1, "id", &T::id, kSessionText));
MESSAGE(DestroySession, "destroy_session", field(1, "id", &T::id, kSessionText));

MESSAGE(SessionExpiry,
        "session_expiry",
        field(1, "id", &T::id, kSessionText),
        field(2, "renewed", &T::renewed));
MESSAGE(LockDelayExpiry,
        "lock_delay_expiry",
        field(1, "key", &T::key, Text{kKeyBytesMax}),
        field(2, "index", &T::index));
MESSAGE(ExpireSessions,
        "expire_sessions",
        list(1, "sessions", &T::sessions, kExpiredAtOnceMax),
        list(2, "lock_delays", &T::lock_delays, kExpiredAtOnceMax));

}  // namespace muster::protobuf
