#include "alerting/gotemplate/renderer.h"

#include <optional>
#include <utility>
#include <vector>

#include "alerting/gotemplate/faults.h"
#include "alerting/gotemplate/functions.h"
#include "alerting/gotemplate/html_context.h"
#include "alerting/gotemplate/printing.h"
#include "alerting/gotemplate/slack_text.h"
#include "alerting/gotemplate/variables.h"

namespace muster::alerting::gotemplate {
namespace {

// The arguments of a function or a method, without the receiver.
struct Arguments {
  std::span<const Operand> written{};
  std::optional<Value> piped{};

  [[nodiscard]] std::size_t size() const { return written.size() + (piped ? 1 : 0); }
};

// After the first error, every value is nil and nothing more runs.
class Renderer {
 public:
  Renderer(const Definitions& definitions, Format format, Workspace& work)
      : definitions_(definitions), work_(work), is_masked_(format == Format::Slack) {
    if (format == Format::Html) html_.emplace();
  }

  Result<std::string> run(const Definition& main, const Value& data) {
    run_definition(main, data);
    source_ = main.source.get();
    if (html_) accept(html_->finish(), source_->text.size());
    if (fault_) return tl::unexpected(*fault_);
    return std::move(out_);
  }

 private:
  enum class ControlFlow { Next, Break, Continue };

  // Records the error in `result`, if any. Returns whether rendering continues.
  template <class T>
  bool accept(const Result<T>& result, std::size_t at) {
    if (!result && !fault_) fault_ = source_->located(at, result.error());
    return !fault_;
  }
  Value refuse(tl::unexpected<Error> failure, std::size_t at) {
    accept(Status(std::move(failure)), at);
    return {};
  }
  Value value_or_nil(const Result<Value>& result, std::size_t at) {
    return accept(result, at) ? *result : Value();
  }
  // Charges one step, plus the steps for reading `text`.
  bool step(std::size_t at, std::string_view text = {}) {
    if (depth_ > kDepthMax) refuse(too_deep(), at);
    return accept(work_.spend(1 + text.size() / kBytesPerStep), at);
  }

  void run_definition(const Definition& definition, const Value& dot) {
    const Source* const caller = std::exchange(source_, definition.source.get());
    Variables<Value> outer = std::exchange(variables_, Variables<Value>(dot));
    run_block(definition.body, dot);
    variables_ = std::move(outer);
    source_ = caller;
  }

  ControlFlow run_block(const Block& block, const Value& dot) {
    ControlFlow flow = ControlFlow::Next;
    ++depth_;
    for (const Statement& statement : block) {
      if (flow != ControlFlow::Next || !step(statement.at, statement.text)) break;
      flow = run_statement(statement, dot);
    }
    --depth_;
    return flow;
  }

  ControlFlow run_statement(const Statement& statement, const Value& dot) {
    switch (statement.form) {
      case Statement::Form::Text: write_text(statement); break;
      case Statement::Form::Action: write_action(statement.pipeline, dot); break;
      case Statement::Form::Template: {
        const auto called = definitions_.find(statement.text);
        if (accept(called, statement.at))
          run_definition(**called, evaluate(statement.pipeline, dot));
        break;
      }
      case Statement::Form::Break: return ControlFlow::Break;
      case Statement::Form::Continue: return ControlFlow::Continue;
      case Statement::Form::If:
      case Statement::Form::With:
      case Statement::Form::Range: {
        const std::size_t outer = variables_.size();
        const ControlFlow flow = statement.form == Statement::Form::Range
                                     ? run_range(statement, dot)
                                     : run_branches(statement, dot);
        variables_.cut_to(outer);
        return flow;
      }
    }
    return ControlFlow::Next;
  }

  ControlFlow run_branches(const Statement& statement, const Value& dot) {
    for (const Branch& branch : statement.branches) {
      const Value value = evaluate(branch.condition, dot);
      if (value.is_true())
        return run_block(branch.body, statement.form == Statement::Form::With ? value : dot);
    }
    return run_block(statement.otherwise, dot);
  }

  ControlFlow run_range(const Statement& statement, const Value& dot) {
    const auto& [pipeline, body] = statement.branches.front();
    const Value whole = evaluate(pipeline, dot);
    const auto& names = pipeline.variables;
    if (!accept(check_range(whole.type(), names.size()), pipeline.at)) return ControlFlow::Next;
    const bool counts = whole.kind() == Kind::Integer;
    if (!whole.is_true() || (counts && whole.integer() < 0)) {
      const ControlFlow flow = run_block(statement.otherwise, dot);
      return flow == ControlFlow::Break ? ControlFlow::Next
                                        : flow;  // as in Go, break ends only this range
    }
    const std::size_t iterations =
        counts ? static_cast<std::size_t>(whole.integer()) : whole.size();
    const bool is_map = whole.kind() == Kind::Map;
    const std::size_t outer = variables_.size();
    for (std::size_t i = 0; i < iterations && step(statement.at); ++i) {
      const Value key = is_map ? whole.items()[2 * i] : Value::of_size(i);
      const Value element = counts ? key : whole.items()[is_map ? 2 * i + 1 : i];
      if (names.size() > 1) assign(names.front(), key, pipeline.at);
      if (!names.empty()) assign(names.back(), element, pipeline.at);
      if (run_block(body, element) == ControlFlow::Break) break;
      variables_.cut_to(outer);
    }
    return ControlFlow::Next;
  }

  void write_text(const Statement& statement) {
    if (html_) {
      accept(html_->add_text(statement.text, out_), statement.at);
    } else {
      out_ += statement.text;
    }
    if (out_.size() > kOutputBytesMax) refuse(too_large(), statement.at);
  }

