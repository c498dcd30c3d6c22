// Which agent does the command line ask, and as whom?
//
// A driver (files, environment).
#pragma once

#include <optional>
#include <string>

#include "base/error.h"
#include "base/io/curl_transfers.h"

namespace muster::agent {

// Of the command line; what it does not say is found by resolve().
struct Target {
  std::string address = "127.0.0.1:7948";
  bool address_given = false;  // by an option or the environment
  bool https = false;          // also whenever a CA is there
  std::string ca;              // PEM file; empty: ca.pem of identity_dir, if there is one
  std::string token_file;  // empty: MUSTER_TOKEN_FILE, MUSTER_TOKEN, admin.token of identity_dir
  // PEM files of a user's certificate and of its key; used unless token_file is given.
  std::string certificate;
  std::string key;  // empty: it is in the certificate's file
  std::string identity_dir = "/var/lib/muster/identity";
  std::string config = "/etc/muster/muster.yaml";  // of the agent of this machine
  std::string unread;                              // why `config` does not help; empty: it may
  bool plain = false;                              // http:// was written: neither TLS nor a token
  std::string output = "table";                    // table or json
  bool watch = false;                              // a listing is shown again when it changes
  [[nodiscard]] bool json() const { return output == "json"; }
  [[nodiscard]] Target at(std::string other) const {
    Target target = *this;
    target.address = std::move(other);
    return target;
  }
};

// Takes http:// and https:// off the address, as Consul and Nomad write it. Without an address it
// is that of the agent which `config` starts here, if one listens there; its identity is used
// either way. InvalidArgument: the address is none.
[[nodiscard]] Status resolve(Target& target);

// The part of resolve() that reads `config`.
void look_into_config(Target& target);

// The same target with this node's own certificate in place of a token; on a master that is an
// admin's. Nothing: the user has named a credential, or cannot read the node's key.
[[nodiscard]] std::optional<Target> as_this_master(const Target& target);

// A request with everything that proves who asks. PermissionDenied: that cannot be read, or must
// not be sent there.
[[nodiscard]] Result<HttpRequest> request_to(const Target& target, const char* method,
                                             const std::string& path);

}  // namespace muster::agent
