// Examines and prepares the text of a YAML file before the parser reads it.
//
// Pure functions, for base/io/yaml_tree.cpp.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/io/yaml_tree.h"

namespace muster {

struct BadByte {
  YamlPosition at;
  std::string why;
};
[[nodiscard]] std::optional<BadByte> first_bad_byte(std::string_view text);

[[nodiscard]] std::map<int, YamlTree::Odd> odd_lines(std::string_view text);
// Describes a suspicious character in the two lines before `line`, to be appended to an error
// message. Empty if there is none.
[[nodiscard]] std::string cause_before(const std::map<int, YamlTree::Odd>& odd, int line);

inline constexpr int kListIndent = 2;
struct DocumentList {
  std::string text;
  std::vector<int> first_lines;  // the first line of each item
};
// Rewrites the documents as the items of one list, so that anchors are valid across documents.
// Lines keep their numbers, and all text moves kListIndent columns to the right.
[[nodiscard]] DocumentList documents_as_list(std::string_view text);

}  // namespace muster
