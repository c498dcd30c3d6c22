// The output relay as a standalone program, for tests that run without the agent binary.
#include "workloads/logs/posix_output_relay.h"

int main(int argc, char** argv) { return muster::workloads::relay_main(argc - 2, argv + 2); }
