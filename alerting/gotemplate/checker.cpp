#include "alerting/gotemplate/checker.h"

#include <map>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "alerting/gotemplate/faults.h"
#include "alerting/gotemplate/functions.h"
#include "alerting/gotemplate/html_context.h"
#include "alerting/gotemplate/variables.h"

namespace muster::alerting::gotemplate {
namespace {

constexpr std::size_t kStepsPerDefinition = 64;  // keeps the memory of Checker::seen_ small

struct ArgumentTypes {
  std::span<const Operand> written{};
  std::optional<Type> piped{};

  [[nodiscard]] std::size_t size() const { return written.size() + (piped ? 1 : 0); }
};

// The result type of `index` and `slice` depends on their arguments.
Type result_type(const Function& function, std::span<const Type> arguments) {
  if (function.name == "slice") return arguments[0];
  if (function.name != "index") return function.result;
  Type type = arguments[0];
  for (std::size_t i = 1; i < arguments.size(); ++i) type = element_of(type);
  return type;
}

// After the first error, every type is Any and nothing more is checked.
class Checker {
 public:
  Checker(const Definitions& definitions, Format format, Workspace& work)
      : definitions_(definitions), is_html_(format == Format::Html), work_(work) {}

  Status run(const Definition& main) {
    check_definition(main, Type::Data);
    source_ = main.source.get();
    accept(html_.finish(), source_->text.size());
    return fault_ ? tl::unexpected(*fault_) : Status();
  }

 private:
  // Records the error in `result`, if any. Returns whether checking continues.
  template <class T>
  bool accept(const Result<T>& result, std::size_t at) {
    if (!result && !fault_) fault_ = source_->located(at, result.error());
    return !fault_;
  }
  bool spend_steps(std::size_t at, std::size_t steps) {
    return accept(depth_ > kDepthMax ? too_deep() : work_.spend(steps), at);
  }

  // A variable that is reassigned may change its type, so its type is Any.
  [[nodiscard]] Type variable_type(std::string_view name, Type declared) const {
    return source_->reassigned.contains(name) ? Type::Any : declared;
  }

  void check_definition(const Definition& definition, Type dot) {
    const auto [known, is_new] = seen_.try_emplace({&definition, dot, html_}, html_);
    if (is_new) {
      const Source* const caller = std::exchange(source_, definition.source.get());
      Variables<Type> outer = std::exchange(variables_, Variables<Type>(variable_type("$", dot)));
      check_block(definition.body, dot);
      variables_ = std::move(outer);
      source_ = caller;
      known->second = html_;
    }
    html_ = known->second;
  }

  void check_block(const Block& block, Type dot) {
    const std::size_t outer = variables_.size();
    ++depth_;
    for (const Statement& statement : block) {
      if (!spend_steps(statement.at, 1 + statement.text.size() / kBytesPerStep)) break;
      check_statement(statement, dot);
    }
    --depth_;
    variables_.cut_to(outer);
  }

  void check_statement(const Statement& statement, Type dot) {
    if (statement.form == Statement::Form::Text) {
      std::string unused;
      if (is_html_) accept(html_.add_text(statement.text, unused), statement.at);
    } else if (statement.form == Statement::Form::Action) {
      type_of(statement.pipeline, dot);
      if (is_html_ && statement.pipeline.variables.empty())
        accept(html_.escape("", Type::String, LastFunction::Other), statement.at);
    } else if (statement.form == Statement::Form::Template) {
      const auto called = definitions_.find(statement.text);
      if (accept(called, statement.at) && spend_steps(statement.at, kStepsPerDefinition))
        check_definition(**called, type_of(statement.pipeline, dot));
    } else if (!statement.branches.empty()) {
      check_branches(statement, dot);
    }
  }

  // Checking continues with the HTML context at the end of the first branch. The renderer uses the
  // context of the branch that is actually taken.
  void check_branches(const Statement& statement, Type dot) {
    const std::size_t outer = variables_.size();
    const HtmlContext before = html_;
    std::optional<HtmlContext> after;
    for (const auto& [condition, body] : statement.branches) {
      Type inner = type_of(condition, dot);
      const std::size_t declared = variables_.size();
      if (statement.form == Statement::Form::If) inner = dot;
      if (statement.form == Statement::Form::Range) inner = enter_range(condition, inner);
      check_block(body, inner);
      variables_.cut_to(declared);
      if (!after) after = html_;
      html_ = before;
    }
    check_block(statement.otherwise, dot);
    html_ = after.value_or(before);
    variables_.cut_to(outer);
  }

