// The functions and methods that a template can call, and the fields that it can read.
//
// Pure. The tables are in functions_*.cpp, by subject.
#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "alerting/gotemplate/syntax.h"
#include "alerting/gotemplate/value.h"
#include "alerting/gotemplate/workspace.h"
#include "base/error.h"

namespace muster::alerting::gotemplate {

// One call of a Function. The number and types of the arguments are already validated.
struct Call {
  std::span<const Value> arguments;
  Workspace& work;

  const Value& operator[](std::size_t index) const { return arguments[index]; }
  [[nodiscard]] Result<Value> keep(Result<std::string> text) const;
};

struct Function {
  // A method's name starts with a capital, and its first parameter is the receiver.
  std::string_view name;
  Type result;
  std::array<Type, 4> parameters;  // the first Nil ends the list
  Result<Value> (*run)(const Call&);
  Type variadic = Type::Nil;  // type of the variadic parameters; Nil if there are none

  [[nodiscard]] bool is_method() const { return name[0] <= 'Z'; }
  // InvalidArgument unless the function accepts `count` arguments, including the receiver.
  [[nodiscard]] Status check_count(std::size_t count) const;
  // Returns the type to which an argument of type `given` is converted for parameter `index`.
  // `written` is the argument's operand in the source, or null. InvalidArgument: the argument has
  // the wrong type.
  [[nodiscard]] Result<Type> passed_type(std::size_t index, Type given,
                                         const Operand* written) const;
  // Runs the function, and charges steps for reading its string arguments. An error message starts
  // with the function's name.
  [[nodiscard]] Result<Value> call(std::span<const Value> arguments, Workspace& work) const;
};

[[nodiscard]] const Function* find_function(std::string_view name);  // null if unknown

// The meaning of `.name` for a value: a method if there is one, otherwise a field or a map key.
struct Member {
  const Function* method = nullptr;
  std::size_t field = 0;  // index of the field, in a struct
  Type type = Type::Any;  // type of the result
};
// InvalidArgument: values of this type have no such member.
[[nodiscard]] Result<Member> find_member(Type type, std::string_view name);

// InvalidArgument unless `range` can iterate over a value of this type with this number of
// variables.
[[nodiscard]] Status check_range(Type type, std::size_t variables);

// The functions of Go's text/template.
[[nodiscard]] std::span<const Function> builtin_functions();
[[nodiscard]] std::span<const Function> text_functions();  // Alertmanager's string functions.
// Alertmanager's list and map functions, and the methods of its data.
[[nodiscard]] std::span<const Function> collection_functions();
// Alertmanager's time functions, and the methods of times and durations.
[[nodiscard]] std::span<const Function> time_functions();

}  // namespace muster::alerting::gotemplate
