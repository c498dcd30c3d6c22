#include "health/probes/protobuf_health_check.h"

#include <cstdint>

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/wire_format_lite.h>

namespace muster::health {
namespace {

using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;
using google::protobuf::io::CodedOutputStream;

constexpr std::size_t kPrefixBytes = 5;
constexpr int kService = 1;  // field number in HealthCheckRequest
constexpr int kStatus = 1;   // field number in HealthCheckResponse
enum Serving : std::uint32_t { Unknown = 0, IsServing = 1, NotServing = 2, ServiceUnknown = 3 };

// The message length in the prefix of `frame`.
std::size_t length_in(std::string_view frame) {
  std::size_t length = 0;
  for (std::size_t i = 1; i < kPrefixBytes; ++i) {
    length = length << 8 | static_cast<unsigned char>(frame[i]);
  }
  return length;
}

// A malformed message is an error, and not the status Unknown.
Result<std::uint32_t> status_in(std::string_view message) {
  CodedInputStream in(reinterpret_cast<const std::uint8_t*>(message.data()),
                      static_cast<int>(message.size()));
  std::uint32_t status = Unknown;
  while (const std::uint32_t tag = in.ReadTag()) {
    const bool known = tag == WireFormatLite::MakeTag(kStatus, WireFormatLite::WIRETYPE_VARINT);
    if (!(known ? in.ReadVarint32(&status) : WireFormatLite::SkipField(&in, tag))) break;
  }
  if (in.ConsumedEntireMessage()) return status;
  return fail(Code::InvalidArgument, "its answer is no HealthCheckResponse");
}

}  // namespace

std::string health_check_request(std::string_view service) {
  std::string message;
  {
    google::protobuf::io::StringOutputStream bytes(&message);
    CodedOutputStream out(&bytes);
    if (!service.empty()) WireFormatLite::WriteString(kService, std::string(service), &out);
  }
  std::string frame(kPrefixBytes, '\0');
  for (std::size_t i = 1; i < kPrefixBytes; ++i) {
    frame[i] = static_cast<char>(message.size() >> (8 * (kPrefixBytes - 1 - i)) & 0xff);
  }
  return frame + message;
}

Status check_serving(std::string_view answer) {
  if (answer.size() < kPrefixBytes || length_in(answer) != answer.size() - kPrefixBytes) {
    return fail(Code::InvalidArgument, "its answer is cut or longer than it says");
  }
  if (answer.front() != '\0') return fail(Code::InvalidArgument, "its answer is compressed");
  const auto status = status_in(answer.substr(kPrefixBytes));
  if (!status) return tl::unexpected<Error>(status.error());
  switch (*status) {
    case IsServing: return {};
    case NotServing: return fail(Code::Unavailable, "NOT_SERVING");
    case ServiceUnknown: return fail(Code::Unavailable, "SERVICE_UNKNOWN");
    case Unknown: return fail(Code::Unavailable, "UNKNOWN");
    default: break;
  }
  return fail(Code::Unavailable, "status " + std::to_string(*status));
}

}  // namespace muster::health
