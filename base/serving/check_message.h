// Makes the output of a check fit to be stored and shown.
//
// Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace muster {

// Converts untrusted text to one line of at most kCheckMessageBytesMax bytes of UTF-8.
[[nodiscard]] std::string check_message(std::string_view text);
// Like check_message(), but also hides the secrets that the check was given.
[[nodiscard]] std::string redacted_check_message(const std::string& text,
                                                 const std::map<std::string, std::string>& secrets);

}  // namespace muster
