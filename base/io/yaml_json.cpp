// Converts a YamlNode to JSON.
#include <algorithm>
#include <string>

#include "base/io/yaml_reader.h"
#include "base/io/yaml_tree.h"
#include "base/json_text.h"

namespace muster {
namespace {

// Whether JSON would write this number with exactly the same text. 007 and 1.50 therefore stay
// strings, as in YamlNode::read().
bool is_number(std::string_view text) {
  constexpr std::size_t kDigitsMax = 15;  // every JSON reader preserves this many digits
  if (text.starts_with('-')) text.remove_prefix(1);
  const std::size_t point = std::min(text.find('.'), text.size());
  const auto digits = [](std::string_view part) {
    return !part.empty() && part.find_first_not_of("0123456789") == std::string_view::npos;
  };
  return text.size() <= kDigitsMax && digits(text.substr(0, point)) &&
         (point == 1 || text.front() != '0') &&
         (point == text.size() || (digits(text.substr(point + 1)) && text.back() != '0'));
}

void write_scalar(const YamlTree::Item& item, std::string& out) {
  const std::string& text = item.text;
  if (item.quoted) return append_json_string(out, text);
  if (text == "true" || text == "True" || text == "TRUE") {
    out += "true";
  } else if (text == "false" || text == "False" || text == "FALSE") {
    out += "false";
  } else if (is_number(text)) {
    out += text;
  } else {
    append_json_string(out, text);
  }
}

void write_item(const YamlTree& tree, std::size_t index, bool with_secrets, std::string& out) {
  const YamlTree::Item& item = tree.items[index];
  if (item.concealed && !with_secrets) return append_json_string(out, YamlNode::kConcealed);
  if (item.kind == YamlTree::Kind::Scalar) return write_scalar(item, out);
  if (item.kind == YamlTree::Kind::Null) {
    out += "null";
    return;
  }
  const bool list = item.kind == YamlTree::Kind::List;
  out += list ? '[' : '{';
  const char* between = "";
  for (const std::size_t one : item.items) {
    out += std::exchange(between, ", ");
    write_item(tree, one, with_secrets, out);
  }
  for (const YamlTree::Entry& entry : item.entries) {
    out += std::exchange(between, ", ");
    append_json_string(out, entry.key);
    out += ": ";
    write_item(tree, entry.item, with_secrets, out);
  }
  out += list ? ']' : '}';
}

}  // namespace

void YamlNode::conceal() const {
  if (present()) tree_->items[item_].concealed = true;
}

std::string YamlNode::json(bool with_secrets) const {
  if (!present()) return "null";
  std::string out;
  write_item(*tree_, item_, with_secrets, out);
  return out;
}

}  // namespace muster
