#include "base/io/yaml_tree.h"

#include <algorithm>
#include <istream>
#include <iterator>
#include <optional>
#include <utility>

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/mark.h>
#include <yaml-cpp/parser.h>

#include "base/io/brackets.h"
#include "base/io/metered_text.h"
#include "base/io/yaml_text.h"

namespace muster {
namespace {

YamlPosition position(const YAML::Mark& mark) {
  return {std::max(mark.line, 0) + 1, std::max(mark.column, 0) + 1};
}

YAML::Mark mark_of(YamlPosition at) {
  YAML::Mark mark;
  mark.line = at.line - 1;
  mark.column = at.column - 1;
  return mark;
}

YamlPosition position(std::string_view text, std::size_t at) {
  const std::string_view before = text.substr(0, at);
  const std::size_t line = before.rfind('\n') + 1;  // the first one begins behind npos
  return {static_cast<int>(std::count(before.begin(), before.end(), '\n')) + 1,
          static_cast<int>(at - line) + 1};
}

constexpr std::size_t kCopiedBytesMax = std::size_t{256} << 10;
constexpr BracketLimits kBracketLimits{kYamlDepthMax, kYamlKeysMax, MeteredText::kMarksMax};

std::string words_of(BracketExcess::Of excess) {
  switch (excess) {
    case BracketExcess::Of::Depth:
      return "nested deeper than " + std::to_string(kYamlDepthMax) + " levels";
    case BracketExcess::Of::Keys:
      return "more than " + std::to_string(kYamlKeysMax) + " keys in one mapping";
    case BracketExcess::Of::Marks: break;
  }
  return "too much in one pair of brackets: write it as lines";
}

// Thrown through yaml-cpp's parser, which has no other way to be stopped; parse_yaml() catches it.
struct Refusal : YAML::ParserException {
  using YAML::ParserException::ParserException;
};

// Follows the parser's events with a stack of the lists and mappings that are still open.
class TreeBuilder final : public YAML::EventHandler {
 public:
  explicit TreeBuilder(YamlTree& tree) : tree_(tree) {}

