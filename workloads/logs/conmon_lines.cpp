#include "workloads/logs/conmon_lines.h"

#include <algorithm>

namespace muster::workloads {
namespace {

// Longer than any prefix, such as "2026-12-24T20:55:27.229651852+00:00 stdout F ".
constexpr std::size_t kHeadBytesMax = 64;

enum class Head { Whole, Partial, Unfinished, None };

// Classifies the prefix at the start of `text`. If it is complete, sets `size` to its length.
Head head_of(std::string_view text, std::size_t& size) {
  const std::size_t time = text.find(' ');
  if (time == text.npos) return text.size() < kHeadBytesMax ? Head::Unfinished : Head::None;
  const std::string_view rest = text.substr(time + 1);
  for (const std::string_view stream : {"stdout ", "stderr "}) {
    const std::size_t common = std::min(rest.size(), stream.size());
    if (rest.substr(0, common) != stream.substr(0, common)) continue;
    if (rest.size() < stream.size() + 2) {
      const bool fits = rest.size() <= stream.size() || rest.back() == 'F' || rest.back() == 'P';
      return fits ? Head::Unfinished : Head::None;
    }
    const char kind = rest[stream.size()];
    if (rest[stream.size() + 1] != ' ' || (kind != 'F' && kind != 'P')) return Head::None;
    size = time + 1 + stream.size() + 2;
    const bool dated = text.size() > 10 && text[4] == '-' && text[10] == 'T';
    return !dated ? Head::None : kind == 'F' ? Head::Whole : Head::Partial;
  }
  return Head::None;
}

}  // namespace

std::string ConmonLines::read(std::string_view bytes) {
  std::string out;
  while (!bytes.empty()) {
    if (in_text_) {
      const std::size_t end = bytes.find('\n');
      out += bytes.substr(0, end);
      if (end == bytes.npos) return out;
      if (!is_partial_) out += '\n';
      in_text_ = false;
      bytes.remove_prefix(end + 1);
      continue;
    }
    head_ += bytes.front();
    bytes.remove_prefix(1);
    std::size_t size = 0;
    const Head head = head_.back() == '\n' ? Head::None : head_of(head_, size);
    if (head == Head::Unfinished) continue;
    if (head == Head::None) out += head_;
    in_text_ = head_.back() != '\n';
    is_partial_ = head == Head::Partial;
    head_.clear();
  }
  return out;
}

}  // namespace muster::workloads
