// The encoding of masters, tokens, certificates and gossip keys: field lists (base/wire/fields.h)
// for their messages in base/wire/wire.proto.
#pragma once

#include "base/model/access.h"
#include "base/wire/fields.h"
#include "base/wire/reader.h"
#include "base/wire/workload_fields.h"

namespace muster::protobuf {

ENUMERATORS(Role, Viewer, Operator, Admin);
ENUMERATORS(NodeRole, Agent, Master);
ENUMERATORS(TokenKind, Api, Join, Ping);

MESSAGE(Actor,
        "actor",
        field(1, "name", &T::name, Text{kLabelBytesMax}),
        field(2, "role", &T::role, Text{kLabelBytesMax}),
        field(3, "address", &T::address, Text{kLabelBytesMax}));

MESSAGE(MasterRecord,
        "master_record",
        field(1, "key", kKey, Name{}),
        field(2, "rpc", &T::rpc),
        field(3, "id", &T::id, Fixed{}));
// The ID of a founding master is derived from its name, so it is not written.
template <>
struct Hooks<MasterRecord> {
  static MasterRecord leave(const MasterRecord& master, const NodeName& name) {
    return {.rpc = master.rpc, .id = master.id == master_id(name) ? 0 : master.id};
  }
  static void arrive(MasterRecord& master, const NodeName& name, Reader& /*reader*/) {
    if (master.id == 0) master.id = master_id(name);
  }
};

MESSAGE(TokenRecord,
        "token_record",
        field(1, "id", &T::id, Text{kLabelBytesMax}),
        field(2, "kind", &T::kind),
        field(3, "role", &T::role),
        field(4, "node_role", &T::node_role),
        field(5, "sha256", &T::sha256, Text{kLabelBytesMax}),
        field(6, "description", &T::description, Text{kTextBytesMax}),
        field(7, "created_ms", &T::created),
        field(8, "expires_ms", &T::expires),
        field(9, "uses_left", &T::uses_left),
        field(10, "created_by", &T::created_by, Text{kLabelBytesMax}),
        field(11, "check", &T::check, NameOrNone{}));

MESSAGE(AuthorityRecord,
        "authority_record",
        field(1, "id", &T::id, Text{kLabelBytesMax}),
        field(2, "certificate", &T::certificate, Text{kTextBytesMax}),
        field(3, "key", &T::key, Text{kTextBytesMax}),
        field(4, "created_ms", &T::created),
        field(5, "active", &T::active),
        field(6, "sealed_by", &T::sealed_by, Text{kLabelBytesMax}));

MESSAGE(FormerCertificate,
        "former_certificate",
        field(1, "serial", &T::serial, Text{kLabelBytesMax}),
        field(2, "expires_ms", &T::expires));

MESSAGE(CertificateRecord,
        "certificate_record",
        field(1, "node", kKey, Name{}),
        field(2, "serial", &T::serial, Text{kLabelBytesMax}),
        field(3, "key", &T::key, Text{kLabelBytesMax}),
        field(4, "role", &T::role),
        field(5, "issued_ms", &T::issued),
        field(6, "expires_ms", &T::expires),
        list(7, "former", &T::former, kTextsMax),
        field(8, "authority", &T::authority, Text{kLabelBytesMax}),
        list(9, "dns_names", &T::dns_names, kServersMax, Text{kHostBytesMax}));

MESSAGE(RevokedRecord,
        "revoked_record",
        field(1, "serial", kKey, Text{kLabelBytesMax}),
        field(2, "node", &T::node, NameOrNone{}),
        field(3, "at_ms", &T::at),
        field(4, "by", &T::by, Text{kLabelBytesMax}),
        field(5, "expires_ms", &T::expires),
        field(6, "user", &T::user, NameOrNone{}));

MESSAGE(UserCertificateRecord,
        "user_certificate_record",
        field(1, "serial", kKey, Text{kLabelBytesMax}),
        field(2, "name", &T::name, Name{}),
        field(3, "role", &T::role),
        field(4, "issued_ms", &T::issued),
        field(5, "expires_ms", &T::expires),
        field(6, "issued_by", &T::issued_by, Text{kLabelBytesMax}),
        field(7, "authority", &T::authority, Text{kLabelBytesMax}));

MESSAGE(GossipKey,
        "gossip_key",
        field(1, "id", &T::id, Text{kLabelBytesMax}),
        field(2, "secret", &T::secret, Text{kLabelBytesMax}));

MESSAGE(GossipKeys,
        "gossip_keys",
        field(1, "revision", &T::revision),
        list(2, "keys", &T::keys, kTextsMax),
        field(3, "primary", &T::primary, Text{kLabelBytesMax}));

}  // namespace muster::protobuf
