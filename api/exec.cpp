#include "api/exec.h"

#include <algorithm>

#include <nlohmann/json.hpp>

#include "api/json.h"
#include "base/base64.h"
#include "base/json_text.h"
#include "base/problem.h"

namespace muster::agent {
namespace {

// Reads the fields of a body, and records the first field that is unknown or has the wrong type.
class ExecFields {
 public:
  explicit ExecFields(std::string_view body) : object_(read_json(body)) {
    if (!object_.is_object()) object_ = nlohmann::json::object();
  }

  template <class T>
  std::optional<T> take(const char* key, bool (nlohmann::json::*is_of_type)() const noexcept) {
    if (!object_.contains(key)) return std::nullopt;
    const nlohmann::json value = std::move(object_[key]);
    object_.erase(key);
    if ((value.*is_of_type)()) return value.get<T>();
    mark_invalid(key);
    return std::nullopt;
  }
  std::optional<std::uint64_t> number(const char* key) {
    return take<std::uint64_t>(key, &nlohmann::json::is_number_unsigned);
  }
  std::string text(const char* key) {
    return take<std::string>(key, &nlohmann::json::is_string).value_or("");
  }
  bool flag(const char* key) { return take<bool>(key, &nlohmann::json::is_boolean) == true; }
  WindowSize size() {
    const auto cells = [&](const char* key) {
      return static_cast<std::uint16_t>(std::min<std::uint64_t>(number(key).value_or(0), 65535));
    };
    return {cells("rows"), cells("columns")};
  }
  void mark_invalid(const char* key) {
    if (wrong_.empty()) wrong_ = key;
  }
  [[nodiscard]] Status finish() const {
    if (!wrong_.empty()) return fail(Code::InvalidArgument, wrong_ + " is missing or malformed");
    if (object_.empty()) return {};
    return fail(Code::InvalidArgument, "no such field: " + in_quotes(object_.begin().key()));
  }

 private:
  nlohmann::json object_;
  std::string wrong_;
};

ApiResponse send_to_node(Request& request, std::string body) {
  if (!valid_name(request.name))
    return problem(Error{Code::NotFound, "no node is named " + in_quotes(request.name)});
  return request.read({std::string(request.path()), std::move(body), request.caller});
}

}  // namespace

Result<ExecStart> parse_exec_start(std::string_view body) {
  ExecFields fields(body);
  ExecStart start{fields.number("instance").value_or(0), {}, fields.text("term"), fields.size()};
  start.request_id = fields.text("request_id");
  if (start.instance == 0) fields.mark_invalid("instance");
  const auto words = fields.take<nlohmann::json>("command", &nlohmann::json::is_array);
  for (const nlohmann::json& word : words.value_or(nlohmann::json::array())) {
    word.is_string() ? start.command.push_back(word.get<std::string>())
                     : fields.mark_invalid("command");
  }
  if (start.command.empty() || start.command.front().empty()) fields.mark_invalid("command");
  if (!one_line_text(start.term)) fields.mark_invalid("term");
  return fields.finish().map([&] { return std::move(start); });
}

Result<ExecIo> parse_exec_io(std::string_view body) {
  ExecFields fields(body);
  const std::optional<std::string> input = from_base64(fields.text("input_base64"));
  ExecIo io{
      fields.text("session"), fields.number("after"),    fields.number("input_offset").value_or(0),
      input.value_or(""),     fields.flag("input_ends"), fields.size(),
      fields.flag("close")};
  if (io.session.empty()) fields.mark_invalid("session");
  if (!input || input->size() > kExecInputBytesMax) fields.mark_invalid("input_base64");
  return fields.finish().map([&] { return std::move(io); });
}

ApiResponse exec_started(const std::string& session) { return ok_json({{"session", session}}); }

ApiResponse exec_input_taken(std::uint64_t input_offset) {
  return ok_json({{"input_offset", input_offset}});
}

ApiResponse exec_output(const ExecOutput& output) {
  return ok_json(
      {{"sequence", output.sequence},
       {"stdout_base64", base64(output.out)},
       {"stderr_base64", base64(output.errors)},
       {"exit_status", output.exit_status ? nlohmann::json(*output.exit_status) : nlohmann::json()},
       {"failure", output.failure}});
}

// The program's arguments are not audited, because they may contain passwords.
ApiResponse start_exec(Request& request) {
  const Result<ExecStart> start = parse_exec_start(request.body);
  if (!start) return problem(start.error());
  if (!start->request_id.empty())
    return problem(
        Error{Code::InvalidArgument, "request_id belongs in the header Muster-Request-Id"});
  request.subject =
      "instance " + std::to_string(start->instance) + ": " + in_quotes(start->command.front());
  nlohmann::json body = read_json(request.body);
  body["request_id"] = request.id;
  return send_to_node(request, write_json(body));
}

ApiResponse exchange_exec(Request& request) {
  const Result<ExecIo> io = parse_exec_io(request.body);
  return io ? send_to_node(request, request.body) : problem(io.error());
}

}  // namespace muster::agent
