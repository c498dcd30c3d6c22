// Packs a list of one-line strings into a single string.
//
// Pure. A frame may hold only a limited number of short list elements
// (base/wire/protobuf_stream.cpp), so the tags and metadata of all services are sent in this form.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace muster {

// Each text is followed by a line break. Pre: no text contains a line break.
[[nodiscard]] std::string pack_texts(const std::vector<std::string>& texts);
// Keys and values alternate.
[[nodiscard]] std::string pack_pairs(const std::map<std::string, std::string>& pairs);

// The results point into `packed`. An incomplete last text or pair is left out.
[[nodiscard]] std::vector<std::string_view> unpack_texts(std::string_view packed);
[[nodiscard]] std::vector<std::pair<std::string_view, std::string_view>> unpack_pairs(
    std::string_view packed);

}  // namespace muster
