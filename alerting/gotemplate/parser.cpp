#include "alerting/gotemplate/parser.h"

#include <cmath>
#include <utility>

#include "alerting/gotemplate/faults.h"
#include "alerting/gotemplate/functions.h"
#include "alerting/gotemplate/lexer.h"
#include "alerting/gotemplate/literals.h"
#include "alerting/gotemplate/templates.h"
#include "base/problem.h"

namespace muster::alerting::gotemplate {
namespace {

std::optional<std::int64_t> whole_number(const Value& constant) {
  if (constant.type() == Type::Int) return constant.integer();
  if (constant.kind() != Kind::Float && constant.kind() != Kind::Complex) return std::nullopt;
  const double real = constant.real();
  if (constant.imaginary() != 0 || real != std::trunc(real) || std::abs(real) >= 0x1p63)
    return std::nullopt;
  return static_cast<std::int64_t>(real);
}

// A recursive descent parser. After the first error every token is End, so that all loops stop.
class Parser {
 public:
  explicit Parser(std::shared_ptr<Source> source) : source_(std::move(source)), lexer_(*source_) {}

  Result<ParsedSource> run() {
    advance();
    Block body = statements();
    if (token_.form != Token::Form::End)
      refuse(token_.at, "unexpected {{ " + std::string(token_.text) + " }}");
    if (fault_) return tl::unexpected(*fault_);
    return ParsedSource{std::make_shared<Definition>(Definition{source_, std::move(body)}),
                        std::move(defined_)};
  }

 private:
  // The variables and loops that are in scope in the template being parsed.
  struct Scope {
    std::vector<std::string_view> declared{};
    std::multiset<std::string_view> variables{"$"};
    std::size_t loops = 0;
  };

  void refuse(std::size_t at, std::string text) {
    if (!fault_) fault_ = source_->located(at, {Code::InvalidArgument, std::move(text)});
    token_ = {};
  }

  void expected(std::string_view what) {
    refuse(token_.at, "expected " + std::string(what) + ", found " + in_quotes(token_.text));
  }

  // Moves to the next token, and returns the previous one.
  Token advance() {
    const Token passed = std::exchange(token_, {});
    if (fault_) return passed;
    if (++tokens_ > kTokensMax) {
      refuse(passed.at, "the text has more than " + std::to_string(kTokensMax) + " tokens");
    } else if (auto next = lexer_.next()) {
      token_ = *next;
    } else {
      fault_ = next.error();
    }
    return passed;
  }

  void close() {
    if (token_.form != Token::Form::Close) expected("}}");
    advance();
  }

  void enter() {
    if (++depth_ > kNestingMax)
      refuse(token_.at, "the text nests more than " + std::to_string(kNestingMax) + " levels deep");
  }

  // Parses up to the end of the source, or up to `else` or `end`, which remains the current token.
  Block statements() {
    Block block;
    while (token_.form != Token::Form::End) {
      const Token first = advance();
      if (first.form == Token::Form::Text) {
        block.push_back({.at = first.at, .text = first.text});
      } else if (token_.is_word("else") || token_.is_word("end")) {
        break;
      } else if (token_.is_word("define")) {
        if (depth_ > 0) refuse(token_.at, "define cannot stand inside another action");
        const Token keyword = advance();
        const std::string_view name = template_name();
        close();
        definition(keyword, name);
      } else {
        block.push_back(action());
      }
    }
    return block;
  }

  Statement action() {
    if (token_.is_word("if")) return control(Statement::Form::If);
    if (token_.is_word("with")) return control(Statement::Form::With);
    if (token_.is_word("range")) return control(Statement::Form::Range);
    if (token_.is_word("template") || token_.is_word("block")) return template_call();
    Statement statement{.form = Statement::Form::Action, .at = token_.at};
    if (token_.is_word("break") || token_.is_word("continue")) {
      statement.form = token_.is_word("break") ? Statement::Form::Break : Statement::Form::Continue;
      if (scope_.loops == 0) refuse(token_.at, std::string(token_.text) + " is outside of a range");
      advance();
    } else {
      statement.pipeline = pipeline();
    }
    close();
    return statement;
  }