  void OnDocumentStart(const YAML::Mark& /*mark*/) override { anchors_.clear(); }
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    refuse_as_key(mark, "nothing");
    // A comma in front of everything is an empty document to yaml-cpp, again and again.
    if (open_.empty() && !tree_.documents.empty()) {
      const YamlTree::Item& last = tree_.items[tree_.documents.back()];
      const YamlPosition at = position(mark);
      if (last.kind == YamlTree::Kind::Null && last.at.line == at.line &&
          last.at.column == at.column) {
        throw Refusal(mark, "not YAML: nothing can begin so");
      }
    }
    // yaml-cpp marks an empty value with whatever comes after it, so it stands where its key does.
    name(anchor, add(open_.empty() ? position(mark) : at_of_parent_, YamlTree::Kind::Null));
  }
  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    extend(mark, "aliases (*name) are not taken: write the value out");
    refuse_as_key(mark, "an alias");
    const auto found = anchors_.find(anchor);
    if (found == anchors_.end())
      throw Refusal(mark, "an alias must name a complete value, not a key");
    copy(mark, found->second);
  }
  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& value) override {
    refuse_tag(mark, tag);
    if (awaits_key()) {
      if (value == "<<" && tag != "!") {
        extend(mark, "merge keys (<<) are not taken: write the entries out");
        open_.back().merges = true;
      }
      open_.back().key = YamlTree::Entry{value, position(mark), 0};
      at_of_parent_ = position(mark);
      return;
    }
    const std::size_t item = add(position(mark), YamlTree::Kind::Scalar);
    tree_.items[item].text = value;
    tree_.items[item].quoted = tag == "!";
    name(anchor, item);
  }
  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value /*style*/) override {
    refuse_as_key(mark, "a list");
    open(mark, tag, YamlTree::Kind::List);
    open_.back().anchor = anchor;
  }
  void OnSequenceEnd() override { close(); }
  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value /*style*/) override {
    refuse_as_key(mark, "a mapping");
    open(mark, tag, YamlTree::Kind::Map);
    open_.back().anchor = anchor;
  }
  void OnMapEnd() override { close(); }

  [[nodiscard]] YamlPosition innermost() const { return at_of_parent_; }
  // Of what was being read last: where a parser's error belongs.
  [[nodiscard]] std::string path() const {
    std::string path;
    for (const Open& open : open_) {
      if (open.key) path = child_path(path, open.key->key);
      if (tree_.items[open.item].kind == YamlTree::Kind::List) {
        // The item in progress is the last one that has begun.
        const std::size_t begun = tree_.items[open.item].items.size();
        path = child_path(path, begun == 0 ? 0 : begun - 1);
      }
    }
    return path;
  }

 private:
  struct Open {
    std::size_t item;
    std::optional<YamlTree::Entry> key;  // Map: read, its value is not yet
    YAML::anchor_t anchor = YAML::NullAnchor;
    bool merges = false;  // Map: it has the key <<
  };

  void extend(const YAML::Mark& mark, const char* refusal) {
    if (tree_.dialect == YamlDialect::Plain) throw Refusal(mark, refusal);
    tree_.extended = true;
  }
  void name(YAML::anchor_t anchor, std::size_t item) {
    if (anchor != YAML::NullAnchor) anchors_[anchor] = item;
  }
  // A copy is added as if it were written there, so that the limits of a file count for it.
  void copy(const YAML::Mark& alias, std::size_t source) {
    const YamlTree::Item from = tree_.items[source];
    copied_bytes_ += from.text.size();
    for (const YamlTree::Entry& entry : from.entries) copied_bytes_ += entry.key.size();
    const std::size_t most = tree_.dialect == YamlDialect::Shared ? kYamlBytesMax : kCopiedBytesMax;
    if (copied_bytes_ > most)
      throw Refusal(alias, "aliases repeat more than " + std::to_string(most) + " bytes");
    if (from.kind == YamlTree::Kind::Null || from.kind == YamlTree::Kind::Scalar) {
      YamlTree::Item& made = tree_.items[add(from.at, from.kind)];
      made.text = from.text;
      made.quoted = from.quoted;
      return;
    }
    open(mark_of(from.at), "", from.kind);
    for (const std::size_t item : from.items) copy(alias, item);
    for (const YamlTree::Entry& entry : from.entries) {
      open_.back().key = entry;
      copy(alias, entry.item);
    }
    close();
  }
  // The mapping's own entries win, and of several merged mappings the earlier one.
  void merge(std::size_t item) {
    std::vector<YamlTree::Entry>& entries = tree_.items[item].entries;
    const auto key = std::ranges::find(entries, "<<", &YamlTree::Entry::key);
    const YamlTree::Entry merged = *key;
    entries.erase(key);
    const YamlTree::Item& value = tree_.items[merged.item];
    const bool several = value.kind == YamlTree::Kind::List;
    for (const std::size_t source : several ? value.items : std::vector{merged.item}) {
      if (tree_.items[source].kind != YamlTree::Kind::Map)
        throw Refusal(mark_of(merged.at), "a merge key (<<) takes mappings");
      for (const YamlTree::Entry& entry : tree_.items[source].entries) {
        if (std::ranges::find(entries, entry.key, &YamlTree::Entry::key) == entries.end())
          entries.push_back(entry);
      }
      if (entries.size() > kYamlKeysMax)
        throw Refusal(mark_of(merged.at), words_of(BracketExcess::Of::Keys));
    }
  }

  [[nodiscard]] bool awaits_key() const {
    return !open_.empty() && !open_.back().key &&
           tree_.items[open_.back().item].kind == YamlTree::Kind::Map;
  }
  void refuse_as_key(const YAML::Mark& mark, const char* what) const {
    if (!awaits_key()) return;
    const bool braces = std::string_view(what) == "a mapping";
    throw Refusal(mark, std::string("a key must be a word, found ") + what +
                            (braces ? ": a text that begins with {{ needs quotes" : ""));
  }
  static void refuse_tag(const YAML::Mark& mark, const std::string& tag) {
    // "?" and "!" are what yaml-cpp gives to values without a tag: plain and quoted ones.
    if (tag.empty() || tag == "?" || tag == "!") return;
    throw Refusal(mark, "tags are not taken: remove " + in_quotes(tag));
  }
  void open(const YAML::Mark& mark, const std::string& tag, YamlTree::Kind kind) {
    refuse_tag(mark, tag);
    if (open_.size() >= kYamlDepthMax) {
      throw Refusal(mark, words_of(BracketExcess::Of::Depth));
    }
    open_.push_back({add(position(mark), kind), std::nullopt});
    at_of_parent_ = position(mark);
  }
  void close() {
    if (open_.back().merges) merge(open_.back().item);
    name(open_.back().anchor, open_.back().item);
    open_.pop_back();
    if (!open_.empty()) value_complete();
  }
  // Hangs a new item under the innermost open one.
  std::size_t add(YamlPosition at, YamlTree::Kind kind) {
    if (tree_.items.size() >= kYamlValuesMax) {
      throw Refusal(mark_of(at), "more than " + std::to_string(kYamlValuesMax) + " values");
    }
    const std::size_t item = tree_.items.size();
    tree_.items.emplace_back();
    tree_.items.back().kind = kind;
    tree_.items.back().at = at;
    if (open_.empty()) {
      tree_.documents.push_back(item);
    } else if (tree_.items[open_.back().item].kind == YamlTree::Kind::List) {
      tree_.items[open_.back().item].items.push_back(item);
    } else {
      add_entry(item);
    }
    const bool leaf = kind == YamlTree::Kind::Null || kind == YamlTree::Kind::Scalar;
    if (leaf && !open_.empty()) value_complete();
    return item;
  }
  void add_entry(std::size_t item) {
    YamlTree::Entry entry = *open_.back().key;
    std::vector<YamlTree::Entry>& entries = tree_.items[open_.back().item].entries;
    if (entries.size() >= kYamlKeysMax) {
      throw Refusal(mark_of(entry.at), words_of(BracketExcess::Of::Keys));
    }
    const auto first = std::find_if(entries.begin(), entries.end(),
                                    [&](const auto& other) { return other.key == entry.key; });
    if (first != entries.end()) {
      tree_.add(entry.at, {path(), "duplicate key, given before at line " +
                                       std::to_string(first->at.line) + ": remove one of them"});
      return;  // the item stays in the tree with nothing that leads to it
    }
    entry.item = item;
    entries.push_back(std::move(entry));
  }
  void value_complete() {
    Open& parent = open_.back();
    parent.key.reset();
    at_of_parent_ = tree_.items[parent.item].at;
  }

  YamlTree& tree_;
  std::vector<Open> open_;
  std::map<YAML::anchor_t, std::size_t> anchors_;  // of complete values
  std::size_t copied_bytes_ = 0;
  YamlPosition at_of_parent_;  // of the key read last, or of the innermost open list or mapping
};

