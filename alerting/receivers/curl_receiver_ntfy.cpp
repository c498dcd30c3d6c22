// The receiver `ntfy_configs`: publishes a message to a topic.
//
// Driver (YAML, templates; no IO).
#include "alerting/receivers/curl_message_fields.h"
#include "alerting/receivers/curl_receiver_kind.h"
#include "alerting/receivers/wording.h"

namespace muster::alerting {
namespace {

constexpr std::size_t kNtfyBytesMax = 4096;

void read_ntfy(const YamlNode& from, AlertValues& values, Integration& out) {
  require_secret(from, "url", values.url(from, "url", out.url));
  values.texts(from, {"title", "message", "priority", "tags"}, out.texts);
}

Status compose_ntfy(MessageTexts& texts, HttpMessage& message) {
  HttpRequest& request = message.request;
  const bool urgent = texts.fires() && priority_of(texts.notification()) == Priority::Critical;
  const std::string priority =
      one_of(texts, "priority",
             {"1", "2", "3", "4", "5", "min", "low", "default", "high", "max", "urgent"},
             urgent ? "high" : "default");
  request.headers = {
      {"Content-Type", "text/plain; charset=utf-8"},
      {"Title", header_text(texts.field("title", "{{title}}"), " ")},
      {"Priority", priority},
      {"Tags",
       header_text(texts.field("tags", texts.fires() ? "warning" : "white_check_mark"), " ")}};
  // ntfy would turn a longer message into an attachment.
  request.body = cut_text(texts.field("message", "{{text}}"), kNtfyBytesMax - 1);
  return {};
}

}  // namespace

const ReceiverKind kNtfyReceiver{
    .name = "ntfy",
    .read = read_ntfy,
    .compose = compose_ntfy,
};

}  // namespace muster::alerting
