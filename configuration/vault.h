// With what does a master seal secrets, and open them?
//
// A core's view of secrets.keyring; configuration/openssl_vault.h makes one.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/model/cluster_state.h"

namespace muster::configuration {

struct Vault {
  std::vector<std::string> keys{};  // their ids; the first seals. Empty: nothing is sealed here
  std::string trouble{};            // why there are none although a keyring is set
  // `of` says whose value it is: it opens as nobody else's. Only where there are keys.
  std::function<Result<Blob>(const std::string& of, const std::string& clear)> sealing{};
  std::function<Result<Blob>(const std::string& of, const Sealed&)> opening{};

  // Without keys it stays clear. Unavailable with `trouble`.
  [[nodiscard]] Result<Sealed> seal(const std::string& of, const Blob& clear) const;
  // Unavailable: its key is not here. DataLoss: it is not what was sealed.
  [[nodiscard]] Result<Blob> open(const std::string& of, const Sealed& sealed) const;

  [[nodiscard]] Result<Blob> secret(const std::string& name, const SecretVersion& version) const {
    return open("secret " + name, version.value);
  }
  [[nodiscard]] Result<Blob> key_of(const AuthorityRecord& authority) const;
  [[nodiscard]] Status seal(AuthorityRecord& authority) const;  // unless it is
};

// The ids of those that something in `state` is sealed with; "" stands for clear text.
[[nodiscard]] std::set<std::string> keys_in_use(const ClusterState& state);
// Why a master with these keys cannot serve, for people; empty: it can.
[[nodiscard]] std::string lack_of(const ClusterState& state, const std::vector<std::string>& keys);

}  // namespace muster::configuration
