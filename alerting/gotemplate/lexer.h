// Splits the source of a template into literal text and the tokens of its actions.
//
// Pure. Applies the trim markers and drops comments.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "alerting/gotemplate/syntax.h"
#include "base/error.h"

namespace muster::alerting::gotemplate {

struct Token {
  enum class Form {
    End,   // end of the source
    Text,  // not empty
    Open,  // {{
    Close,
    Word,
    Field,     // .Name
    Variable,  // $name
    Dot,
    Number,
    Quoted,  // a string or a character, with its quotes
    Sign,    // ( ) | , = :=
  };
  Form form = Form::End;
  std::string_view text{};
  std::size_t at = 0;
  bool after_space = false;

  [[nodiscard]] bool is_sign(std::string_view sign) const {
    return form == Form::Sign && text == sign;
  }
  [[nodiscard]] bool is_word(std::string_view word) const {
    return form == Form::Word && text == word;
  }
};

// The parser looks ahead by copying the Lexer, which does not advance the original.
class Lexer {
 public:
  explicit Lexer(const Source& source) : source_(&source), rest_(source.text) {}

  [[nodiscard]] Result<Token> next();

 private:
  Result<Token> next_outside();
  Result<Token> next_inside();
  Result<Token::Form> take_token();
  Result<Token::Form> take_name(Token::Form form);
  Result<Token::Form> take_quoted();
  void take_number();
  bool take_close();
  [[nodiscard]] std::size_t offset() const { return source_->text.size() - rest_.size(); }
  [[nodiscard]] tl::unexpected<Error> fault(std::size_t at, std::string text) const;

  const Source* source_;
  std::string_view rest_;
  bool in_action_ = false;
  std::size_t action_at_ = 0;
};

}  // namespace muster::alerting::gotemplate