struct Failure {
  YamlPosition at;
  Problem problem;
  bool lacks_anchor = false;
};

std::optional<Failure> build_tree(std::string_view text, YamlTree& tree) {
  TreeBuilder builder(tree);
  const auto refuse = [&](YamlPosition at, std::string why) {
    return Failure{at, {builder.path(), std::move(why)}};
  };
  // The end marker makes yaml-cpp notice a quote that is still open there; otherwise it closes it.
  const bool line_open = !text.empty() && text.back() != '\n';
  try {
    MeteredText metered(std::string(text) + (line_open ? "\n...\n" : "...\n"),
                        [&] { return tree.items.size(); });
    std::istream in(&metered);
    YAML::Parser parser(in);
    while (parser.HandleNextDocument(builder)) {
    }
  } catch (const Refusal& refusal) {
    return refuse(position(refusal.mark), refusal.msg);
  } catch (const MeteredText::Exceeded&) {
    return refuse(builder.innermost(), words_of(BracketExcess::Of::Marks));
  } catch (const YAML::Exception& error) {
    const auto lines = std::count(text.begin(), text.end(), '\n') + (line_open ? 1 : 0);
    if (error.mark.line >= lines) {  // at the end marker: where it began says more
      return refuse(builder.innermost(),
                    "not YAML: what begins here is never closed (" + error.msg + ")");
    }
    const YamlPosition at = position(error.mark);
    const std::string_view first =
        error.msg == YAML::ErrorMsg::ALIAS_NOT_FOUND
            ? "*"
            : text.substr(std::min(text.size(), static_cast<std::size_t>(error.mark.pos)), 1);
    if (error.msg.starts_with(YAML::ErrorMsg::INVALID_UNICODE))  // as writers of JSON have them
      return refuse(at,
                    "not YAML: it has no surrogates such as \\ud83d: write the character itself");
    // As a crontab's lines begin.
    const std::string why = first.find_first_of("*@%`") == 0
                                ? "; text that begins with " + std::string(first) + " needs quotes"
                                : cause_before(tree.odd, at.line);
    Failure failure = refuse(at, "not YAML: " + error.msg + why);
    failure.lacks_anchor = error.msg.starts_with(YAML::ErrorMsg::UNKNOWN_ANCHOR);
    return failure;
  }
  return std::nullopt;
}

