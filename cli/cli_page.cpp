// `muster page`: serves an agent's web UI on a local port, using the command line's credentials.
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <memory>
#include <thread>
#include <utility>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "agent/http/civetweb_ui_proxy.h"
#include "api/web_ui.h"
#include "cli/cli_agent.h"
#include "cli/cli_answers.h"
#include "cli/cli_groups.h"

namespace muster::agent {
namespace {

Exit serve_page(const Target& target, std::uint16_t port) {
  if (page_digest().empty()) {
    return complain({Code::NotFound, "this muster was built without the web UI (MUSTER_PAGE=OFF)"},
                    Exit::Failed);
  }
  // Test the agent first, so that the terminal shows the errors that the browser would get: missing
  // read permission, or an agent without the web UI.
  const auto ask = [&](const char* path) {
    return AgentClient(target).download(path, std::size_t{1} << 20, std::chrono::seconds(8));
  };
  auto answer = ask("/v1/masters");
  // The web UI is useful even without a quorum.
  if (answer || exit_of(answer.error().code) == Exit::Unavailable) answer = ask("/");
  if (!answer) return complain(answer.error(), exit_of(answer.error().code));
  CivetwebUiProxy::Ports ports;
  ports.request = [target](const char* method, const std::string& path) {
    return request_to(target, method, path);
  };
  ports.invite = [target, first = true](const std::string& address) mutable {
    std::fputs(std::exchange(first, false)
                   ? "Open this address; it works once. Ctrl-C closes the web UI.\n"
                   : "That address has been used. For another tab:\n",
               stderr);
    say_outcome(target, {{"url", address}}, address + "\n");
    std::fflush(stdout);
  };
  const auto proxy = CivetwebUiProxy::open(port, std::move(ports));
  if (!proxy) return complain(proxy.error(), Exit::Failed);
  // until a signal kills the process
  while (true) std::this_thread::sleep_for(std::chrono::hours(1));
}

}  // namespace

void add_page(CLI::App& app, Chosen& chosen) {
  const auto port = std::make_shared<std::uint16_t>(0);
  add_command(app, chosen, "page", "Open the web UI through a local address",
              [port](const Target& target) { return serve_page(target, *port); })
      ->add_option("--port", *port, "on 127.0.0.1; default: any that is free")
      ->type_name("PORT");
}

}  // namespace muster::agent