  void write_action(const Pipeline& pipeline, const Value& dot) {
    const LastFunction last = html_ ? last_function_of(pipeline) : LastFunction::Other;
    left_to_html_ = last == LastFunction::Other ? nullptr : pipeline.commands.back().data();
    const Value value = evaluate(pipeline, dot);
    if (!pipeline.variables.empty() || fault_) return;
    auto text = html_ && value.type() == Type::Nil ? "" : print_for_output({&value, 1}, work_);
    if (text && html_) text = html_->escape(*text, value.type(), last);
    if (accept(text, pipeline.at)) out_ += *text;
    if (out_.size() > kOutputBytesMax) refuse(too_large(), pipeline.at);
  }

  static LastFunction last_function_of(const Pipeline& pipeline) {
    const Function* const function = pipeline.commands.back().front().function;
    if (function == nullptr || !pipeline.variables.empty()) return LastFunction::Other;
    if (function->name == "html") return LastFunction::Html;
    return function->name == "urlquery" ? LastFunction::UrlQuery : LastFunction::Other;
  }

  void assign(std::string_view name, const Value& value, std::size_t at) {
    const auto variable = variables_.find(name, work_);
    if (accept(variable, at)) **variable = value;
  }

  Value evaluate(const Pipeline& pipeline, const Value& dot) {
    std::optional<Value> piped;
    ++depth_;
    for (const Command& command : pipeline.commands) {
      const Operand& head = command.front();
      if (head.form == Operand::Form::Constant && head.constant.type() == Type::Nil)
        refuse(nil_is_no_command(), head.at);
      piped = evaluate(head, {std::span(command).subspan(1), piped}, dot);
    }
    --depth_;
    const Value value = piped.value_or(Value());
    for (const std::string_view name : pipeline.variables) {
      if (pipeline.assigns) {
        assign(name, value, pipeline.at);
      } else {
        variables_.declare(name, value);
      }
    }
    return value;
  }

  // The arguments are passed to the last field, or to the operand itself if it has no fields.
  Value evaluate(const Operand& operand, const Arguments& arguments, const Value& dot) {
    if (!step(operand.at)) return {};
    const Arguments own = operand.fields.empty() ? arguments : Arguments{};
    if (own.size() > 0 && operand.function == nullptr)
      return refuse(takes_no_arguments(), operand.at);
    Value value;
    switch (operand.form) {
      case Operand::Form::Constant: return operand.constant;
      case Operand::Form::Dot: value = dot; break;
      case Operand::Form::Parentheses: value = evaluate(*operand.inner, dot); break;
      case Operand::Form::Function: value = call(*operand.function, {}, own, operand, dot); break;
      case Operand::Form::Variable:
        if (const auto variable = variables_.find(operand.variable, work_);
            accept(variable, operand.at))
          value = **variable;
        break;
    }
    for (const std::string_view& name : operand.fields) {
      if (value.type() == Type::Nil || !step(operand.at, name)) return {};
      value = read_member(value, name, &name == &operand.fields.back() ? arguments : Arguments{},
                          operand, dot);
    }
    return value;
  }

  Value read_member(const Value& whole, std::string_view name, const Arguments& arguments,
                    const Operand& operand, const Value& dot) {
    const auto member = find_member(whole.type(), name);
    if (!accept(member, operand.at)) return {};
    if (member->method != nullptr) return call(*member->method, {whole}, arguments, operand, dot);
    if (arguments.size() > 0) return refuse(takes_no_arguments(), operand.at);
    return whole.kind() == Kind::Map ? whole.at_key(name) : whole.items()[member->field];
  }

  // For a method, `values` already contains the receiver.
  Value call(const Function& function, std::vector<Value> values, const Arguments& arguments,
             const Operand& operand, const Value& dot) {
    if (!accept(function.check_count(values.size() + arguments.size()), operand.at)) return {};
    const bool is_logical = function.name == "and" || function.name == "or";
    for (std::size_t i = 0; i < arguments.size(); ++i) {
      const Operand* const written = i < arguments.written.size() ? &arguments.written[i] : nullptr;
      Value value =
          written != nullptr ? evaluate(*written, {}, dot) : arguments.piped.value_or(Value());
      const auto type = function.passed_type(values.size(), value.type(), written);
      if (!accept(type, written != nullptr ? written->at : operand.at)) return {};
      if (*type != value.type())
        value = written != nullptr && written->whole ? Value::of_integer(*written->whole, *type)
                                                     : Value::of_items({}, *type);
      if (is_logical && value.is_true() == (function.name == "or")) return value;
      values.push_back(value);
    }
    if (is_masked_ && function.name == "safeHtml")
      return value_or_nil(Call{values, work_}.keep(slack_unmasked(values[0].text())), operand.at);
    if (&operand != left_to_html_) return value_or_nil(function.call(values, work_), operand.at);
    return value_or_nil(Call{values, work_}.keep(print_for_output(values, work_)), operand.at);
  }

  const Definitions& definitions_;
  Workspace& work_;
  bool is_masked_;
  std::optional<HtmlContext> html_;
  // The call of html or urlquery whose escaping html_ performs.
  const Operand* left_to_html_ = nullptr;
  const Source* source_ = nullptr;  // source of the running template
  Variables<Value> variables_{Value()};
  std::size_t depth_ = 0;
  std::string out_;
  std::optional<Error> fault_;
};

}  // namespace

Result<std::string> render_template(const Definition& main, const Definitions& definitions,
                                    const Value& data, Format format, Workspace& work) {
  return Renderer(definitions, format, work).run(main, data);
}

}  // namespace muster::alerting::gotemplate
