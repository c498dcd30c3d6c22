#include "agent/http/encoding.h"

#include <string>
#include <utility>

#include "collector/exposition/scrape.h"

namespace muster::agent {

void Encoding::fit(ApiResponse& response, std::string_view accept_encoding) {
  constexpr std::size_t kCompressBytesMin = 1024;  // a smaller body fits into one packet anyway
  const bool accepted = collector::accepts_gzip(accept_encoding);
  if (response.header("Content-Encoding") == "gzip") {
    if (response.header("Vary").empty()) response.with("Vary", "Accept-Encoding");
    if (accepted) return;
    response.body = collector::gunzip(response.body);
    std::erase_if(response.headers,
                  [](const auto& one) { return one.first == "Content-Encoding"; });
    return;
  }
  // Do not compress a response with an ETag, which identifies the exact bytes (RFC 9110, 8.8.3).
  if (!accepted || response.status != 200 || response.content_type != kJsonType ||
      response.body.size() < kCompressBytesMin || !response.header("ETag").empty())
    return;
  std::string packed;
  const std::lock_guard lock(mutex_);
  if (!gzip_.compress(response.body, packed)) return;  // too large: send it uncompressed
  response.body = std::move(packed);
  response.with("Content-Encoding", "gzip").with("Vary", "Accept-Encoding");
}

}  // namespace muster::agent
