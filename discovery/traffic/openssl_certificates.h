// Finds the certificates that a load balancer can serve, in a directory and in secrets.
//
// A driver (files, OpenSSL). One thread, which it blocks. NAME.pem or NAME.crt has a certificate
// and its chain; the key is in it too, or in NAME.key. The last good one of each name is kept in a
// directory of the router's own, so a broken file harms neither a reload nor a restart. One
// that has expired takes the place of no other.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/model/supplies.h"

struct x509_st;

namespace muster::discovery {

inline constexpr const char* kKeptCertificates = "certificates";  // in the router's directory

// OpenSSL can read every certificate in this PEM text, and there is at least one.
[[nodiscard]] bool are_readable_certificates(const std::string& pem);

class OpensslCertificates {
 public:
  // `from`: the directory; empty: there is none.
  OpensslCertificates(std::string from, const std::string& router_directory);

  // Until the first call, those that were kept stay. False: they are the same as before.
  bool set_secrets(const std::shared_ptr<const RouteCertificates>& secrets) {
    return std::exchange(secrets_, secrets) != secrets;
  }

  using Hosts = std::map<std::string, std::set<std::string>>;  // of the routes, by secret
  void set_hosts(Hosts hosts) { hosts_ = std::move(hosts); }

  struct Change {
    std::string file;  // as seen from the router's directory
    std::string pem;   // with its key: a secret; empty: it is gone
    bool fresh = false;
  };
  // Reads what has changed, and keeps it.
  [[nodiscard]] std::vector<Change> look();
  // A crt-list of all that are kept. It begins with the file `first`, if that is among them.
  [[nodiscard]] std::string list_text(const std::string& first = "") const;
  [[nodiscard]] bool has(const std::string& name) const;  // that file is kept
  // For people: what was wrong at the last look, and what has expired; empty: nothing.
  [[nodiscard]] std::string trouble() const;
  // For people: those with less than 14 days left; empty: none. One that is valid for a week or
  // less is named in the last quarter of that time.
  [[nodiscard]] std::string expiring() const;

 private:
  struct Seen {
    std::string stamp;    // of its files
    std::string trouble;  // empty: what is kept is what they say
    bool kept = false;
    std::shared_ptr<x509_st> served{};  // null: none was taken since the start
  };
  void take_file(const std::string& name, std::vector<Change>& changes);
  void take_secret(const std::string& secret, const RouteCertificate& certificate,
                   std::vector<Change>& changes);
  void keep(const std::string& name, Result<std::string> pem, std::vector<Change>& changes);

  std::string from_;
  std::string router_;                                // its directory, with a slash
  std::map<std::string, Seen> seen_;                  // by the name of the file, or SECRET.secret
  std::string unreadable_;                            // why the directory is
  std::shared_ptr<const RouteCertificates> secrets_;  // null: not known yet
  Hosts hosts_;
};

}  // namespace muster::discovery