  // Declares the variables of the loop. Returns the type of the elements.
  Type enter_range(const Pipeline& pipeline, Type whole) {
    const auto& names = pipeline.variables;
    accept(check_range(whole, names.size()), pipeline.at);
    const Kind kind = kind_of(whole);
    const Type key = kind == Kind::Map ? Type::String : kind == Kind::Slice ? Type::Int : Type::Any;
    if (names.size() > 1) variables_.declare(names.front(), variable_type(names.front(), key));
    if (!names.empty())
      variables_.declare(names.back(), variable_type(names.back(), element_of(whole)));
    return element_of(whole);
  }

  Type type_of(const Pipeline& pipeline, Type dot) {
    std::optional<Type> piped;
    ++depth_;
    for (const Command& command : pipeline.commands) {
      const Operand& head = command.front();
      if (head.form == Operand::Form::Constant && head.constant.type() == Type::Nil)
        accept(Status(nil_is_no_command()), head.at);
      piped = type_of(head, {std::span(command).subspan(1), piped}, dot);
    }
    --depth_;
    const Type type = piped.value_or(Type::Nil);
    for (const std::string_view name : pipeline.variables) {
      if (pipeline.assigns) {
        accept(variables_.find(name, work_), pipeline.at);
      } else {
        variables_.declare(name, variable_type(name, type));
      }
    }
    return type;
  }

  Type type_of(const Operand& operand, const ArgumentTypes& arguments, Type dot) {
    if (!spend_steps(operand.at, 1 + operand.fields.size())) return Type::Any;
    const ArgumentTypes own = operand.fields.empty() ? arguments : ArgumentTypes{};
    if (own.size() > 0 && operand.function == nullptr)
      accept(Status(takes_no_arguments()), operand.at);
    Type type = dot;
    if (operand.form == Operand::Form::Constant) {
      type = operand.constant.type();
    } else if (operand.form == Operand::Form::Parentheses) {
      type = type_of(*operand.inner, dot);
    } else if (operand.function != nullptr) {
      type = type_of_call(*operand.function, {}, own, operand.at, dot);
    } else if (operand.form == Operand::Form::Variable) {
      const auto variable = variables_.find(operand.variable, work_);
      type = accept(variable, operand.at) ? **variable : Type::Any;
    }
    for (const std::string_view& name : operand.fields) {
      if (type == Type::Any || type == Type::Nil) break;
      const ArgumentTypes passed = &name == &operand.fields.back() ? arguments : ArgumentTypes{};
      const auto member = find_member(type, name);
      if (!accept(member, operand.at)) return Type::Any;
      if (member->method == nullptr && passed.size() > 0)
        accept(Status(takes_no_arguments()), operand.at);
      type = member->method != nullptr
                 ? type_of_call(*member->method, {type}, passed, operand.at, dot)
                 : member->type;
    }
    return type;
  }

  // For a method, `types` already contains the type of the receiver.
  Type type_of_call(const Function& function, std::vector<Type> types,
                    const ArgumentTypes& arguments, std::size_t at, Type dot) {
    if (!accept(function.check_count(types.size() + arguments.size()), at)) return Type::Any;
    for (const Operand& written : arguments.written) {
      const Type given = type_of(written, {}, dot);
      accept(function.passed_type(types.size(), given, &written), written.at);
      types.push_back(given);
    }
    if (arguments.piped) {
      accept(function.passed_type(types.size(), *arguments.piped, nullptr), at);
      types.push_back(*arguments.piped);
    }
    if (!fault_ && !arguments.written.empty()) check_constant(function, arguments.written.front());
    return result_type(function, types);
  }

  // Validates a regular expression or a time zone name, if it is a string literal.
  void check_constant(const Function& function, const Operand& first) {
    if (first.constant.type() != Type::String) return;
    const std::string_view text = first.constant.text();
    if (function.name == "match" || function.name == "reReplaceAll")
      accept(work_.regex(text), first.at);
    if (function.name == "tz") accept(work_.location(text), first.at);
  }

  const Definitions& definitions_;
  const bool is_html_;
  Workspace& work_;
  HtmlContext html_;
  // Caches the HTML context after each template, by the type of its data and the context before it.
  std::map<std::tuple<const Definition*, Type, HtmlContext>, HtmlContext> seen_;
  const Source* source_ = nullptr;
  Variables<Type> variables_{Type::Nil};
  std::size_t depth_ = 0;
  std::optional<Error> fault_;
};

}  // namespace

Status check_types(const Definition& main, const Definitions& definitions, Format format,
                   Workspace& work) {
  return Checker(definitions, format, work).run(main);
}

}  // namespace muster::alerting::gotemplate
