// Encodes the request and decodes the response of gRPC's health service (grpc.health.v1.Health).
//
// A driver (protobuf). Free functions; any thread. Both messages have the five-byte prefix of gRPC
// over HTTP/2: a compression flag, and the length of the message.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace muster::health {

inline constexpr std::string_view kHealthCheckPath = "/grpc.health.v1.Health/Check";

// An empty `service` asks about the whole server.
[[nodiscard]] std::string health_check_request(std::string_view service);

// Succeeds if the answer is SERVING. Otherwise the error names the reported status, or says how the
// answer is malformed.
[[nodiscard]] Status check_serving(std::string_view answer);

}  // namespace muster::health
