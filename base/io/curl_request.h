// What is one HTTP request to libcurl? A handle with everything that the handle points to.
//
// A driver (libcurl), shared by run() and CurlTransfers; nobody else needs it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <curl/curl.h>

#include "base/io/curl_transfers.h"
#include "base/io/receive_window.h"

namespace muster {

// Before the first handle of any kind; any thread, any number of times.
void initialise_curl();

// CURLOPT_SSLVERSION for HttpRequest::tls_min and tls_max.
[[nodiscard]] long curl_tls_versions(int least, int most);

// Not thread-safe; one thread at a time.
class CurlRequest {
 public:
  // Sets `proxy` and `no_proxy` for the request's URL: at first, and after each redirect.
  using ChooseProxy = std::function<void(HttpRequest&)>;

  CurlRequest(std::uint64_t id, HttpRequest request, ChooseProxy choose_proxy = {});
  CurlRequest(const CurlRequest&) = delete;  // libcurl keeps pointers into it
  CurlRequest& operator=(const CurlRequest&) = delete;

  // The whole request with its redirects, on the calling thread.
  [[nodiscard]] HttpOutcome perform();

  // False when the request cannot be made; the outcome then says why.
  bool prepare();
  // The handle ended with `code`. True: run it again, it now points at a redirect's target.
  bool finish(CURLcode code);
  void fail(std::string why) { outcome_.error = std::move(why); }
  // The same for a request that nobody was asked.
  void refuse(std::string why);
  // Once, when a 2xx answer's headers are there and its request wants no more.
  [[nodiscard]] std::optional<HttpOutcome> take_early_outcome();

  [[nodiscard]] CURL* easy() const { return easy_.get(); }
  [[nodiscard]] std::uint64_t id() const { return id_; }
  [[nodiscard]] HttpOutcome take_outcome() { return std::move(outcome_); }

 private:
  struct EasyDeleter {
    void operator()(CURL* easy) const { curl_easy_cleanup(easy); }
  };
  struct ListDeleter {
    void operator()(curl_slist* list) const { curl_slist_free_all(list); }
  };

  static std::size_t on_header(char* bytes, std::size_t size, std::size_t count, void* self);
  static std::size_t on_body(char* bytes, std::size_t size, std::size_t count, void* self);
  static int on_socket(void* self, curl_socket_t made, curlsocktype purpose);
  static CURLcode on_tls_context(CURL* easy, void* context, void* self);
  static int close_socket(void* self, curl_socket_t socket);
  static int on_progress(void* self, curl_off_t, curl_off_t, curl_off_t, curl_off_t);
  template <class Value>
  void set(CURLoption option, Value value) {
    const CURLcode code = curl_easy_setopt(easy_.get(), option, value);
    if (refused_ == CURLE_OK) refused_ = code;
  }
  bool set_headers();
  void note_header(std::string_view line);
  void set_method();
  void set_tls();
  void set_proxy();
  void limit_window(std::size_t received);
  bool follow();
  [[nodiscard]] bool may_follow(const std::string& target) const;
  [[nodiscard]] bool stays_in_domain(const std::string& target);  // on another host
  void note_status();                // into outcome_, with what belongs to it
  [[nodiscard]] int status() const;  // 0: none has come
  [[nodiscard]] bool ended_by_closing(CURLcode code) const;
  [[nodiscard]] bool good() const;              // the answer's status is 2xx
  [[nodiscard]] bool no_room(int error) const;  // on this machine, for a connection
  void note_certificates();
  void note_times();
  [[nodiscard]] bool follow_anywhere(const std::string& target);  // false: it may not
  void fail_with(CURLcode code);

  std::uint64_t id_;
  HttpRequest request_;
  ChooseProxy choose_proxy_;
  HttpOutcome outcome_;
  std::array<char, CURL_ERROR_SIZE> error_{};
  std::unique_ptr<curl_slist, ListDeleter> headers_;
  std::unique_ptr<curl_slist, ListDeleter> connect_to_;
  std::unique_ptr<curl_slist, ListDeleter> proxy_headers_;
  std::size_t header_bytes_ = 0;
  bool headers_ended_ = false;
  bool too_many_headers_ = false;
  bool enough_ = false;  // its status is, and nobody was told yet
  int redirects_ = 0;
  std::string first_host_;  // from the first redirect on
  bool had_socket_ = false;
  std::vector<curl_socket_t> sockets_;  // that are open, with HttpRequest::limits_window
  std::optional<ReceiveWindow> window_;
  Duration given_;                           // request_.timeout before any redirect
  CURLcode refused_ = CURLE_OK;              // the first option that libcurl did not take
  std::unique_ptr<CURL, EasyDeleter> easy_;  // last: its destructor may use what is above
};

}  // namespace muster
