// The relay of output as a program of its own, for tests that have no agent's binary.
#include "workloads/logs/posix_output_relay.h"

int main(int argc, char** argv) { return muster::workloads::relay_main(argc - 2, argv + 2); }
