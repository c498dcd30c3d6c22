// The version of muster. This is the only place that defines it.
#pragma once

#define MUSTER_VERSION "0.13.0"
