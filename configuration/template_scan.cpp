#include "configuration/template_scan.h"

#include <algorithm>
#include <array>
#include <vector>

#include "base/problem.h"
#include "workloads/workload_check.h"

namespace muster::configuration {
namespace {

constexpr std::string_view kBlanks = " \t\n\v\f\r";
constexpr std::array<std::string_view, 7> kOfCopy{"address",  "ip",     "port",    "node",
                                                  "workload", "weight", "instance"};

std::string_view without_blanks(std::string_view text) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(kBlanks)));
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

class Scanner {
 public:
  explicit Scanner(std::string_view text) : text_(text) {}

  Scan run() {
    while (flaw_.empty() && (tag_at_ = text_.find(begin_, at_)) != text_.npos) next_tag();
    if (flaw_.empty() && !open_.empty()) {
      tag_at_ = open_.back().at;
      flaw_ = in_quotes(open_.back().name) + " is never closed";
    }
    if (!flaw_.empty()) {
      const auto line = 1 + std::count(text_.begin(), text_.begin() + tag_at_, '\n');
      out_.names.flaw = std::to_string(line) + ": " + flaw_;
      out_.meant = out_.meant || has_own_tag();
      return std::move(out_);
    }
    out_.names = {{keys_.begin(), keys_.end()},
                  {secrets_.begin(), secrets_.end()},
                  {services_.begin(), services_.end()}};
    return std::move(out_);
  }

 private:
  struct Open {
    std::string_view name;
    std::size_t at;
    bool of_copies;
  };

  // Also behind a flaw. consul-template's have quotes, Helm's a dot or a dollar.
  [[nodiscard]] bool has_own_tag() const {
    for (const std::string_view own : {"{{key ", "{{secret ", "{{node ", "{{#service "}) {
      const std::size_t at = text_.find(own);
      const std::string_view next = at == text_.npos ? "" : text_.substr(at + own.size(), 1);
      if (!next.empty() && next.find_first_of("\"'`.$(") == next.npos) return true;
    }
    return false;
  }

  void next_tag() {
    std::size_t from = tag_at_ + begin_.size();
    const bool triple = begin_ == "{{" && end_ == "}}" && text_.substr(from, 1) == "{";
    const std::string_view end = triple ? "}}}" : end_;
    from += triple ? 1 : 0;
    const std::size_t to = text_.find(end, from);
    if (to == text_.npos)
      return void(flaw_ = "a tag is never closed: " + in_quotes(end) + " is missing");
    at_ = to + end.size();
    const std::string_view inside = without_blanks(text_.substr(from, to - from));
    const std::string_view rest = without_blanks(inside.substr(inside.empty() ? 0 : 1));
    if (inside.starts_with('=')) return set_delimiters(inside);
    switch (triple || inside.empty() ? ' ' : inside.front()) {
      case '!': return;
      case '>': return void(flaw_ = "there are no partials");
      case '#': return open(rest, false);
      case '^': return open(rest, true);
      case '/': return close(rest);
      case '&': return name(rest, false);
      default: return name(inside, false);
    }
  }

  void set_delimiters(std::string_view inside) {
    if (inside.size() >= 5 && inside.ends_with('=')) {
      const std::string_view both = without_blanks(inside.substr(1, inside.size() - 2));
      const std::size_t blank = both.find(' ');
      begin_ = both.substr(0, blank);
      end_ = blank == both.npos ? "" : both.substr(both.find_first_not_of(' ', blank));
      const auto fit = [](std::string_view one) {
        return !one.empty() && one.size() <= 8 && one.find_first_of("= \t\n\v\f\r") == one.npos;
      };
      if (fit(begin_) && fit(end_)) return;
    }
    flaw_ = "other delimiters are set as in {{=<% %>=}}";
  }

  [[nodiscard]] bool in_copies() const {
    return std::any_of(open_.begin(), open_.end(), [](const Open& one) { return one.of_copies; });
  }

  void open(std::string_view whole, bool inverted) {
    if (open_.size() == kNestingMax) {
      return void(flaw_ = "sections are nested beyond " + std::to_string(kNestingMax) + " levels");
    }
    const Tag tag = tag_of(whole);
    const bool of_copies = tag.word == "service" && !inverted;
    if (of_copies && in_copies()) return void(flaw_ = "a service stands within a service");
    name(whole, true);
    open_.push_back({whole, tag_at_, of_copies});
    if (tag.word == "key" || tag.word == "node") {
      out_.optional.insert(std::string(tag.word) + " " + std::string(tag.about));
    }
  }

  void close(std::string_view whole) {
    if (open_.empty() || open_.back().name != whole) {
      flaw_ = in_quotes(whole) + " is closed, but " +
              (open_.empty() ? "nothing" : in_quotes(open_.back().name)) + " is open";
      return;
    }
    if (open_.back().of_copies)
      out_.repeated[std::string(tag_of(whole).about)] += at_ - open_.back().at;
    open_.pop_back();
  }

  void name(std::string_view whole, bool section) {
    const auto [word, about] = tag_of(whole);
    const bool of_copy = section ? word == "first" || word == "last"
                                 : std::find(kOfCopy.begin(), kOfCopy.end(), word) != kOfCopy.end();
    if (about.empty() && of_copy) {
      if (!in_copies()) flaw_ = in_quotes(whole) + " stands only within {{#service NAME}}";
    } else if (about.starts_with('"')) {
      flaw_ = in_quotes(whole) + " is of Go's templates; these are Mustache's, without quotes";
    } else if (word == "key" && !about.empty() && about.size() <= kKeyBytesMax &&
               one_line_text(about)) {
      add(keys_, about);
    } else if (word == "secret" && !section && valid_name(about)) {
      add(secrets_, about);
    } else if (word == "service" && section && valid_name(about)) {
      add(services_, about);
    } else if (word == "node" && workloads::valid_label_key(about)) {
      out_.meant = true;
    } else {
      flaw_ = in_quotes(whole) +
              " is not known: write {{key KEY}}, {{secret NAME}}, {{node zone}} or "
              "{{#service NAME}}{{address}}:{{port}}{{/service NAME}}";
    }
  }

  void add(std::set<std::string>& names, std::string_view one) {
    out_.meant = true;
    names.emplace(one);
    if (names.size() <= kTemplateNamesMax) return;
    flaw_ =
        "it names more than " + std::to_string(kTemplateNamesMax) + " keys, secrets or services";
  }

  std::string_view text_;
  std::string_view begin_ = "{{";
  std::string_view end_ = "}}";
  std::size_t at_ = 0;
  std::size_t tag_at_ = 0;
  std::vector<Open> open_;
  std::set<std::string> keys_;
  std::set<std::string> secrets_;
  std::set<std::string> services_;
  std::string flaw_;
  Scan out_;
};

}  // namespace

Tag tag_of(std::string_view name) {
  const std::size_t blank = std::min(name.size(), name.find_first_of(kBlanks));
  return {name.substr(0, blank), without_blanks(name.substr(blank))};
}

Scan scan_template(std::string_view text) { return Scanner(text).run(); }

}  // namespace muster::configuration
