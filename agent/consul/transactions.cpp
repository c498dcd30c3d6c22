#include "agent/consul/transactions.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include <nlohmann/json.hpp>

#include "agent/consul/reads.h"
#include "api/writes.h"
#include "base/base64.h"
#include "base/json_text.h"
#include "base/problem.h"
#include "workloads/spec/consul_object.h"

namespace muster::agent {
namespace {

using nlohmann::json;

struct VerbName {
  std::string_view name;
  TransactionVerb verb;
  bool writes;
};
constexpr std::array kVerbNames{
    VerbName{"set", TransactionVerb::Set, true},
    VerbName{"cas", TransactionVerb::CompareAndSet, true},
    VerbName{"lock", TransactionVerb::Lock, true},
    VerbName{"unlock", TransactionVerb::Unlock, true},
    VerbName{"delete", TransactionVerb::Delete, true},
    VerbName{"delete-tree", TransactionVerb::DeleteTree, true},
    VerbName{"delete-cas", TransactionVerb::CompareAndDelete, true},
    VerbName{"get", TransactionVerb::Get, false},
    VerbName{"get-or-empty", TransactionVerb::GetOrEmpty, false},
    VerbName{"get-tree", TransactionVerb::GetTree, false},
    VerbName{"check-index", TransactionVerb::CheckIndex, false},
    VerbName{"check-session", TransactionVerb::CheckSession, false},
    VerbName{"check-not-exists", TransactionVerb::CheckNotExists, false},
};

struct ParsedTransaction {
  KeyTransaction command;
  bool writes = false;
  json errors = json::array();  // unknown verbs, in Consul's error format
  workloads::ConsulProblems problems{};
  bool is_too_large = false;  // some value exceeds kValueBytesMax
};

std::uint64_t whole_number(workloads::ConsulObject& from, std::string_view key) {
  const json* value = from.find(key);
  if (value != nullptr && value->is_number_unsigned()) return value->get<std::uint64_t>();
  if (value != nullptr) from.wrong(key, "expected a whole number");
  return 0;
}

void read_key_operation(workloads::ConsulObject from, std::size_t number, ParsedTransaction& out) {
  KeyOperation operation;
  const std::string verb = from.text("Verb");
  operation.key = from.text("Key");
  std::string encoded = from.text("Value");
  std::erase_if(encoded, [](char c) { return c == '\n' || c == '\r'; });  // base64(1) wraps lines
  std::optional<std::string> value = from_base64(encoded);
  if (!value) from.wrong("Value", "expected base64");
  operation.value = std::make_shared<const std::string>(std::move(value).value_or(""));
  out.is_too_large = out.is_too_large || operation.value->size() > kValueBytesMax;
  operation.flags = whole_number(from, "Flags");
  operation.index = whole_number(from, "Index");
  operation.session = lower_case(from.text("Session"));
  if (operation.session.size() > kIdBytesMax) from.wrong("Session", "expected the id of a session");
  if (const Status valid = operation.key.empty() ? Status() : check_key(operation.key); !valid)
    from.wrong("Key", valid.error().text);
  for (const char* scope : {"Namespace", "Partition"}) {
    if (const std::string name = from.text(scope); !name.empty() && name != "default")
      from.refuse(scope, "muster has no namespaces and partitions");
  }
  if (verb == "delete-tree" && operation.key.empty())
    from.wrong("Key",
               "an empty prefix would delete every key: send DELETE /v1/kv/?recurse&all for that");
  from.finish();
  const auto* known = std::ranges::find(kVerbNames, verb, &VerbName::name);
  if (known == kVerbNames.end())
    return out.errors.push_back(
        {{"OpIndex", number}, {"What", "unknown KV verb " + in_quotes(verb)}});
  operation.verb = known->verb;
  out.writes = out.writes || known->writes;
  out.command.operations.push_back(std::move(operation));
}

// As in Consul, an empty operation does not count.
ParsedTransaction parse_operations(const json& operations) {
  ParsedTransaction parsed;
  for (std::size_t i = 0; i < operations.size(); ++i) {
    workloads::ConsulObject from(operations[i], "[" + std::to_string(i) + "]", parsed.problems);
    if (const json* on_key = from.find("KV")) {
      const std::size_t number = parsed.command.operations.size() + parsed.errors.size();
      read_key_operation(from.inner("KV", *on_key), number, parsed);
    }
    for (const char* other : {"Node", "Service", "Check", "Session"})
      from.refuse(other, "muster's transactions work on keys only");
    from.finish();
  }
  return parsed;
}

ApiResponse transaction_response(int status, const std::string& list, bool writes) {
  ApiResponse response;
  response.status = status;
  response.body = status == 200 ? "{\"Results\":" + list + ",\"Errors\":null"
                                : "{\"Results\":null,\"Errors\":" + list;
  if (writes) {
    response.body += '}';
    return response;
  }
  response.body += R"(,"Index":0,"LastContact":0,"KnownLeader":true,"ConsistencyLevel":""})";
  return std::move(response).with("X-Consul-KnownLeader", "true").with("X-Consul-LastContact", "0");
}

// Builds the response to a transaction. If the command was repeated after a coordinator change, a
// long result is truncated, because the masters remember only its start. The response is then 500.
ApiResponse outcome_response(const Result<Outcome>& done, bool writes) {
  if (!done && !done.error().precondition_failed) return consul_error(done.error());
  const std::string& list = done ? done->text : done.error().text;
  const bool is_whole = (done && !done->repeated) || read_json(list).is_array();
  if (is_whole) return transaction_response(done ? 200 : 409, list, writes);
  return consul_refusal(500, std::string("the transaction was ") +
                                 (done ? "applied" : "rolled back") +
                                 ", but its answer was lost with the coordinator");
}

}  // namespace

void consul_transaction(const ConsulCallPtr& call) {
  const json operations = read_json(call->body);
  if (!operations.is_array() && !operations.is_null())
    return call->answer(consul_refusal(400, "Failed to parse body: expected a list in JSON"));
  if (operations.size() > kKeyOperationsMax) {
    return call->answer(consul_refusal(413, "Transaction contains too many operations (" +
                                                std::to_string(operations.size()) + " > " +
                                                std::to_string(kKeyOperationsMax) + ")"));
  }
  ParsedTransaction parsed = parse_operations(operations);
  if (!parsed.problems.all.empty()) {
    const std::string why = to_error(parsed.problems.all.front()).text;
    return call->answer(parsed.problems.unsupported
                            ? consul_refusal(501, why)
                            : consul_refusal(400, "Failed to parse body: " + why));
  }
  if (parsed.is_too_large) {
    return call->answer(consul_refusal(
        413, "Value is too large: at most " + std::to_string(kValueBytesMax) + " bytes"));
  }
  const bool writes = parsed.writes;
  if (!parsed.errors.empty())
    return call->answer(transaction_response(409, write_json(parsed.errors), writes));
  for (const KeyOperation& operation : parsed.command.operations)
    call->subject += (call->subject.empty() ? "keys " : ", ") + in_quotes(operation.key);
  call->propose(std::move(parsed.command), [call, writes](const Result<Outcome>& done) {
    call->answer(outcome_response(done, writes));
  });
}

}  // namespace muster::agent
