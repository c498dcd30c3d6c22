// A string builder that enforces the size and step limits of a rendering.
//
// Pure. Nothing is added after the first failure. A caller can test ok() to stop early.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "alerting/gotemplate/templates.h"
#include "alerting/gotemplate/workspace.h"
#include "base/error.h"

namespace muster::alerting::gotemplate {

class BoundedText {
 public:
  explicit BoundedText(Workspace& work) : work_(work) {}

  void add(std::string_view piece) {
    if (!ok()) return;
    if (text_.size() + piece.size() > kOutputBytesMax) return stop(too_large());
    status_ = work_.spend(1 + piece.size() / kBytesPerStep);
    text_ += piece;
  }
  void stop(tl::unexpected<Error> failure) {
    if (ok()) status_ = std::move(failure);
  }

  [[nodiscard]] bool ok() const { return status_.has_value(); }
  [[nodiscard]] Workspace& work() const { return work_; }
  [[nodiscard]] Result<std::string> take() {
    if (!ok()) return tl::unexpected(status_.error());
    return std::move(text_);
  }

 private:
  Workspace& work_;
  std::string text_;
  Status status_;
};

}  // namespace muster::alerting::gotemplate
