// The route table for the keys, transactions and sessions of the Consul API.
#include <array>

#include "agent/consul/kv.h"
#include "agent/consul/routes.h"
#include "agent/consul/sessions.h"
#include "agent/consul/transactions.h"

namespace muster::agent {

std::span<const ConsulRoute> consul_kv_routes() {
  static constexpr std::array kTable{
      ConsulRoute{"GET", "/v1/kv/", Role::Viewer, "recurse,keys,raw", consul_get_keys},
      ConsulRoute{"GET", "/v1/kv", Role::Viewer, "recurse,keys,raw", consul_get_keys},
      ConsulRoute{"PUT", "/v1/kv/", Role::Operator, "flags,cas,acquire,release", consul_put_key,
                  kValueBytesMax},
      ConsulRoute{"DELETE", "/v1/kv/", Role::Operator, "recurse,cas,all", consul_delete_keys},
      ConsulRoute{"PUT", "/v1/txn", Role::Operator, "", consul_transaction, kTransactionBytesMax},
      ConsulRoute{"PUT", "/v1/session/create", Role::Operator, "", consul_create_session},
      ConsulRoute{"PUT", "/v1/session/renew/", Role::Operator, "", consul_renew_session},
      ConsulRoute{"PUT", "/v1/session/destroy/", Role::Operator, "", consul_destroy_session},
      ConsulRoute{"GET", "/v1/session/info/", Role::Viewer, "", consul_get_session},
      ConsulRoute{"GET", "/v1/session/node/", Role::Viewer, "", consul_get_node_sessions},
      ConsulRoute{"GET", "/v1/session/list", Role::Viewer, "", consul_get_sessions},
  };
  return kTable;
}

}  // namespace muster::agent
