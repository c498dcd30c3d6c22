// A test fixture that builds a state with config sets, secrets and a workload that uses them.
#pragma once

#include "tests/unit/failover/state/state_fixture.h"

namespace muster::failover {

struct ConfiguredTest : StateTest {
  static Blob blob(const std::string& text) { return std::make_shared<const std::string>(text); }
  // Stores a config set with the single file "conf". The file's text also serves as its digest.
  Result<Outcome> set(const std::string& name, const std::string& text, TemplateNames names = {}) {
    return put(PutConfig{name, {{"conf", text, text, std::move(names)}}});
  }
  Result<Outcome> secret(const std::string& name, const std::string& value) {
    return put(PutSecret{name, {"", blob(value)}});
  }
  // Runs the workload "app" on three nodes, with app/conf as its template.
  void run(std::uint32_t replicas, Reaction reaction) {
    for (const char* name : {"n1", "n2", "n3"}) {
      NodeInfo info;
      info.name = name;
      info.capacity = {4000, 4096};
      info.state_version = kStateVersion;
      ASSERT_TRUE(put(NodeUp{info}));
    }
    WorkloadSpec app = spec("app", replicas);
    app.files["conf"] = {FileSource::Template, "app/conf"};
    app.on_file_change.reaction = reaction;
    ASSERT_TRUE(put(PutWorkload{app}));
    settle();
  }
};

}  // namespace muster::failover
