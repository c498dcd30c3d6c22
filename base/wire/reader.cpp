#include "base/wire/reader.h"

#include <algorithm>

#include "base/ids.h"

namespace muster::protobuf {
namespace {

// Errors go to logs and terminals, so untrusted text is shortened and limited to printable ASCII.
std::string excerpt(std::string_view text) {
  std::string out = "\"";
  for (const char c : text.substr(0, 40)) out += c >= ' ' && c <= '~' && c != '"' ? c : '?';
  return out + (text.size() > 40 ? "\"..." : "\"");
}

}  // namespace

void Reader::refuse(Place place, std::string_view why) {
  if (failed()) return;
  text_ = "cannot decode the " + std::string(object_) + ": " + std::string(place.message);
  if (!place.message.empty() && !place.field.empty()) text_ += '.';
  text_ += place.field;
  if (!place.message.empty() || !place.field.empty()) text_ += ' ';
  text_ += why;
}

bool Reader::present(Place place, bool present) {
  if (!present) refuse(place, "is missing");
  return present;
}

bool Reader::version(Place place, std::uint32_t version, std::uint32_t most) {
  if (!present(place, version != 0)) return false;
  if (version <= most) return true;
  refuse({},
         "written by a newer muster (version " + std::to_string(version) +
             "); this one reads up to version " + std::to_string(most) + ", so upgrade it");
  return false;
}

bool Reader::name(Place place, std::string_view text) {
  if (!present(place, !text.empty())) return false;
  const bool valid = valid_name(text);
  if (!valid) refuse(place, excerpt(text) + " is not a valid name");
  return valid;
}

bool Reader::host(Place place, std::string_view text, std::size_t most) {
  const bool printable =
      std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c <= '~'; });
  if (!printable) refuse(place, "has blanks or bytes that are not ASCII");
  return printable && fits(place, text, most);
}

bool Reader::fits(Place place, std::string_view text, std::size_t most) {
  if (text.size() <= most) return true;
  refuse(place,
         "has " + std::to_string(text.size()) + " bytes; at most " + std::to_string(most) +
             " are allowed");
  return false;
}

bool Reader::within(Place place, std::int64_t number, std::int64_t least, std::int64_t most) {
  if (number >= least && number <= most) return true;
  refuse(place,
         std::to_string(number) + " is not within " + std::to_string(least) + " to " +
             std::to_string(most));
  return false;
}

void Reader::refuse_duplicate(Place place, std::string_view key) {
  refuse(place, "has the key " + excerpt(key) + " twice");
}

}  // namespace muster::protobuf
