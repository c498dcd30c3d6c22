// Finds the certificates that a load balancer can serve, in a directory and in secrets.
//
// A driver (files, OpenSSL). It blocks its one thread. NAME.pem or NAME.crt contains a certificate
// and its chain. The key is in the same file, or in NAME.key. The last valid version of each
// certificate is stored in the load balancer's own directory, so a broken file harms neither a
// reload nor a restart. An expired certificate never replaces a stored one.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/model/config_items.h"

struct x509_st;

namespace muster::discovery {

// in the load balancer's directory
inline constexpr const char* kKeptCertificates = "certificates";

// True if this PEM text has at least one certificate, and OpenSSL can read all of them.
[[nodiscard]] bool are_readable_certificates(const std::string& pem);

class OpensslCertificates {
 public:
  // `from` is the directory with the certificates, or empty if there is none.
  OpensslCertificates(std::string from, const std::string& router_directory);

  // Returns false if the secrets have not changed. Until the first call, the certificates that were
  // stored from secrets stay in use.
  bool set_secrets(const std::shared_ptr<const RouteCertificates>& secrets) {
    return std::exchange(secrets_, secrets) != secrets;
  }

  using Hosts = std::map<std::string, std::set<std::string>>;  // the hosts of the routes, by secret
  void set_hosts(Hosts hosts) { hosts_ = std::move(hosts); }

  struct Change {
    std::string file;  // relative to the load balancer's directory
    std::string pem;   // includes the private key, so it is secret; empty if removed
    bool fresh = false;
  };
  // Reads the certificates that have changed, and stores them.
  [[nodiscard]] std::vector<Change> refresh();
  // Returns a crt-list of all stored certificates. It begins with the file `first`, if that is
  // stored.
  [[nodiscard]] std::string list_text(const std::string& first = "") const;
  [[nodiscard]] bool has(const std::string& name) const;  // true if that file is stored
  // A message about the errors of the last refresh() and about expired certificates; empty if there
  // are none.
  [[nodiscard]] std::string trouble() const;
  // A message about the certificates with less than 14 days left; empty if there are none. A
  // certificate that is valid for a week or less is listed only in the last quarter of its
  // lifetime.
  [[nodiscard]] std::string expiring() const;

 private:
  struct Seen {
    std::string stamp;    // changes when the source changes
    std::string trouble;  // empty if the stored certificate matches the source
    bool kept = false;
    std::shared_ptr<x509_st> served{};  // null if none was accepted since the agent started
  };
  void take_file(const std::string& name, std::vector<Change>& changes);
  void take_secret(const std::string& secret, const RouteCertificate& certificate,
                   std::vector<Change>& changes);
  void keep(const std::string& name, Result<std::string> pem, std::vector<Change>& changes);

  std::string from_;
  std::string router_;                // the load balancer's directory, with a trailing slash
  std::map<std::string, Seen> seen_;  // by file name, or by SECRET.secret
  std::string unreadable_;            // why the source directory cannot be read
  std::shared_ptr<const RouteCertificates> secrets_;  // null until the secrets are known
  Hosts hosts_;
};

}  // namespace muster::discovery
