// The syntax tree of a template.
//
// Plain values, immutable once parsed. Views point into the Source, and `at` is an offset in it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "alerting/gotemplate/value.h"
#include "base/error.h"

namespace muster::alerting::gotemplate {

struct Source {
  std::string name;
  std::string text;
  std::deque<std::string> strings{};        // the string literals, unquoted
  std::set<std::string_view> reassigned{};  // the variables that are assigned with =

  // Returns `error` with the prefix NAME:LINE:COLUMN.
  [[nodiscard]] Error located(std::size_t at, Error error) const;
};

struct Function;
struct Pipeline;

// A term with a value, and the fields or methods that follow it, such as `$alert.Labels.job`.
struct Operand {
  enum class Form { Constant, Dot, Variable, Function, Parentheses };
  Form form = Form::Constant;
  std::size_t at = 0;
  Value constant{};
  // The value of a constant that can be passed as an integer, such as 28800e9.
  std::optional<std::int64_t> whole{};
  std::string_view variable{};
  const Function* function = nullptr;
  std::shared_ptr<const Pipeline> inner{};
  std::vector<std::string_view> fields{};
};

// The first operand is called with the others as its arguments. Never empty.
using Command = std::vector<Operand>;

struct Pipeline {
  std::size_t at = 0;
  std::vector<std::string_view> variables{};  // these receive the pipeline's value
  bool assigns = false;                       // true for =, false for :=
  std::vector<Command> commands{};            // empty only in a template call without data
};

struct Statement;
using Block = std::vector<Statement>;

struct Branch {
  Pipeline condition;
  Block body;
};

struct Statement {
  enum class Form { Text, Action, If, With, Range, Template, Break, Continue };
  Form form = Form::Text;
  std::size_t at = 0;
  std::string_view text{};  // the text of Text, or the name in Template
  Pipeline pipeline{};      // for Action and Template
  // If and With have one branch, plus one for each `else if`. Range has exactly one.
  std::vector<Branch> branches{};
  Block otherwise{};  // after `else`
};

struct Definition {
  std::shared_ptr<const Source> source;
  Block body;

  [[nodiscard]] bool is_blank() const;  // only white space and comments
};

struct Definitions {
  std::map<std::string, std::shared_ptr<const Definition>, std::less<>> by_name;

  // Adds the definitions of `later`. As in Go, a blank definition does not replace an existing one.
  void merge(const Definitions& later);
  [[nodiscard]] Result<const Definition*> find(std::string_view name) const;
};

}  // namespace muster::alerting::gotemplate
