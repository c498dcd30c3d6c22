// Reads `http_config` and `tls_config` in the alerting configuration: how to connect to a server.
//
// Driver (YAML). Each function records an error on the YAML node that causes it.
#pragma once

#include "alerting/alerting_config.h"
#include "alerting/receivers/yaml_alert_values.h"
#include "base/io/yaml_reader.h"

namespace muster::alerting {

void read_tls_config(const YamlNode& from, AlertValues& values, Transport& out);
void read_http_config(const YamlNode& from, AlertValues& values, Integration& out);

}  // namespace muster::alerting
