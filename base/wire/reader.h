// Validates the untrusted values of a message that is being decoded.
//
// Core; any thread. Its only state is the first failure. After a failure, the decoded message must
// be discarded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"

namespace muster::protobuf {

// The name of a field in error messages, such as "claim.name".
struct Place {
  std::string_view message;
  std::string_view field;
};

class Reader {
 public:
  // `code` is the error code of a failure. `object` names the whole message in errors ("frame").
  Reader(Code code, std::string_view object) : code_(code), object_(object) {}

  // Accepts strings of any length from now on. For the cluster state, whose strings apply() builds.
  void accept_long_texts() { long_texts_ = true; }
  [[nodiscard]] bool accepts_long_texts() const { return long_texts_; }

  // Records a failure unless there is one already.
  void refuse(Place place, std::string_view why);
  [[nodiscard]] bool failed() const { return !text_.empty(); }
  // Pre: failed(). The error for a function that returns a Result.
  [[nodiscard]] tl::unexpected<Error> failure() const { return fail(code_, text_); }

  // Each of these records a failure and returns false if the value is invalid.
  bool present(Place place, bool present);
  bool version(Place place, std::uint32_t version, std::uint32_t most);  // 1 to `most`
  bool name(Place place, std::string_view text);                         // valid_name()
  bool host(Place place, std::string_view text, std::size_t most);       // printable, no spaces
  bool fits(Place place, std::string_view text, std::size_t most);       // in bytes
  bool within(Place place, std::int64_t number, std::int64_t least, std::int64_t most);

  // Records that a map has a duplicate key.
  void refuse_duplicate(Place place, std::string_view key);

 private:
  Code code_;
  std::string_view object_;
  std::string text_;  // the message of the first failure; empty if there is none
  bool long_texts_ = false;
};

}  // namespace muster::protobuf
