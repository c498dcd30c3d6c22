#include "agent/http/asio_metrics_door.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include <asio/ip/tcp.hpp>
#include <asio/post.hpp>
#include <asio/thread_pool.hpp>

#include "agent/http/asio_door_client.h"
#include "agent/net/asio_connection.h"
#include "agent/net/posix_clock.h"
#include "identity/openssl_server_tls.h"

namespace muster::agent {
namespace {

using asio::ip::tcp;

constexpr auto kSweep = std::chrono::milliseconds(250);

// What a client of the door did, where the words for nodes of a cluster would mislead.
std::string meaning_of(const std::string& reason, const std::string& why) {
  if (reason == "tls_no_certificate") return "a scraper shows no certificate, which is asked for";
  if (reason == "tls_not_tls") return "a scraper speaks no TLS, or an older one than min_version";
  return "a scraper's TLS handshake came to nothing: " + why;
}

}  // namespace

class AsioMetricsDoor::Impl {
 public:
  Impl(DoorOptions options, DoorPorts ports)
      : options_(std::move(options)),
        ports_(std::move(ports)),
        server_({.may_use_tls = true,
                 .client_timeout = options_.client_patience,
                 .on_accepted = [this](const ConnectionPtr& connection) { greet(connection); },
                 .on_dropped = ports_.dropped,
                 .on_sweep =
                     [this](Instant now) {
                       look();
                       return now + kSweep;
                     }}),
        auth_(std::make_unique<AsioBasicAuth>(server_.io(), ports_.not_proved)),
        house_{options_, ports_, server_, scrapers_, *auth_, std::make_shared<const WebConfig>()} {}

  Status open() {
    if (!options_.web_config.empty()) {
      loaded_ = load_web_config(options_.web_config, options_.must_prove);
      if (!loaded_.config) return tl::unexpected<Error>(loaded_.config.error());
      house_.config = std::make_shared<const WebConfig>(*loaded_.config);
    }
    if (Status listening = listen(); !listening) return listening;
    const WebConfig& config = *house_.config;
    text_ = config.tls != nullptr ? "https://" : "http://";
    text_ += address().text() + "/metrics, for ";
    text_ += config.users.empty()       ? std::string(config.verifies_clients ? "" : "everybody")
             : config.users.size() == 1 ? std::string("one user")
                                        : std::to_string(config.users.size()) + " users";
    if (config.verifies_clients) {
      text_ += config.users.empty() ? "who has a certificate" : ", with a certificate";
    }
    shows_passwords_ = config.tls == nullptr && !config.users.empty();
    return {};
  }

  void start() {
    server_.sweep_by(control_now());
    server_.start();
  }

  // The threads of scrapes end with what they do: nothing may be gone that they use.
  void stop() {
    server_.stop();
    scrapers_.stop();
    scrapers_.join();
    auth_.reset();
    server_.end_connections();
  }

  void reload(Reloaded done) {
    asio::post(server_.io(), [this, done = std::move(done)] {
      const Result<std::string> taken = take();
      if (done) done(taken);
    });
  }

  [[nodiscard]] Address address() const { return address_; }
  [[nodiscard]] const std::string& text() const { return text_; }
  [[nodiscard]] std::size_t passwords_checked() const { return auth_->checked(); }
  [[nodiscard]] bool shows_passwords() const { return shows_passwords_; }

 private:
  Status listen() {
    const std::string at = options_.listen.text();
    asio::error_code error;
    const auto ip = asio::ip::make_address(options_.listen.host, error);
    if (error) {
      return fail(Code::InvalidArgument, "metrics.listen: " + at + " is not a numeric address");
    }
    const auto bound = server_.listen(tcp::endpoint(ip, options_.listen.port));
    address_ = bound.value_or(Address{});
    if (bound) return {};
    error = bound.error();
    const std::string next = error == asio::error::address_in_use
                                 ? "; does an exporter run there? Stop it or set another "
                                 : "; write an address of this machine as ";
    return fail(Code::Unavailable,
                "cannot serve metrics on " + at + ": " + error.message() + next + "metrics.listen");
  }

