// Which value has a setting on one node, and who says so?
#pragma once

#include <string>

namespace muster {

struct Setting {
  std::string key;    // "log.level"
  std::string value;  // as it would be written
  std::string from;   // "default", "own file", or a document of the set `agents`
};

}  // namespace muster
