// `muster alerts render`: renders a Go template for notifications, without an agent.
#include <memory>
#include <vector>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "agent/config/posix_alert_attachment.h"
#include "agent/net/posix_clock.h"
#include "alerting/gotemplate/re2_environment.h"
#include "alerting/gotemplate/templates.h"
#include "cli/cli_agent.h"
#include "cli/cli_alerts.h"
#include "cli/cli_answers.h"

namespace muster::agent {
namespace {

namespace go = alerting::gotemplate;

struct RenderArguments {
  std::string text;
  std::vector<std::string> patterns;
  std::string data;
  bool html = false;
};

alerting::Notification example_notification(WallTime now) {
  using namespace std::chrono_literals;
  alerting::Notification notification;
  notification.receiver = "ops";
  notification.group_labels = {{"alertname", "MemoryLow"}};
  notification.group_key = alerting::group_key(notification.group_labels);
  notification.external_url = "http://muster.example.org:7948";
  notification.at = now;
  for (const std::string node : {"n1", "n2"}) {
    const alerting::Alert alert{{{"alertname", "MemoryLow"},
                                 {"cluster", "example"},
                                 {"instance", node},
                                 {"node", node},
                                 {"severity", "warning"}},
                                {{"summary", node + " is low on memory"},
                                 {"description", node + " uses more than 90% of its memory."}},
                                now - 10min};
    const bool fires = notification.alerts.empty();
    notification.alerts.push_back(
        {alert, fingerprint(alert.labels), fires, fires ? WallTime{} : now});
  }
  return notification;
}

Result<go::Templates> read_template_files(const std::vector<std::string>& patterns) {
  go::Templates templates;
  for (const std::string& pattern : patterns) {
    const std::vector<std::string> paths = files_matching(pattern);
    if (paths.empty()) return fail(Code::NotFound, "no file matches " + pattern);
    for (const std::string& path : paths) {
      const Status added = read_input(path).and_then([&](const std::string& source) {
        return templates.add(path.substr(path.rfind('/') + 1), source);  // npos + 1 is 0
      });
      if (!added) return tl::unexpected(added.error());
    }
  }
  return templates;
}

Exit render_template(const Target& target, const RenderArguments& from) {
  const WallTime now = wall_now();
  const Result<go::Templates> templates = read_template_files(from.patterns);
  if (!templates) return complain(templates.error(), Exit::BadConfiguration);
  const Result<go::Data> data = from.data.empty()
                                    ? Result<go::Data>(go::Data::of(example_notification(now)))
                                    : read_input(from.data).and_then([](const std::string& json) {
                                        return go::Data::from_json(json);
                                      });
  if (!data) return complain(data.error(), Exit::BadConfiguration);
  const Result<std::string> text =
      templates->render("text", from.text, *data, go::environment_at(now),
                        from.html ? go::Format::Html : go::Format::Text);
  if (!text) return complain(text.error(), Exit::BadConfiguration);
  return say_outcome(target, {{"text", *text}}, *text);
}

}  // namespace

void add_alert_render(CLI::App& alerts, Chosen& chosen) {
  const auto from = std::make_shared<RenderArguments>();
  CLI::App* command = add_word_alone(
      alerts, chosen, "render", "Render a Go template for notifications, without an agent",
      [from](const Target& target) { return render_template(target, *from); });
  command->add_option("--template-text", from->text, "the template, as in a receiver")->required();
  command
      ->add_option("--template", from->patterns,
                   "a file with definitions, or a glob; may be repeated")
      ->type_name("FILE");
  command
      ->add_option("--data", from->data,
                   "JSON as a webhook gets it, in place of an example; - is standard input")
      ->type_name("FILE");
  command->add_flag("--html", from->html, "escape values as in HTML mail");
}

}  // namespace muster::agent
