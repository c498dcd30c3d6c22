// The value of a setting on one node, and where the value comes from.
#pragma once

#include <string>

namespace muster {

struct Setting {
  std::string key;    // "log.level"
  std::string value;  // as written in a configuration file
  std::string from;   // "default", "own file", or a document of the config set `agents`
};

}  // namespace muster