  Statement control(Statement::Form form) {
    const Token keyword = advance();
    const bool loops = form == Statement::Form::Range;
    const std::size_t outer_variables = scope_.declared.size();
    Statement statement{.form = form, .at = keyword.at};
    enter();
    while (true) {
      Pipeline condition = pipeline(loops ? 2 : 1);
      close();
      scope_.loops += loops ? 1 : 0;
      statement.branches.push_back({std::move(condition), statements()});
      scope_.loops -= loops ? 1 : 0;
      if (!token_.is_word("else")) break;
      advance();
      if (loops || !token_.is_word(keyword.text)) {
        close();
        statement.otherwise = statements();
        break;
      }
      advance();
    }
    end_of(keyword);
    for (; scope_.declared.size() > outer_variables; scope_.declared.pop_back())
      scope_.variables.erase(scope_.variables.find(scope_.declared.back()));
    return statement;
  }

  void end_of(const Token& keyword) {
    if (token_.form == Token::Form::End)
      refuse(keyword.at, std::string(keyword.text) + " has no {{ end }}");
    if (!token_.is_word("end")) expected("end");
    advance();
    close();
    --depth_;
  }

  Statement template_call() {
    const Token keyword = advance();
    Statement statement{.form = Statement::Form::Template, .at = token_.at};
    statement.text = template_name();
    if (keyword.is_word("block") || token_.form != Token::Form::Close)
      statement.pipeline = pipeline();
    close();
    if (keyword.is_word("block")) definition(keyword, statement.text);
    return statement;
  }

  std::string_view template_name() {
    if (token_.form != Token::Form::Quoted || token_.text[0] == '\'') {
      expected("the name of a template in quotes");
      return {};
    }
    const Value name = constant(advance());
    return name.type() == Type::String ? name.text() : "";
  }

  void definition(const Token& keyword, std::string_view name) {
    Scope outer = std::exchange(scope_, {});
    enter();
    auto parsed = std::make_shared<const Definition>(Definition{source_, statements()});
    end_of(keyword);
    scope_ = std::move(outer);
    if (parsed->is_blank() && non_blank_.contains(name)) return;
    if (!parsed->is_blank() && !non_blank_.insert(name).second)
      refuse(keyword.at, "the template " + in_quotes(name) + " is defined twice");
    defined_.by_name[std::string(name)] = std::move(parsed);
  }

  // Consumes `$a :=`, `$a =` or `$a, $b :=`, if the pipeline starts with one of them.
  void declaration(Pipeline& parsed, std::size_t variables_max) {
    if (token_.form != Token::Form::Variable) return;
    const auto after = Lexer(lexer_).next();
    if (!after || !(after->is_sign(":=") || after->is_sign("=") || after->is_sign(","))) return;
    parsed.variables.push_back(advance().text);
    if (token_.is_sign(",") && variables_max > 1) {
      advance();
      if (token_.form != Token::Form::Variable) expected("a variable");
      parsed.variables.push_back(advance().text);
    }
    parsed.assigns = token_.is_sign("=");
    if (!parsed.assigns && !token_.is_sign(":=")) expected(":=");
    advance();
    for (const std::string_view name : parsed.variables) {
      if (parsed.assigns) source_->reassigned.insert(name);
      if (parsed.assigns && scope_.variables.contains(name)) continue;
      scope_.declared.push_back(name);
      scope_.variables.insert(name);
    }
    if (scope_.declared.size() > kVariablesMax)
      refuse(parsed.at,
             "the template has more than " + std::to_string(kVariablesMax) + " variables");
  }

  [[nodiscard]] bool at_pipeline_end() const {
    return token_.form == Token::Form::End || token_.form == Token::Form::Close ||
           token_.is_sign(")");
  }

