#include "alerting/gotemplate/functions.h"

#include <algorithm>
#include <map>
#include <utility>

#include "alerting/gotemplate/faults.h"

namespace muster::alerting::gotemplate {
namespace {

// `receiver` is Nil for a function.
const Function* find_callable(Type receiver, std::string_view name) {
  static const auto by_name = [] {
    std::map<std::pair<Type, std::string_view>, const Function*> all;
    for (const auto table :
         {builtin_functions(), text_functions(), collection_functions(), time_functions()}) {
      for (const Function& one : table)
        all[{one.is_method() ? one.parameters[0] : Type::Nil, one.name}] = &one;
    }
    return all;
  }();
  const auto found = by_name.find({receiver, name});
  return found == by_name.end() ? nullptr : found->second;
}

std::size_t fixed_parameters(const Function& function) {
  const auto& all = function.parameters;
  return static_cast<std::size_t>(std::find(all.begin(), all.end(), Type::Nil) - all.begin());
}

}  // namespace

Result<Value> Call::keep(Result<std::string> text) const {
  if (!text) return tl::unexpected(text.error());
  return work.keep(std::move(*text));
}

Status Function::check_count(std::size_t count) const {
  const std::size_t least = fixed_parameters(*this);
  if (count == least || (count > least && variadic != Type::Nil)) return {};
  const std::size_t receiver = is_method() ? 1 : 0;
  return invalid(std::string(name) + " takes " + (variadic != Type::Nil ? "at least " : "") +
                 std::to_string(least - receiver) +
                 (least - receiver == 1 ? " argument" : " arguments") + ", not " +
                 std::to_string(count - receiver));
}

Result<Type> Function::passed_type(std::size_t index, Type given, const Operand* written) const {
  const Type wanted = index < fixed_parameters(*this) ? parameters.at(index) : variadic;
  if (wanted == Type::Any) return given;
  const bool converts =
      (written != nullptr && written->whole && kind_of(wanted) == Kind::Integer) ||
      (given == Type::Nil && kind_of(wanted) == Kind::Slice);
  if (given == wanted || given == Type::Any || converts) return wanted;
  return invalid("argument " + std::to_string(is_method() ? index : index + 1) + " of " +
                 std::string(name) + " must be of type " + std::string(name_of(wanted)) + ", not " +
                 std::string(name_of(given)));
}

Result<Value> Function::call(std::span<const Value> arguments, Workspace& work) const {
  std::size_t bytes = 0;
  for (const Value& argument : arguments)
    bytes += argument.kind() == Kind::String ? argument.size() : 0;
  if (auto paid = work.spend(1 + bytes / kBytesPerStep); !paid) return tl::unexpected(paid.error());
  auto value = run({arguments, work});
  if (!value) value.error().text.insert(0, std::string(name) + ": ");
  return value;
}

const Function* find_function(std::string_view name) { return find_callable(Type::Nil, name); }

Result<Member> find_member(Type type, std::string_view name) {
  if (type == Type::Nil || type == Type::Any) return Member{.type = type};
  const auto fields = fields_of(type);
  for (std::size_t i = 0; i < fields.size(); ++i) {
    if (fields[i].name == name) return Member{.field = i, .type = fields[i].type};
  }
  if (const Function* method = find_callable(type, name))
    return Member{.method = method, .type = method->result};
  if (kind_of(type) == Kind::Map) return Member{.type = element_of(type)};
  std::string text = std::string(name_of(type)) + " has no field " + in_quotes(name);
  for (const Field& field : fields)
    text.append(&field == fields.data() ? "; it has " : ", ").append(field.name);
  return invalid(text);
}

Status check_range(Type type, std::size_t variables) {
  const Kind kind = kind_of(type);
  if (type == Type::Nil || type == Type::Any || kind == Kind::Slice || kind == Kind::Map) return {};
  if (kind != Kind::Integer) return wrong_type("cannot range over", type);
  return variables > 1 ? invalid("a range over an integer has only one variable") : Status();
}

}  // namespace muster::alerting::gotemplate
