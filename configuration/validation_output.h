// Turns the output of a failed validateFiles command into one line for events and statuses.
//
// Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace muster::configuration {

// Returns the last lines of `output`, with `directory` replaced by $(MUSTER_FILES). `secrets` are
// hidden, because programs often quote the text that they cannot parse.
[[nodiscard]] std::string summary_of_output(std::string output, const std::string& directory,
                                            const std::vector<std::string>& secrets);

// Replaces every `from` in `text`. Pre: `from` is not empty.
void replace_all(std::string& text, std::string_view from, std::string_view to);

}  // namespace muster::configuration
