// The variables of one template call. The renderer stores their values, and the checker their
// types.
//
// Pure. A later declaration hides an earlier one of the same name.
#pragma once

#include <cstddef>
#include <string_view>
#include <utility>
#include <vector>

#include "alerting/gotemplate/faults.h"
#include "alerting/gotemplate/workspace.h"
#include "base/error.h"

namespace muster::alerting::gotemplate {

template <class Content>
class Variables {
 public:
  explicit Variables(const Content& dot) : stack_{{"$", dot}} {}

  void declare(std::string_view name, const Content& content) {
    stack_.emplace_back(name, content);
  }
  [[nodiscard]] std::size_t size() const { return stack_.size(); }
  void cut_to(std::size_t count) { stack_.resize(count); }  // Pre: count <= size()

  // The pointer is valid until the next declaration. The search is charged to `work`.
  [[nodiscard]] Result<Content*> find(std::string_view name, Workspace& work) {
    for (std::size_t passed = 0; passed < stack_.size(); ++passed) {
      auto& [known, content] = stack_[stack_.size() - 1 - passed];
      if (known != name) continue;
      const auto paid = work.spend((passed + 1) * name.size() / kBytesPerStep);
      if (!paid) return tl::unexpected(paid.error());
      return &content;
    }
    return undefined_variable(name);
  }

 private:
  std::vector<std::pair<std::string_view, Content>> stack_;
};

}  // namespace muster::alerting::gotemplate
