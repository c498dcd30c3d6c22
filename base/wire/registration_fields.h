// The encoding of registered services and of the list of nodes: field lists (base/wire/fields.h)
// for their messages in base/wire/wire.proto.
#pragma once

#include "base/model/registration.h"
#include "base/wire/fields.h"
#include "base/wire/workload_fields.h"

namespace muster::protobuf {

inline constexpr Text kRegisteredText{kLabelBytesMax};
inline constexpr Text kPackedTexts{std::size_t{1} << 20};

ENUMERATORS(Health, Passing, Warning, Critical);

MESSAGE(Registration,
        "registration",
        field(1, "node", &T::node, Name{}),
        field(2, "id", &T::id, kRegisteredText),
        field(3, "name", &T::name, kRegisteredText),
        field(4, "host", &T::host, Text{kHostBytesMax}),
        field(5, "port", &T::port),
        field(6, "tags", &T::tags, kPackedTexts),
        field(7, "meta", &T::meta, kPackedTexts),
        field(8, "tagged_addresses", &T::tagged_addresses, kPackedTexts),
        field(9, "passing_weight", &T::passing_weight),
        field(10, "warning_weight", &T::warning_weight),
        field(11, "tag_override", &T::tag_override));

struct RegistrationEntry {};
MESSAGE(RegistrationEntry,
        "registration_entry",
        field(1, "key", kKey, kRegisteredText),
        field(2, "registration", kWholeValue, Required{}));

MESSAGE(CheckRegistration,
        "check_registration",
        field(1, "node", &T::node, Name{}),
        field(2, "id", &T::id, kRegisteredText),
        field(3, "name", &T::name, kRegisteredText),
        field(4, "notes", &T::notes, kRegisteredText),
        field(5, "service_id", &T::service_id, kRegisteredText),
        field(6, "initial", &T::initial),
        field(7, "deregister_after_ns", &T::deregister_after),
        field(8, "failures_before_warning", &T::failures_before_warning));

MESSAGE(ListedCheck,
        "listed_check",
        field(1, "id", &T::id, kRegisteredText),
        field(2, "name", &T::name, kRegisteredText),
        field(3, "notes", &T::notes, kRegisteredText),
        field(4, "kind", &T::kind),
        field(5, "health", &T::health),
        field(6, "output", &T::output, Text{kTextBytesMax}));

MESSAGE(ListedRegistration,
        "listed_registration",
        field(1, "service", &T::service, Required{}),
        list(2, "checks", &T::checks, kTextsMax));

MESSAGE(ListedNode,
        "listed_node",
        field(1, "key", kKey, Name{}),
        field(2, "host", &T::host, Text{kHostBytesMax}),
        field(3, "meta", &T::meta, kPackedTexts),
        field(4, "alive", &T::alive),
        list(5, "checks", &T::checks, kTextsMax));

MESSAGE(NodeUpdate,
        "node_update",
        field(1, "restart", &T::restart),
        entries(2, "changed", &T::changed, kNodesAtOnceMax),
        list(3, "gone", &T::gone, kNodesAtOnceMax, Name{}),
        field(4, "more", &T::more));

}  // namespace muster::protobuf
