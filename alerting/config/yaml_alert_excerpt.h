// Cuts an alerting configuration down to what is needed to send one alert.
//
// Driver (YAML); any thread. The result has the routes that the alert takes, with their receivers,
// escalations and time intervals, and also `alertmanagers` and the template files. Of `global` it
// has only the defaults that those receivers use. Group keys stay the same, and with them a pager's
// incidents.
#pragma once

#include <string>
#include <string_view>

#include "alerting/alert.h"
#include "base/error.h"

namespace muster::alerting {

// `text` is a stored configuration. The result contains its inline secrets. It is empty if the
// alert reaches nobody.
[[nodiscard]] Result<std::string> excerpt_for_alert(std::string_view text, const Labels& labels);

}  // namespace muster::alerting
