// Which version of muster is this? The one place that says so.
#pragma once

#define MUSTER_VERSION "0.11.0"
