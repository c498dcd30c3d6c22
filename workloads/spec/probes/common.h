// Lists the YAML keys of a probe, for both workloads and checks.
//
// Pure. Each key has one row, as in workloads/spec/workload_keys.h. yaml_probe.cpp uses the rows
// for reading, and probe_json.cpp uses them for writing.
#pragma once

#include "base/model/probe.h"

namespace muster::workloads {

template <class Options, class Keys>
void response_time_keys(Options& options, Keys& keys) {
  keys.duration("warnResponseTime", options.warn_time);
  keys.duration("maxResponseTime", options.max_time);
}

template <class Options, class Keys>
void certificate_keys(Options& options, Keys& keys) {
  keys.setting("verifyCertificate", options.verify_certificate);
  keys.text("caFile", options.ca_file);
  keys.text("serverName", options.server_name);
  keys.number("warnDays", options.warn_days);
  keys.number("failDays", options.fail_days);
  keys.secret("clientCertificate", options.client_certificate);
}

template <class Probe, class Options, class Keys>
void http_keys(Probe& probe, Options& options, Keys& keys) {
  if (!keys.url("url", probe)) {
    keys.text("path", probe.path);
    keys.lower("scheme", probe.scheme);
    keys.port("port", probe.port);
    keys.text("host", probe.host);
  }
  keys.upper("method", options.method);
  keys.headers("httpHeaders", probe.headers, options.secret_headers);
  keys.text_or_secret("body", options.payload, options.payload_secret);
  keys.setting("followRedirects", options.follow_redirects);
  keys.codes("status", options.status);
  keys.text("bodyMatches", options.pattern);
  keys.text("bodyNotMatches", options.forbidden_pattern);
  keys.codes("json", options.json_assertions);
  keys.codes("responseHeaders", options.header_assertions);
  keys.text_or_secret("proxy", options.proxy, options.proxy_secret);
}

template <class Probe, class Options, class Keys>
void dns_keys(Probe& probe, Options& options, Keys& keys) {
  keys.text("name", options.name);
  keys.upper("type", options.record_type);
  keys.text("server", probe.host);
  keys.port("port", probe.port);
  keys.flag("tcp", options.over_tcp);
  keys.codes("rcode", options.status);
  keys.text("expect", options.pattern);
}

// The keys nested under the probe's kind, such as those under `httpGet`.
template <class Probe, class Options, class Keys>
void kind_keys(Probe& probe, Options& options, Keys& keys) {
  const ProbeKind kind = probe.kind;
  if (kind == ProbeKind::Tcp || kind == ProbeKind::Grpc || kind == ProbeKind::Tls) {
    keys.port("port", probe.port);
    keys.text("host", probe.host);
  }
  switch (kind) {
    case ProbeKind::Http: http_keys(probe, options, keys); break;
    case ProbeKind::Tcp:
      keys.text("socket", options.file);
      keys.flag("tls", options.tls);
      keys.lower("starttls", options.starttls);
      keys.text_or_secret("send", options.payload, options.payload_secret);
      keys.text("expect", options.pattern);
      break;
    case ProbeKind::Exec: keys.command("command", probe.command); break;
    case ProbeKind::Grpc:
      keys.text("service", probe.service);
      keys.flag("tls", options.tls);
      break;
    case ProbeKind::Tls: keys.lower("starttls", options.starttls); break;
    case ProbeKind::Icmp:
      keys.text("host", probe.host);
      keys.number("count", options.packets);
      keys.loss("maxLoss", options.min_replies_percent);
      break;
    case ProbeKind::Dns: dns_keys(probe, options, keys); break;
    case ProbeKind::Unit: keys.unit("name", options.name); break;
    case ProbeKind::Process:
      keys.text("pidfile", options.file);
      keys.text("pattern", options.pattern);
      keys.percent("maxCpu", options.max_cpu_percent);
      keys.size("maxMemory", options.max_bytes);
      break;
    case ProbeKind::File:
      keys.text("path", options.file);
      keys.duration("maxAge", options.max_age);
      keys.size("minSize", options.min_bytes);
      keys.size("maxSize", options.max_bytes);
      break;
    case ProbeKind::Heartbeat:
      keys.text("schedule", options.schedule);
      keys.text("timeZone", options.time_zone);
      return;
  }
  if (is_local(kind)) return;
  response_time_keys(options, keys);
  keys.lower("ipFamily", options.ip_family);
  if (kind != ProbeKind::Icmp && kind != ProbeKind::Dns) certificate_keys(options, keys);
}

// The keys on the same level as the probe's kind.
template <class Probe, class Keys>
void timing_keys(Probe& probe, Keys& keys) {
  keys.seconds("initialDelaySeconds", probe.initial_delay);
  keys.seconds("periodSeconds", probe.period);
  keys.seconds("timeoutSeconds", probe.timeout);
  keys.count("successThreshold", probe.success_threshold);
  keys.count("failureThreshold", probe.failure_threshold);
}

}  // namespace muster::workloads
