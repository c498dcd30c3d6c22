// Determines which agent the command line talks to, and with which credentials.
#pragma once

#include <optional>
#include <string>

#include "base/error.h"
#include "base/io/curl_transfers.h"

namespace muster::agent {

// The global command-line options. resolve() fills in the values that were not given.
struct Target {
  std::string address = "127.0.0.1:7948";
  bool address_given = false;  // by an option or the environment
  bool https = false;          // HTTPS is also used whenever a CA is found
  std::string ca;              // PEM file; empty: ca.pem in identity_dir, if it exists
  std::string token_file;  // empty: MUSTER_TOKEN_FILE, MUSTER_TOKEN, or admin.token in identity_dir
  // PEM files of a user's certificate and key. Ignored if token_file is given.
  std::string certificate;
  std::string key;       // empty: the key is in the certificate's file
  std::string own_node;  // set by for_own_agent(): only this node's own data can be read
  std::string identity_dir = "/var/lib/muster/identity";
  std::string config = "/etc/muster/muster.yaml";  // configuration of this machine's agent
  std::string unread;            // why `config` cannot be read; empty if there was no error
  bool plain = false;            // the address starts with http://: no TLS and no token
  std::string output = "table";  // table or json
  bool watch = false;            // print a listing again whenever it changes
  [[nodiscard]] bool json() const { return output == "json"; }
  [[nodiscard]] Target at(std::string other) const {
    Target target = *this;
    target.address = std::move(other);
    return target;
  }
};

// Strips http:// or https:// from the address, which may be written as for Consul and Nomad. If no
// address was given, uses the address of the local agent in `config`, provided that an agent
// listens there. The identity directory of `config` is used in either case. Fails with
// InvalidArgument if the address is invalid.
[[nodiscard]] Status resolve(Target& target);

// The part of resolve() that reads `config`.
void apply_local_config(Target& target);

// Returns the same target with this master's own certificate, which has admin rights, instead of a
// token. Returns nullopt if the user has given a credential, if the node's key is unreadable, or if
// this node is not a master.
[[nodiscard]] std::optional<Target> as_this_master(const Target& target);

// For root without another credential, returns the target with the node's own certificate, to read
// the status, diagnosis and logs of that node alone. That applies on a worker, and on a master that
// has had no quorum since its start. Returns any other target unchanged. May block for seconds.
[[nodiscard]] Target for_own_agent(const Target& target);

// Builds a request that carries the user's credentials. Fails with PermissionDenied if they cannot
// be read, or must not be sent to this address.
[[nodiscard]] Result<HttpRequest> request_to(const Target& target, const char* method,
                                             const std::string& path);

}  // namespace muster::agent
