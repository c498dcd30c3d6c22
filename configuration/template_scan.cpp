#include "configuration/template_scan.h"

#include <algorithm>
#include <array>
#include <set>
#include <vector>

#include "base/problem.h"
#include "base/text.h"
#include "configuration/rendering.h"
#include "workloads/spec/workload_check.h"

namespace muster::configuration {
namespace {

constexpr std::string_view kBlanks = " \t\n\v\f\r";
constexpr std::array<std::string_view, 8> kInstanceFields{
    "index", "address", "ip", "port", "node", "workload", "weight", "instance"};

Piece tag_of(std::string_view name, bool section) {
  std::string_view escape;
  if (const std::size_t bar = name.rfind(" |"); bar != name.npos && !section) {
    const std::string_view language = trim(name.substr(bar + 2), kBlanks);
    if (language == "json" || language == "yaml" || language == "shell" || language == "url") {
      escape = language;
      name = trim(name.substr(0, bar), kBlanks);
    }
  }
  const std::size_t blank = std::min(name.size(), name.find_first_of(kBlanks));
  return {name.substr(0, blank), trim(name.substr(blank), kBlanks), section, escape};
}

bool is_go_syntax(const Piece& tag) {
  constexpr std::array<std::string_view, 5> kActions{"range", "with", "if", "else", "end"};
  return tag.argument.starts_with('"') || tag.argument.find(" | ") != tag.argument.npos ||
         tag.keyword.find_first_of(".$-") == 0 ||
         std::find(kActions.begin(), kActions.end(), tag.keyword) != kActions.end();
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
      out_.is_template = out_.is_template || has_muster_tag();
      return std::move(out_);
    }
    pass_text(text_.size());
    out_.names = {{keys_.begin(), keys_.end()},
                  {secrets_.begin(), secrets_.end()},
                  {services_.begin(), services_.end()}};
    return std::move(out_);
  }

 private:
  struct Open {
    std::string_view name;
    std::size_t at;
    bool is_service;
    std::size_t piece;
  };

  // Whether the text has one of muster's tags, even after a syntax error. consul-template's tags
  // differ by their quotes, and Helm's by a dot or a dollar sign.
  [[nodiscard]] bool has_muster_tag() const {
    for (const std::string_view own :
         {"{{key ", "{{secret ", "{{node ", "{{#service ", "{{env MUSTER"}) {
      const std::size_t at = text_.find(own);
      const std::string_view next = at == text_.npos ? "" : text_.substr(at + own.size(), 1);
      if (!next.empty() && next.find_first_of("\"'`.$(") == next.npos) return true;
    }
    return false;
  }

  void outline(const char* sign, std::size_t piece) {
    out_.outline.append("{{").append(sign).append(std::to_string(piece)).append("}}");
  }
  void add_piece(const char* sign, Piece piece) {
    outline(sign, out_.pieces.size());
    out_.pieces.push_back(piece);
  }
  void pass_text(std::size_t to) {
    if (to > at_) add_piece("", {"", text_.substr(at_, to - at_)});
  }

  // Continues after the tag that ends at `to`. If `may_stand_alone` and the tag is alone on its
  // line, skips the whole line.
  void pass_tag(std::size_t to, bool may_stand_alone) {
    std::size_t line = tag_at_;
    while (line > at_ && (text_[line - 1] == ' ' || text_[line - 1] == '\t')) --line;
    const std::string_view before = text_.substr(0, line);
    const std::string_view rest =
        text_.substr(std::min(text_.size(), text_.find_first_not_of(" \t", to)));
    const std::size_t line_end = rest.starts_with("\r\n") ? 2 : rest.starts_with('\n') ? 1 : 0;
    const bool alone = may_stand_alone && (line_end > 0 || rest.empty()) &&
                       (before.empty() || before.ends_with('\n') || before == "\xef\xbb\xbf");
    pass_text(alone ? line : tag_at_);
    at_ = alone ? text_.size() - rest.size() + line_end : to;
  }

  void next_tag() {
    std::size_t from = tag_at_ + begin_.size();
    const bool triple = begin_ == "{{" && end_ == "}}" && text_.substr(from, 1) == "{";
    const std::string_view end = triple ? "}}}" : end_;
    from += triple ? 1 : 0;
    const std::size_t to = text_.find(end, from);
    if (to == text_.npos)
      return void(flaw_ = "a tag is never closed: " + in_quotes(end) + " is missing");
    if (++tags_ > kTagsMax) return void(flaw_ = "it has more than 10,000 tags");
    const std::string_view inside = trim(text_.substr(from, to - from), kBlanks);
    const std::string_view rest = trim(inside.substr(inside.empty() ? 0 : 1), kBlanks);
    const char sign = triple || inside.empty() ? ' ' : inside.front();
    pass_tag(to + end.size(), std::string_view("=!#^/").find(sign) != std::string_view::npos);
    switch (sign) {
      case '=': return set_delimiters(inside);
      case '!': return;
      case '>': return void(flaw_ = "there are no partials");
      case '#': return open(rest, false);
      case '^': return open(rest, true);
      case '/': return close(rest);
      case '&': return name(rest, "");
      default: return name(inside, "");
    }
  }

