// The template errors that both the checker and the renderer report.
//
// Pure functions. Each error is InvalidArgument, and has no position yet.
#pragma once

#include <string>
#include <string_view>

#include "alerting/gotemplate/value.h"
#include "base/error.h"
#include "base/problem.h"

namespace muster::alerting::gotemplate {

[[nodiscard]] inline tl::unexpected<Error> invalid(std::string text) {
  return fail(Code::InvalidArgument, std::move(text));
}

[[nodiscard]] inline tl::unexpected<Error> undefined_variable(std::string_view name) {
  return invalid("the variable " + in_quotes(name) + " is not defined");
}

[[nodiscard]] inline tl::unexpected<Error> takes_no_arguments() {
  return invalid("only a function or a method takes arguments");
}

[[nodiscard]] inline tl::unexpected<Error> nil_is_no_command() {
  return invalid("nil can only be an argument");
}

// For example, "cannot range over" and Type::String give "cannot range over a value of type
// string".
[[nodiscard]] inline tl::unexpected<Error> wrong_type(std::string_view attempt, Type type) {
  return invalid(std::string(attempt) + " a value of type " + std::string(name_of(type)));
}

}  // namespace muster::alerting::gotemplate
