// The route table for the services and checks of the Consul API (/v1/agent).
#include <array>

#include "agent/consul/agent_reads.h"
#include "agent/consul/reads.h"
#include "agent/consul/registration.h"
#include "agent/consul/routes.h"

namespace muster::agent {
namespace {

// Clients for Consul before 1.0 send some changes with GET. Current Consul rejects that too.
void refuse_get(const ConsulCallPtr& call) {
  call->answer(
      consul_refusal(405, "this route needs PUT: upgrade the client").with("Allow", "PUT"));
}

}  // namespace

std::span<const ConsulRoute> consul_catalog_routes() {
  constexpr std::optional<Role> kAnybody;
  constexpr Role kWriter = Role::Operator;
  static constexpr std::array kRoutes{
      ConsulRoute{"GET", "/v1/agent/service/register", kAnybody, "", refuse_get},
      ConsulRoute{"GET", "/v1/agent/service/maintenance/", kAnybody, "", refuse_get},
      ConsulRoute{"GET", "/v1/agent/service/deregister/", kAnybody, "", refuse_get},
      ConsulRoute{"GET", "/v1/agent/check/deregister/", kAnybody, "", refuse_get},
      ConsulRoute{"GET", "/v1/agent/check/pass/", kAnybody, "", refuse_get},
      ConsulRoute{"GET", "/v1/agent/check/warn/", kAnybody, "", refuse_get},
      ConsulRoute{"GET", "/v1/agent/check/fail/", kAnybody, "", refuse_get},
      ConsulRoute{"GET", "/v1/agent/services", kAnybody, "", consul_agent_services},
      ConsulRoute{"GET", "/v1/agent/service/", kAnybody, "", consul_agent_service},
      ConsulRoute{"GET", "/v1/agent/checks", kAnybody, "", consul_agent_checks},
      ConsulRoute{"GET", "/v1/agent/health/service/id/", kAnybody, "", consul_agent_health_by_id},
      ConsulRoute{"GET", "/v1/agent/health/service/name/", kAnybody, "",
                  consul_agent_health_by_name},
      ConsulRoute{"PUT", "/v1/agent/service/register", kWriter, "replace-existing-checks",
                  consul_register_service},
      ConsulRoute{"PUT", "/v1/agent/service/deregister/", kWriter, "", consul_deregister_service},
      ConsulRoute{"PUT", "/v1/agent/service/maintenance/", kWriter, "enable",
                  consul_maintain_service},
      ConsulRoute{"PUT", "/v1/agent/maintenance", kWriter, "enable", consul_maintain_node},
      ConsulRoute{"PUT", "/v1/agent/check/register", kWriter, "", consul_register_check},
      ConsulRoute{"PUT", "/v1/agent/check/deregister/", kWriter, "", consul_deregister_check},
      ConsulRoute{"PUT", "/v1/agent/check/pass/", kWriter, "", consul_pass_check},
      ConsulRoute{"PUT", "/v1/agent/check/warn/", kWriter, "", consul_warn_check},
      ConsulRoute{"PUT", "/v1/agent/check/fail/", kWriter, "", consul_fail_check},
      ConsulRoute{"PUT", "/v1/agent/check/update/", kWriter, "", consul_update_check},
  };
  return kRoutes;
}

}  // namespace muster::agent