  void set_delimiters(std::string_view inside) {
    if (inside.size() >= 5 && inside.ends_with('=')) {
      const std::string_view both = trim(inside.substr(1, inside.size() - 2), kBlanks);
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

  [[nodiscard]] bool in_service_section() const {
    return std::any_of(open_.begin(), open_.end(), [](const Open& one) { return one.is_service; });
  }

  void open(std::string_view whole, bool inverted) {
    if (open_.size() == kNestingMax) {
      return void(flaw_ = "sections are nested beyond " + std::to_string(kNestingMax) + " levels");
    }
    const bool is_service = tag_of(whole, true).keyword == "service" && !inverted;
    if (is_service && in_service_section())
      return void(flaw_ = "a service stands within a service");
    name(whole, inverted ? "^" : "#");
    open_.push_back({whole, tag_at_, is_service, out_.pieces.size() - 1});
  }

  void close(std::string_view whole) {
    if (open_.empty() || open_.back().name != whole) {
      flaw_ = in_quotes(whole) + " is closed, but " +
              (open_.empty() ? "nothing" : in_quotes(open_.back().name)) + " is open";
      return;
    }
    const Open& last = open_.back();
    if (last.is_service)
      out_.repeated[std::string(out_.pieces[last.piece].argument)] += at_ - last.at;
    outline("/", last.piece);
    open_.pop_back();
  }

  void name(std::string_view whole, const char* sign) {
    add_piece(sign, tag_of(whole, *sign != '\0'));
    const auto [keyword, argument, section, escape] = out_.pieces.back();
    const bool is_instance_field = section
                                       ? keyword == "first" || keyword == "last"
                                       : std::find(kInstanceFields.begin(), kInstanceFields.end(),
                                                   keyword) != kInstanceFields.end();
    if (is_instance_field && (argument.empty() || (keyword == "port" && valid_name(argument)))) {
      if (in_service_section()) return;
      flaw_ = in_quotes(whole) + " stands only within {{#service NAME}}";
      if (keyword == "port") flaw_ += "; the instance's own port is {{env MUSTER_PORT}}";
    } else if (is_go_syntax(out_.pieces.back())) {
      flaw_ = in_quotes(whole) +
              " is of Go's templates; these are Mustache's, without quotes and functions, and with "
              "only | json, | yaml, | shell and | url";
    } else if (keyword == "key" && !argument.empty() && argument.size() <= kKeyBytesMax &&
               one_line_text(argument)) {
      add(keys_, argument);
    } else if (keyword == "secret" && !section && valid_name(argument)) {
      add(secrets_, argument);
    } else if (keyword == "service" && section && valid_name(argument)) {
      add(services_, argument);
    } else if ((keyword == "node" && workloads::valid_label_key(argument)) ||
               (keyword == "env" && is_instance_variable(argument))) {
      out_.is_template = true;
    } else {
      flaw_ = in_quotes(whole) +
              " is not known: write {{key KEY}}, {{secret NAME}}, {{node zone}}, {{env "
              "MUSTER_PORT}} or "
              "{{#service NAME}}{{address}}:{{port}}{{/service NAME}}";
    }
  }

  void add(std::set<std::string>& names, std::string_view one) {
    out_.is_template = true;
    names.emplace(one);
    if (open_.empty() && !out_.pieces.back().section) out_.needed.push_back(out_.pieces.back());
    if (names.size() <= kTemplateNamesMax) return;
    flaw_ =
        "it names more than " + std::to_string(kTemplateNamesMax) + " keys, secrets or services";
  }

  std::string_view text_;
  std::string_view begin_ = "{{";
  std::string_view end_ = "}}";
  std::size_t at_ = 0;
  std::size_t tag_at_ = 0;
  std::size_t tags_ = 0;
  std::vector<Open> open_;
  std::set<std::string> keys_;
  std::set<std::string> secrets_;
  std::set<std::string> services_;
  std::string flaw_;
  Scan out_;
};

}  // namespace

// A directory of templates may contain images, which can have braces by chance. Such a binary file
// is treated as plain text.
Scan scan_template(std::string_view text) {
  Scan scan = Scanner(text).run();
  if (scan.names.flaw.empty() || scan.is_template || text.find('\0') == text.npos) return scan;
  return {.names = {}, .needed = {}, .pieces = {{"", text}}, .outline = "{{0}}", .repeated = {}};
}

}  // namespace muster::configuration