  Pipeline pipeline(std::size_t variables_max = 1) {
    Pipeline parsed{.at = token_.at};
    declaration(parsed, variables_max);
    do {
      Command command{operand()};
      const Operand& head = command.front();
      const bool is_plain = head.form == Operand::Form::Constant ||
                            (head.form == Operand::Form::Dot && head.fields.empty());
      if (is_plain && !parsed.commands.empty())
        refuse(head.at, "a function or a method must follow |");
      while (!at_pipeline_end() && !token_.is_sign("|")) {
        if (!token_.after_space) expected("a space");
        command.push_back(operand());
      }
      parsed.commands.push_back(std::move(command));
      if (token_.is_sign("|")) advance();
    } while (!at_pipeline_end());
    return parsed;
  }

  Operand operand() {
    Operand parsed{.at = token_.at};
    if (token_.form == Token::Form::Field) {
      parsed.form = Operand::Form::Dot;
      parsed.fields.push_back(advance().text.substr(1));
    } else if (token_.form == Token::Form::Dot) {
      parsed.form = Operand::Form::Dot;
      advance();
      return parsed;
    } else if (token_.form == Token::Form::Variable) {
      parsed.form = Operand::Form::Variable;
      parsed.variable = advance().text;
      if (!scope_.variables.contains(parsed.variable))
        refuse(parsed.at, undefined_variable(parsed.variable).value().text);
    } else if (token_.is_sign("(")) {
      parsed.form = Operand::Form::Parentheses;
      parsed.inner = parentheses();
    } else if (token_.form == Token::Form::Number || token_.form == Token::Form::Quoted ||
               token_.is_word("true") || token_.is_word("false") || token_.is_word("nil")) {
      parsed.constant = constant(advance());
      parsed.whole = whole_number(parsed.constant);
      return parsed;
    } else if (token_.form == Token::Form::Word) {
      parsed.form = Operand::Form::Function;
      parsed.function = find_function(token_.text);
      if (parsed.function == nullptr)
        refuse(parsed.at, "the function " + in_quotes(token_.text) + " is not defined");
      advance();
    } else {
      expected("a value");
    }
    while (token_.form == Token::Form::Field && !token_.after_space)
      parsed.fields.push_back(advance().text.substr(1));
    return parsed;
  }

  std::shared_ptr<const Pipeline> parentheses() {
    advance();
    enter();
    auto inner = std::make_shared<const Pipeline>(pipeline());
    --depth_;
    if (!token_.is_sign(")")) expected(")");
    advance();
    return inner;
  }

  Value constant(const Token& token) {
    if (token.form == Token::Form::Word)
      return token.text == "nil" ? Value() : Value::of_bool(token.text == "true");
    std::optional<Value> value;
    if (token.form == Token::Form::Number) {
      value = parse_number(token.text);
    } else if (token.text[0] == '\'') {
      value = parse_character(token.text);
    } else if (auto text = parse_string(token.text)) {
      value = Value::of_text(source_->strings.emplace_back(std::move(*text)));
    }
    if (value) return *value;
    refuse(token.at, in_quotes(token.text) + (token.form == Token::Form::Number
                                                  ? " is not a valid number"
                                                  : " is not a valid string or character"));
    return {};
  }

  std::shared_ptr<Source> source_;
  Lexer lexer_;
  Token token_;
  std::size_t tokens_ = 0;
  std::size_t depth_ = 0;
  Scope scope_;
  Definitions defined_;
  std::set<std::string_view> non_blank_;  // the names in defined_ that are not blank
  std::optional<Error> fault_;
};

}  // namespace

Result<ParsedSource> parse(std::string_view name, std::string_view text) {
  if (text.size() > kSourceBytesMax) {
    return fail(Code::InvalidArgument, std::string(name) + ":1:1: the text has more than " +
                                           std::to_string(kSourceBytesMax) + " bytes");
  }
  return Parser(std::make_shared<Source>(Source{std::string(name), std::string(text)})).run();
}

}  // namespace muster::alerting::gotemplate
