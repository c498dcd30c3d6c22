// Handlers for the API requests that change the cluster state.
//
// Pure. Each handles a route of api/routes.cpp: it parses the request, proposes a command and
// reports the outcome. api/writes.h parses the bodies.
#pragma once

#include "api/request.h"

namespace muster::agent {

// Proposes one command and returns its outcome as a response.
[[nodiscard]] ApiResponse propose_only(Request& request, CommandBody command);
// The same for a command about the object that the path names. `what` is its kind, such as "node".
[[nodiscard]] ApiResponse propose_about(const char* what, Request& request, CommandBody command);
[[nodiscard]] ApiResponse name_not_found(const char* what, const std::string& name);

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
[[nodiscard]] ApiResponse delete_keys(Request& request);  // all keys with a prefix
[[nodiscard]] ApiResponse take_lease(Request& request);   // acquires or renews
[[nodiscard]] ApiResponse release_lease(Request& request);

[[nodiscard]] ApiResponse make_token(Request& request);
[[nodiscard]] ApiResponse delete_token(Request& request);
[[nodiscard]] ApiResponse revoke_certificate(Request& request);  // one user certificate
[[nodiscard]] ApiResponse revoke_user(Request& request);         // all certificates of a user
[[nodiscard]] ApiResponse make_silence(Request& request);
[[nodiscard]] ApiResponse delete_silence(Request& request);
// Parses a body in the format that make_silence() takes.
[[nodiscard]] Result<PutSilence> silence_in(const Request& request, std::string_view body);
// Returns the silence's ID and the outcome, or the error in `put`. `by` is recorded as the author
// only in a cluster without authentication.
[[nodiscard]] Result<std::pair<std::string, Outcome>> propose_silence(Request& request,
                                                                      Result<PutSilence> put,
                                                                      const std::string& by);

[[nodiscard]] ApiResponse put_alerting_config(Request& request);
[[nodiscard]] ApiResponse delete_alerting_config(Request& request);
[[nodiscard]] ApiResponse acknowledge_alert(Request& request);

}  // namespace muster::agent
