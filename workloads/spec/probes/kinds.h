// Maps each probe kind to the struct that has its keys and rules.
//
// Pure. A kind without a case does not compile.
#pragma once

#include "base/model/probe.h"
#include "workloads/spec/probes/dns.h"
#include "workloads/spec/probes/exec.h"
#include "workloads/spec/probes/file.h"
#include "workloads/spec/probes/grpc.h"
#include "workloads/spec/probes/heartbeat.h"
#include "workloads/spec/probes/http.h"
#include "workloads/spec/probes/icmp.h"
#include "workloads/spec/probes/process.h"
#include "workloads/spec/probes/tcp.h"
#include "workloads/spec/probes/tls.h"
#include "workloads/spec/probes/unit.h"

namespace muster::workloads {

// Calls `visit` with a value of the kind's struct.
template <class Visit>
void with_probe_syntax(ProbeKind kind, const Visit& visit) {
  switch (kind) {
    case ProbeKind::Http: return visit(HttpSyntax{});
    case ProbeKind::Tcp: return visit(TcpSyntax{});
    case ProbeKind::Exec: return visit(ExecSyntax{});
    case ProbeKind::Grpc: return visit(GrpcSyntax{});
    case ProbeKind::Tls: return visit(TlsSyntax{});
    case ProbeKind::Icmp: return visit(IcmpSyntax{});
    case ProbeKind::Dns: return visit(DnsSyntax{});
    case ProbeKind::Unit: return visit(UnitSyntax{});
    case ProbeKind::Process: return visit(ProcessSyntax{});
    case ProbeKind::File: return visit(FileSyntax{});
    case ProbeKind::Heartbeat: return visit(HeartbeatSyntax{});
  }
}

}  // namespace muster::workloads
