#include "failover/state/consul_entry.h"

#include "base/base64.h"
#include "base/json_text.h"

namespace muster::failover {

void append_consul_entry(std::string& out, const std::string& key, const KeyRecord& record) {
  out += "{\"LockIndex\":" + std::to_string(record.lock_index) + ",\"Key\":";
  append_json_string(out, key);
  out += ",\"Flags\":" + std::to_string(record.flags) + ",\"Value\":";
  out += record.value->empty() ? "null" : '"' + base64(*record.value) + '"';
  if (!record.session.empty()) {
    out += ",\"Session\":";
    append_json_string(out, record.session);
  }
  out += ",\"CreateIndex\":" + std::to_string(record.created);
  out += ",\"ModifyIndex\":" + std::to_string(record.modified) + "}";
}

}  // namespace muster::failover
