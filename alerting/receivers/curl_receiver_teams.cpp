// The receiver `msteamsv2_configs`: posts an Adaptive Card to a workflow of Microsoft Teams.
//
// Driver (YAML, templates; no IO).
#include <array>
#include <utility>

#include <nlohmann/json.hpp>

#include "alerting/receivers/curl_message_fields.h"
#include "alerting/receivers/curl_receiver_kind.h"
#include "alerting/receivers/wording.h"
#include "base/json_text.h"

namespace muster::alerting {
namespace {

using nlohmann::json;

constexpr std::size_t kTeamsBytesMax = 27'000;  // the limit is 28 KB for the whole message

constexpr std::array kTeamsDefaultTexts{
    DefaultText{"title", "msteamsv2.default.title"},
    DefaultText{"text", "msteamsv2.default.text"},
};

void read_teams(const YamlNode& from, AlertValues& values, Integration& out) {
  require_secret(from, "webhook_url", values.url(from, "webhook_url", out.url));
  values.texts(from, {"title", "text"}, out.texts);
}

// A TextRun does not render Markdown. A TextBlock does, and Go templates written for Alertmanager
// rely on that.
Status compose_teams(MessageTexts& texts, HttpMessage& message) {
  const auto block = [&](const char* key, json run) {
    if (texts.has(key) && is_go_template(texts.to().texts.at(key))) {
      run.update({{"type", "TextBlock"}, {"wrap", true}});
      return run;
    }
    run["type"] = "TextRun";
    return json{{"type", "RichTextBlock"}, {"inlines", json::array({std::move(run)})}};
  };
  HttpRequest& request = message.request;
  const json title =
      block("title", {{"text", cut_text(texts.field("title", "{{title}}"), kTitleBytesMax)},
                      {"weight", "Bolder"},
                      {"size", "Medium"},
                      {"color", texts.fires() ? "Attention" : "Good"}});
  const std::string words = texts.field("text", "{{text}}");
  for (std::size_t most = kTeamsBytesMax;
       request.body.empty() || request.body.size() > kTeamsBytesMax; most = most * 3 / 4) {
    const json card{
        {"$schema", "http://adaptivecards.io/schemas/adaptive-card.json"},
        {"type", "AdaptiveCard"},
        {"version", "1.2"},
        {"msteams", {{"width", "full"}}},
        {"body", json::array({title, block("text", {{"text", cut_text(words, most)}})})}};
    const json attachment{{"contentType", "application/vnd.microsoft.card.adaptive"},
                          {"content", card}};
    request.body = write_json({{"type", "message"}, {"attachments", json::array({attachment})}});
  }
  return {};
}

}  // namespace

const ReceiverKind kTeamsReceiver{
    .name = "msteamsv2",
    .read = read_teams,
    .compose = compose_teams,
    .default_texts = kTeamsDefaultTexts,
};

}  // namespace muster::alerting
