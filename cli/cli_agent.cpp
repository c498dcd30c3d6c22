#include "cli/cli_agent.h"

#include <algorithm>
#include <cstdio>
#include <iostream>
#include <iterator>

#include "base/io/yaml_reader.h"
#include "cli/posix_terminal.h"
#include "cli/text_escape.h"

namespace muster::agent {

Result<std::string> read_input(const std::string& path) {
  if (path != "-") return read_yaml_text(path);
  std::string text;
  for (std::istreambuf_iterator<char> at(std::cin), end; at != end; ++at) {
    text += *at;
    if (text.size() > kYamlBytesMax) {
      return fail(Code::Exhausted,
                  "standard input has more than " + std::to_string(kYamlBytesMax) + " bytes");
    }
  }
  return text;
}

std::string input_name(const std::string& path) { return path == "-" ? "stdin" : path; }

Exit complain(const Error& error, Exit exit) {
  // Much of it was said by others.
  const std::string text = stderr_is_terminal() ? escaped(error.text, Lines::Whole) : error.text;
  std::string_view rest = text;
  while (!rest.empty()) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(rest.size(), line.size() + 1));
    std::fprintf(stderr, "muster: %.*s\n", static_cast<int>(line.size()), line.data());
  }
  return exit;
}

}  // namespace muster::agent
