#include "api/web_ui.h"

#include <algorithm>

#include "api/embedded.h"
#include "base/ids.h"
#include "base/problem.h"

namespace muster::agent {
namespace {

constexpr std::string_view kPagePolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

const Embedded* embedded_at(std::string_view path) {
  const auto all = embedded_files();
  const auto found =
      std::find_if(all.begin(), all.end(), [&](const Embedded& one) { return one.path == path; });
  return found == all.end() ? nullptr : &*found;
}

}  // namespace

ApiResponse embedded_file(std::string_view path) {
  const Embedded* file = embedded_at(path);
  if (file == nullptr && embedded_at("/") == nullptr) {
    return problem(404, "not found", "this muster was built without the web UI (MUSTER_PAGE=OFF)",
                   "use the command line, or a build that has it");
  }
  if (file == nullptr) {
    return problem(404, "not found", "the web UI has no file " + in_quotes(path),
                   "reload the page: this agent may be of another version now");
  }
  ApiResponse response{200, std::string(file->type), std::string(file->gzip)};
  response.with("Content-Encoding", "gzip");
  response.with("Content-Security-Policy", std::string(kPagePolicy));
  if (path.starts_with("/assets/"))  // the file name contains a digest of the content
    response.with("Cache-Control", "public, max-age=31536000, immutable");
  return response;
}

std::string page_digest() {
  const Embedded* index = embedded_at("/");
  return index == nullptr ? "" : std::to_string(fnv1a64(index->gzip));
}

std::string origin_of(std::string_view url) {
  const std::size_t host = url.find("://");
  if (host == std::string_view::npos) return "";
  std::string origin = lower_case(std::string(url.substr(0, url.find_first_of("/?#", host + 3))));
  const std::string_view default_port = origin.starts_with("https:") ? ":443" : ":80";
  if (origin.ends_with(default_port)) origin.resize(origin.size() - default_port.size());
  return origin;
}

std::optional<ApiResponse> refuse_foreign_page(const RequestOrigin& sender,
                                               const PageOptions& page) {
  const bool foreign = sender.site == "cross-site" || sender.site == "same-site";
  if (!sender.origin && !foreign) return std::nullopt;
  const std::string_view origin = sender.origin.value_or("");
  const std::string asked = (sender.tls ? "https://" : "http://") + std::string(sender.host);
  const bool own = !origin.empty() && (origin == origin_of(asked) || origin == origin_of(page.url));
  if (foreign || !own) {
    return problem(403, "not permitted", "web pages of another origin may not change anything",
                   "send no Origin header; behind a proxy, set page.url to the public URL");
  }
  if (page.mode == "full") return std::nullopt;
  return problem(403, "not permitted", "web pages may not change anything here",
                 "send no Origin header, or set page.mode: full on this agent");
}

}  // namespace muster::agent
