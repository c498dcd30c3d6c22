#include "alerting/gotemplate/default_templates.h"

#include <array>
#include <string_view>

#include "alerting/gotemplate/characters.h"

namespace muster::alerting::gotemplate {
namespace {

struct DefaultTemplate {
  std::string_view names;  // separated by spaces; all have this body
  std::string_view body;
};

// Users redefine __subject, __alertmanagerURL, the lists and the titles to change every template
// that is built on them. These templates must therefore be called by name, and never inlined.
// Templates whose names start with "muster." are only helpers for the others.
constexpr auto kDefaultTemplates = std::to_array<DefaultTemplate>({
    {"__alertmanager", "Alertmanager"},
    {"__alertmanagerURL", R"({{ $.ExternalURL }}/#/alerts?receiver={{ urlquery .Receiver }})"},
    {"__subject", R"(
{{- $shared := .CommonLabels }}{{ $group := .GroupLabels -}}
[{{ toUpper .Status }}{{ if eq "firing" .Status }}:{{ len .Alerts.Firing }}{{ end -}}
] {{ join " " $group.Values }} {{ if lt (len $group) (len $shared) -}}
  ({{ join " " ($shared.Remove $group.Names).Values }})
{{- end }})"},
    {"__text_alert_list", R"(
{{- range $alert := . }}
  {{- println "Labels:" }}
  {{- range $alert.Labels.SortedPairs }}{{ println " -" .Name "=" .Value }}{{ end }}
  {{- println "Annotations:" }}
  {{- range $alert.Annotations.SortedPairs }}{{ println " -" .Name "=" .Value }}{{ end }}
  {{- println "Source:" $alert.GeneratorURL }}
{{- end }})"},
    {"__text_alert_list_markdown", R"(
{{- range $alert := . }}
  {{- println "\nLabels:" }}
  {{- range $alert.Labels.SortedPairs }}{{ println "  -" .Name "=" .Value }}{{ end }}
  {{- println "\nAnnotations:" }}
  {{- range $alert.Annotations.SortedPairs }}{{ println "  -" .Name "=" .Value }}{{ end }}
  {{- println "\nSource:" $alert.GeneratorURL }}
{{- end }}{{ println }})"},

    {"muster.annotations", R"({{ join " " .CommonAnnotations.Values }})"},
    {"muster.compact_lists", R"(
{{ with .Alerts.Firing }}{{ println "Alerts Firing:" }}{{ template "__text_alert_list" . }}{{ end }}
{{ with .Alerts.Resolved }}{{ println "Alerts Resolved:" }}{{ template "__text_alert_list" . }}
{{- end }})"},
    {"muster.lists telegram.default.message discord.default.message", R"(
{{ with .Alerts.Firing }}{{ println "\nAlerts Firing:" }}{{ template "__text_alert_list" . }}
{{ end }}
{{ with .Alerts.Resolved }}{{ println "\nAlerts Resolved:" }}{{ template "__text_alert_list" . }}
{{ end }}
)"},
    {"msteams.default.text msteamsv2.default.text jira.default.description mattermost.default.text",
     R"(
{{ with .Alerts.Firing }}{{ println "\n# Alerts Firing:" }}
{{- template "__text_alert_list_markdown" . }}
{{ end }}
{{ with .Alerts.Resolved }}{{ println "\n# Alerts Resolved:" }}
{{- template "__text_alert_list_markdown" . }}
{{ end }}
)"},
    {"opsgenie.default.description victorops.default.state_message",
     R"({{ template "muster.annotations" . }}{{ template "muster.compact_lists" . }})"},
    {"pushover.default.message sns.default.message webex.default.message",
     R"({{ template "muster.annotations" . }}{{ template "muster.lists" . }})"},
    {"wechat.default.message", R"({{ template "__subject" . }}
{{ template "muster.annotations" . }}{{ template "muster.compact_lists" . }}
{{ println "AlertmanagerUrl:" }}{{ template "__alertmanagerURL" . }})"},
    {"pagerduty.default.instances", R"({{ template "__text_alert_list" . }})"},

    {"discord.default.title email.default.subject jira.default.summary mattermost.default.title "
     "msteams.default.summary msteams.default.title msteamsv2.default.title "
     "opsgenie.default.message pagerduty.default.description pushover.default.title "
     "rocketchat.default.title slack.default.title sns.default.subject "
     "victorops.default.entity_display_name",
     R"({{ template "__subject" . }})"},
    {"mattermost.default.username pagerduty.default.client rocketchat.default.alias "
     "slack.default.username victorops.default.monitoring_tool",
     R"({{ template "__alertmanager" . }})"},
    {"mattermost.default.titlelink opsgenie.default.source pagerduty.default.clientURL "
     "pushover.default.url rocketchat.default.titlelink slack.default.titlelink",
     R"({{ template "__alertmanagerURL" . }})"},
    {"__description discord.default.content rocketchat.default.emoji rocketchat.default.iconurl "
     "rocketchat.default.text slack.default.callbackid slack.default.footer "
     "slack.default.iconemoji slack.default.iconurl slack.default.pretext slack.default.text "
     "wechat.default.agent_id wechat.default.to_party wechat.default.to_tag wechat.default.to_user",
     ""},
    {"slack.default.fallback", R"({{ template "slack.default.title" . }} | )"
                               R"({{ template "slack.default.titlelink" . }})"},
    {"mattermost.default.fallback", R"({{ template "mattermost.default.title" . }} | )"
                                    R"({{ template "mattermost.default.titlelink" . }})"},
    {"slack.default.color mattermost.default.color",
     R"({{ or (and (eq "firing" .Status) "danger") "good" }})"},

    {"muster.priority", R"(
{{- $worst := "" }}
{{- range . }}
  {{- if eq "critical" .Labels.severity }}{{ $worst = "High" }}{{ break }}{{ end }}
  {{- if eq "warning" .Labels.severity }}{{ $worst = "Medium" }}{{ end }}
  {{- if eq "info" .Labels.severity }}{{ $worst = or $worst "Low" }}{{ end }}
{{- end }}{{ $worst }})"},
    {"jira.default.priority", R"(
{{- $rated := .Alerts.Resolved }}{{ $firing := .Alerts.Firing }}
{{- range $firing }}
  {{- if eq .Labels.severity "critical" "warning" "info" }}{{ $rated = $firing }}{{ end }}
{{- end }}{{ template "muster.priority" $rated }})"},

    {"muster.html_alerts", R"({{ range . }}
<table style="border-collapse: collapse; margin: 0 0 16px 0">
{{- range .Annotations.SortedPairs }}
<tr><th align="left" valign="top" style="padding: 2px 16px 2px 0">{{ .Name }}</th>
<td style="white-space: pre-wrap">{{ .Value }}</td></tr>
{{- end }}
{{- range .Labels.SortedPairs }}
<tr><td valign="top" style="padding: 2px 16px 2px 0; color: #555">{{ .Name }}</td>
<td>{{ .Value }}</td></tr>
{{- end }}
<tr><td colspan="2" style="color: #555">Started {{ .StartsAt.Format "2006-01-02 15:04:05 MST" }}
{{- with .GeneratorURL }} &middot; <a href="{{ . }}">Source</a>{{ end }}</td></tr>
</table>
{{- end }})"},
    {"email.default.html", R"(<!DOCTYPE html>
<html>
<head>
<meta charset="utf-8">
<title>{{ template "__subject" . }}</title>
</head>
<body style="font-family: sans-serif; font-size: 14px; color: #222">
<h2>{{ template "__subject" . }}</h2>
{{- with .Alerts.Firing }}
<h3 style="color: #b42318">{{ len . }} firing</h3>{{ template "muster.html_alerts" . }}
{{- end }}
{{- with .Alerts.Resolved }}
<h3 style="color: #067647">{{ len . }} resolved</h3>{{ template "muster.html_alerts" . }}
{{- end }}
{{- if .ExternalURL }}
<p><a href="{{ template "__alertmanagerURL" . }}">Show all alerts</a></p>
{{- end }}
</body>
</html>
)"},
});

}  // namespace

std::string default_templates() {
  std::string source;
  for (auto [names, body] : kDefaultTemplates) {
    do {
      const std::string_view name = take_while(names, [](char c) { return c != ' '; });
      source.append("{{ define \"").append(name).append("\" }}").append(body).append("{{ end }}\n");
    } while (take_prefix(names, " "));
  }
  return source;
}

}  // namespace muster::alerting::gotemplate
