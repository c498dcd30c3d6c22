// How is each request that changes something answered?
//
// Pure; each answers a route of agent/api/routes.cpp: it reads what is asked for, has it proposed,
// and tells what came of it. agent/api/writes.h reads the bodies.
#pragma once

#include "agent/api/request.h"

namespace muster::agent {

// One command, and what became of it.
[[nodiscard]] ApiResponse propose_only(Request& request, CommandBody command);
// The same for one about the workload or the node, `what`, that the path names.
[[nodiscard]] ApiResponse propose_about(const char* what, Request& request, CommandBody command);
[[nodiscard]] ApiResponse none_called(const char* what, const std::string& name);

[[nodiscard]] ApiResponse stop_workload(Request& request);
[[nodiscard]] ApiResponse restart_workload(Request& request);
[[nodiscard]] ApiResponse forget_node(Request& request);
[[nodiscard]] ApiResponse revoke_node(Request& request);

[[nodiscard]] ApiResponse delete_check(Request& request);
[[nodiscard]] ApiResponse ping_check(Request& request);
[[nodiscard]] ApiResponse deregister_service(Request& request);

[[nodiscard]] ApiResponse drain_node(Request& request);
[[nodiscard]] ApiResponse cordon_node(Request& request);
[[nodiscard]] ApiResponse uncordon_node(Request& request);
[[nodiscard]] ApiResponse acknowledge_node(Request& request);
[[nodiscard]] ApiResponse unmanage_workload(Request& request);
[[nodiscard]] ApiResponse manage_workload(Request& request);
[[nodiscard]] ApiResponse acknowledge_workload(Request& request);
[[nodiscard]] ApiResponse switch_over(Request& request);
[[nodiscard]] ApiResponse release_brake(Request& request);

[[nodiscard]] ApiResponse put_key(Request& request);
[[nodiscard]] ApiResponse delete_key(Request& request);
[[nodiscard]] ApiResponse delete_keys(Request& request);  // all with a prefix
[[nodiscard]] ApiResponse take_lease(Request& request);   // or renew it
[[nodiscard]] ApiResponse release_lease(Request& request);

[[nodiscard]] ApiResponse make_token(Request& request);
[[nodiscard]] ApiResponse delete_token(Request& request);
[[nodiscard]] ApiResponse revoke_certificate(Request& request);  // one of a user
[[nodiscard]] ApiResponse revoke_user(Request& request);         // all of a user
[[nodiscard]] ApiResponse make_silence(Request& request);
[[nodiscard]] ApiResponse delete_silence(Request& request);
// Of a body such as that of make_silence().
[[nodiscard]] Result<PutSilence> silence_in(const Request& request, std::string_view body);
// Gives its id, or the error of `put`. `by` counts where nobody proves who asks.
[[nodiscard]] Result<std::pair<std::string, Outcome>> propose_silence(Request& request,
                                                                      Result<PutSilence> put,
                                                                      const std::string& by);

[[nodiscard]] ApiResponse put_alert_document(Request& request);
[[nodiscard]] ApiResponse delete_alert_document(Request& request);
[[nodiscard]] ApiResponse acknowledge_alert(Request& request);

}  // namespace muster::agent
