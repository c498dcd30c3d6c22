// What of a message may be believed?
//
// Core; stateless but for the first failure; any thread. Whoever decodes hands it hostile values:
// it checks them and remembers the first thing that is wrong. What was read is then of no use.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"

namespace muster::protobuf {

// A field as errors name it: "claim.name".
struct Place {
  std::string_view message;
  std::string_view field;
};

class Reader {
 public:
  // `code` is what a failure will be; `object` names the whole message in its text ("frame").
  Reader(Code code, std::string_view object) : code_(code), object_(object) {}

  // Texts of any length are accepted from now on. For the state, whose texts apply() puts together.
  void accept_long_texts() { long_texts_ = true; }
  [[nodiscard]] bool accepts_long_texts() const { return long_texts_; }

  // Records a failure unless there is one already.
  void refuse(Place place, std::string_view why);
  [[nodiscard]] bool failed() const { return !text_.empty(); }
  // Pre: failed(). To be returned from a function that returns a Result.
  [[nodiscard]] tl::unexpected<Error> failure() const { return fail(code_, text_); }

  // Each is false, and refused, when the value is not what its name says.
  bool present(Place place, bool present);
  bool version(Place place, std::uint32_t version, std::uint32_t most);  // 1 to `most`
  bool name(Place place, std::string_view text);                         // valid_name()
  bool host(Place place, std::string_view text, std::size_t most);       // printable, no blanks
  bool fits(Place place, std::string_view text, std::size_t most);       // in bytes
  bool within(Place place, std::int64_t number, std::int64_t least, std::int64_t most);

  // A map has this key already.
  void refuse_twice(Place place, std::string_view key);

 private:
  Code code_;
  std::string_view object_;
  std::string text_;  // of the first failure; empty: none
  bool long_texts_ = false;
};

}  // namespace muster::protobuf
