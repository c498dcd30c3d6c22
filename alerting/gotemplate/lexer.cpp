#include "alerting/gotemplate/lexer.h"

#include <utility>

#include "alerting/gotemplate/characters.h"
#include "alerting/gotemplate/unicode.h"
#include "base/problem.h"

namespace muster::alerting::gotemplate {
namespace {

constexpr std::string_view kActionSpaces = " \t\r\n";

bool is_action_space(char c) { return is_one_of(c, kActionSpaces); }

bool opens_with_trim(std::string_view text) {
  return text.starts_with("{{-") && is_action_space(char_at(text, 3));
}

// Removes the next character from `text` if it is a letter, a digit or _. Returns whether it did.
bool take_word_rune(std::string_view& text) {
  std::string_view rest = text;
  if (rest.empty() || !is_word_rune(take_rune(rest).point)) return false;
  text = rest;
  return true;
}

tl::unexpected<Error> unexpected_character(std::string_view text) {
  return fail(Code::InvalidArgument, "unexpected character " + in_quotes(take_rune(text).bytes));
}

}  // namespace

Result<Token> Lexer::next() { return in_action_ ? next_inside() : next_outside(); }

tl::unexpected<Error> Lexer::fault(std::size_t at, std::string text) const {
  return tl::unexpected(source_->located(at, {Code::InvalidArgument, std::move(text)}));
}

Result<Token> Lexer::next_outside() {
  while (!rest_.empty()) {
    const std::size_t at = offset();
    std::string_view text = rest_.substr(0, rest_.find("{{"));
    if (!text.empty()) {
      rest_.remove_prefix(text.size());
      if (opens_with_trim(rest_)) text = text.substr(0, text.find_last_not_of(kActionSpaces) + 1);
      if (!text.empty()) return Token{Token::Form::Text, text, at};
      continue;
    }
    rest_.remove_prefix(opens_with_trim(rest_) ? 4 : 2);
    if (!take_prefix(rest_, "/*")) {
      in_action_ = true;
      action_at_ = at;
      return Token{Token::Form::Open, "{{", at};
    }
    const std::size_t end = rest_.find("*/");
    if (end == std::string_view::npos) return fault(at, "the comment has no */");
    rest_.remove_prefix(end + 2);
    if (!take_close()) return fault(offset(), "}} must follow the comment directly");
  }
  return Token{Token::Form::End, "", offset()};
}

bool Lexer::take_close() {
  if (take_prefix(rest_, "}}")) return true;
  if (!is_action_space(char_at(rest_, 0)) || !rest_.substr(1).starts_with("-}}")) return false;
  rest_.remove_prefix(4);
  take_while(rest_, is_action_space);
  return true;
}

Result<Token> Lexer::next_inside() {
  Token token;
  for (;; rest_.remove_prefix(1)) {
    token.at = offset();
    if (take_close()) {
      in_action_ = false;
      return Token{Token::Form::Close, "}}", token.at};
    }
    if (rest_.empty()) return fault(action_at_, "the action has no }}");
    if (!is_action_space(rest_[0])) break;
    token.after_space = true;
  }
  const std::string_view start = rest_;
  const auto form = take_token();
  if (!form) return fault(token.at, form.error().text);
  token.form = *form;
  token.text = start.substr(0, start.size() - rest_.size());
  return token;
}

Result<Token::Form> Lexer::take_token() {
  const char first = rest_[0];
  if (take_prefix(rest_, ":=")) return Token::Form::Sign;
  if (is_one_of(first, "\"'`")) return take_quoted();
  if (is_digit(first) || is_one_of(first, "+-") || (first == '.' && is_digit(char_at(rest_, 1)))) {
    take_number();
    return Token::Form::Number;
  }
  if (take_word_rune(rest_)) return take_name(Token::Form::Word);
  if (!is_one_of(first, "()|,=$.")) return unexpected_character(rest_);
  rest_.remove_prefix(1);
  if (first == '$') return take_name(Token::Form::Variable);
  if (first == '.') return take_name(take_word_rune(rest_) ? Token::Form::Field : Token::Form::Dot);
  return Token::Form::Sign;
}

Result<Token::Form> Lexer::take_name(Token::Form form) {
  while (take_word_rune(rest_)) {
  }
  if (rest_.empty() || is_one_of(rest_[0], " \t\r\n.,|:()") || rest_.starts_with("}}")) return form;
  return unexpected_character(rest_);
}

Result<Token::Form> Lexer::take_quoted() {
  const char quote = rest_[0];
  for (std::size_t at = 1; at < rest_.size(); ++at) {
    if (rest_[at] == quote) {
      rest_.remove_prefix(at + 1);
      return Token::Form::Quoted;
    }
    if (quote == '`') continue;
    if (rest_[at] == '\\') ++at;
    if (char_at(rest_, at) == '\n') break;
  }
  return fail(Code::InvalidArgument, std::string("the closing ") + quote + " is missing");
}

// Consumes all characters that could belong to a number. parse_number() validates them later.
void Lexer::take_number() {
  rest_.remove_prefix(1);
  take_while(rest_, [](char c) { return is_alphanumeric(c) || is_one_of(c, "_.+-"); });
}

}  // namespace muster::alerting::gotemplate