  // --- the file ---
  // Taken once it has stood still from one look to the next: whoever writes it, or a certificate
  // and then its key, is not met halfway. What was wrong is not read again before it changes: so it
  // is said once.
  void look() {
    const Instant now = control_now();
    if (options_.web_config.empty() || now < look_at_) return;
    look_at_ = now + options_.look_every;
    auto stamps = loaded_.stamps();
    const bool still = std::exchange(seen_, stamps) == stamps;
    if (still && loaded_.stale(stamps)) (void)take();  // it has said what came of it
  }

  Result<std::string> take() {
    loaded_ = load_web_config(options_.web_config, options_.must_prove);
    if (!loaded_.config) {
      Error why = loaded_.config.error();
      why.text.insert(0, "metrics.web_config not taken, what it said before holds: ");
      ports_.reloaded(false, why.text);
      return tl::unexpected<Error>(std::move(why));
    }
    house_.config = std::make_shared<const WebConfig>(*loaded_.config);
    // Who came in under the old one shows what the new one asks for.
    for (const auto& client : server_.connections<DoorClient>()) client->end_after_answer();
    std::string taken = "taken: metrics.web_config " + options_.web_config;
    ports_.reloaded(true, taken);
    return taken;
  }

  // --- clients ---
  void greet(const ConnectionPtr& connection) {
    const Address from = connection->peer();
    set_options(connection->socket);
    if (house_.config->tls == nullptr) return serve(connection);
    server_.handshake(connection, house_.config->tls->begin(),
                      [this, connection, from, config = house_.config](const auto& refused) {
                        if (refused)
                          return ports_.dropped(refused->reason,
                                                meaning_of(refused->reason, refused->why), from);
                        if (config != house_.config)
                          return connection->shut();  // it was greeted by the old one
                        serve(connection);
                      });
  }

  // Who has asked nothing for longest gives way. False: all are being answered.
  bool make_room() {
    const auto idlest =
        std::ranges::min(server_.connections<DoorClient>(), {}, &DoorClient::idle_since);
    if (idlest->idle_since() == kNever) return false;
    idlest->end();
    return true;
  }

  void serve(const ConnectionPtr& connection) {
    if (server_.connection_count() >= kClientsMax && !make_room()) {
      ports_.dropped("too_many", "as many scrapers are served as this agent bears",
                     connection->peer());
      return connection->shut();
    }
    server_.serve(std::make_shared<DoorClient>(house_, connection));
  }

  DoorOptions options_;
  DoorPorts ports_;
  AsioHttpServer server_;
  Address address_;
  asio::thread_pool scrapers_{kScrapers};
  std::unique_ptr<AsioBasicAuth> auth_;
  LoadedWebConfig loaded_;
  Instant look_at_{};
  std::vector<std::optional<FileStamp>> seen_;  // by the last look
  DoorClient::House house_;
  std::string text_;
  bool shows_passwords_ = false;
};

AsioMetricsDoor::AsioMetricsDoor(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
// What join() may throw means a broken system: the end of the process is right then.
// NOLINTNEXTLINE(bugprone-exception-escape)
AsioMetricsDoor::~AsioMetricsDoor() { impl_->stop(); }

Result<std::unique_ptr<AsioMetricsDoor>> AsioMetricsDoor::open(DoorOptions options,
                                                               DoorPorts ports) {
  auto impl = std::make_unique<Impl>(std::move(options), std::move(ports));
  if (Status opened = impl->open(); !opened) return tl::unexpected<Error>(opened.error());
  impl->start();
  return std::unique_ptr<AsioMetricsDoor>(new AsioMetricsDoor(std::move(impl)));
}

void AsioMetricsDoor::reload(Reloaded done) { impl_->reload(std::move(done)); }
Address AsioMetricsDoor::address() const { return impl_->address(); }
const std::string& AsioMetricsDoor::text() const { return impl_->text(); }
std::size_t AsioMetricsDoor::passwords_checked() const { return impl_->passwords_checked(); }
bool AsioMetricsDoor::shows_passwords() const { return impl_->shows_passwords(); }

}  // namespace muster::agent