// yaml-cpp forgets its anchors with each document. So they are read as the items of one list.
std::optional<Failure> build_tree_of_list(std::string_view text, YamlTree& tree) {
  const DocumentList converted = documents_as_list(text);
  std::optional<Failure> failure = build_tree(converted.text, tree);
  const auto unindent = [](YamlPosition& at) { at.column = std::max(1, at.column - kListIndent); };
  const auto restore = [&](YamlPosition& at, Problem& problem) {
    unindent(at);
    problem.path.erase(0, problem.path.find(']') + 1);
    if (problem.path.starts_with('.')) problem.path.erase(0, 1);
  };
  if (failure) {
    restore(failure->at, failure->problem);
    return failure;
  }
  for (YamlTree::Found& found : tree.found) restore(found.at, found.problem);
  for (YamlTree::Item& item : tree.items) {
    unindent(item.at);
    for (YamlTree::Entry& entry : item.entries) unindent(entry.at);
  }
  for (const std::size_t list : std::exchange(tree.documents, {}))
    std::ranges::copy(tree.items[list].items, std::back_inserter(tree.documents));
  for (std::size_t i = 1; i < converted.first_lines.size(); ++i) {
    const bool is_last = i + 1 == converted.first_lines.size();
    const bool is_missing =
        tree.documents.size() < converted.first_lines.size() &&
        (i >= tree.documents.size() ||
         (!is_last && tree.items[tree.documents[i]].at.line >= converted.first_lines[i + 1]));
    if (is_missing)
      return Failure{{converted.first_lines[i], 1}, {"", "not YAML: a quote above is still open"}};
  }
  return std::nullopt;
}

}  // namespace

void YamlTree::add(YamlPosition at, Problem problem) {
  if (found.size() < kFoundMax) {
    found.push_back({at, std::move(problem)});
  } else {
    ++found_beyond;
  }
}

Error YamlTree::error(YamlPosition at, const Problem& problem) const {
  constexpr std::size_t kPathShown = 200;
  Problem shown = problem;
  if (!one_line_text(shown.path) || shown.path.size() > kPathShown) {
    shown.path = in_quotes(shown.path);  // a key may hold anything that double quotes allow
  }
  if (const auto cause = odd.find(at.line); cause != odd.end())
    shown.what += "; " + cause->second.what;
  const Error without_place = to_error(shown);
  return {without_place.code, file + ":" + std::to_string(at.line) + ":" +
                                  std::to_string(at.column) + ": " + without_place.text};
}

std::string child_path(std::string_view path, std::string_view key) {
  return path.empty() ? std::string(key) : std::string(path) + "." + std::string(key);
}

std::string child_path(std::string_view path, std::size_t index) {
  return std::string(path) + "[" + std::to_string(index) + "]";
}

Status parse_yaml(std::string_view text, YamlTree& tree) {
  // A carriage return alone once ended the lines of some systems; YAML 1.2, 5.4, takes it too.
  if (text.size() <= kYamlBytesMax && text.find('\n') == text.npos &&
      text.find('\r') != text.npos) {
    std::string lines(text);
    std::replace(lines.begin(), lines.end(), '\r', '\n');
    return parse_yaml(lines, tree);
  }
  const auto refuse = [&](YamlPosition at, const Problem& problem) {
    return tl::unexpected<Error>(tree.error(at, problem));
  };
  if (text.size() > kYamlBytesMax) {
    return refuse({}, {"", "larger than " + std::to_string(kYamlBytesMax) + " bytes: split it"});
  }
  if (const auto bad = first_bad_byte(text)) {
    return refuse(bad->at, {"", bad->why});
  }
  if (const auto excess = find_bracket_excess(text, kBracketLimits)) {
    return refuse(position(text, excess->at), {"", words_of(excess->of)});
  }
  tree.odd = odd_lines(text);
  const YamlTree empty = tree;
  std::optional<Failure> failure = build_tree(text, tree);
  if (failure && failure->lacks_anchor && tree.dialect == YamlDialect::Shared) {
    tree = empty;
    failure = build_tree_of_list(text, tree);
  }
  return failure ? Status(refuse(failure->at, failure->problem)) : Status();
}

}  // namespace muster
