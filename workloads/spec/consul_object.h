// Reads one JSON object of a Consul definition, and collects its problems.
//
// Pure. As in Consul, keys match regardless of case and underscores: `service_id` is the same as
// `ServiceID`. A null counts as a missing key.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <nlohmann/json_fwd.hpp>

#include "base/problem.h"
#include "base/time.h"

namespace muster::workloads {

struct ConsulProblems {
  std::vector<Problem> all;
  bool unsupported = false;  // a problem concerns a feature that Consul accepts and muster lacks
};

class ConsulObject {
 public:
  // Pre: `value` and `problems` outlive this object. A `value` that is not an object is a problem.
  ConsulObject(const nlohmann::json& value, std::string path, ConsulProblems& problems);

  // Each of these marks its key as known. A missing key or a wrong type gives the empty value.
  [[nodiscard]] const nlohmann::json* find(std::string_view key);
  [[nodiscard]] std::string text(std::string_view key);
  [[nodiscard]] bool flag(std::string_view key);
  [[nodiscard]] std::uint32_t number(std::string_view key, std::uint32_t max);
  [[nodiscard]] Duration duration(std::string_view key);  // "10s", or a number of nanoseconds
  [[nodiscard]] std::vector<std::string> texts(std::string_view key);
  // The entries of a nested object whose keys the user chooses.
  [[nodiscard]] std::map<std::string, const nlohmann::json*> entries(std::string_view key);
  // The objects under the key: one object, or a list of at most `max`. Empty objects are skipped.
  [[nodiscard]] std::vector<ConsulObject> objects(std::string_view key, std::size_t max);
  // Adds a problem if the key has a value other than zero, false or empty.
  void refuse(std::string_view key, std::string_view why);

  void wrong(std::string_view key, std::string what);
  void add(const std::vector<Problem>& problems);  // their paths are relative to this object
  [[nodiscard]] ConsulObject inner(std::string_view key, const nlohmann::json& value) const;
  [[nodiscard]] std::size_t problem_count() const { return problems_->all.size(); }
  // Adds a problem for each key that was not read.
  void finish(std::string_view what = "unknown key");

 private:
  struct Entry {
    std::string_view written;
    const nlohmann::json* value = nullptr;
    bool known = false;
  };
  [[nodiscard]] std::string path_of(std::string_view key) const;

  std::map<std::string, Entry> entries_;  // by consul_key()
  std::string path_;
  ConsulProblems* problems_;
};

// Returns the key in lower case and without underscores.
[[nodiscard]] std::string consul_key(std::string_view key);

}  // namespace muster::workloads
