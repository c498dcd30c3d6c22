#include "alerting/receivers/urls.h"

#include "base/hosts.h"
#include "base/io/brackets.h"
#include "base/problem.h"

namespace muster::alerting {

bool is_http_url(std::string_view url) {
  constexpr std::size_t kUrlBytesMax = 2048;
  const std::size_t scheme = url.starts_with("http://") ? 7 : url.starts_with("https://") ? 8 : 0;
  return scheme != 0 && url.size() > scheme && url[scheme] != '/' && url.size() <= kUrlBytesMax &&
         one_line_text(url) && url.find(' ') == std::string_view::npos;
}

std::string url_problem(std::string_view url) {
  const std::string_view after_scheme = url.substr(url.find("//") + 2);
  std::string_view authority = after_scheme.substr(0, after_scheme.find_first_of("/?#"));
  authority.remove_prefix(authority.rfind('@') + 1);  // npos + 1 is 0
  const bool zoned = authority.starts_with('[') && authority.find('%') < authority.find(']') &&
                     authority.find(']') < authority.size();
  const std::string why = zoned ? "" : brackets_problem(authority);
  return why.empty() ? why : in_quotes(authority) + " " + why;
}

}  // namespace muster::alerting
