// What may an agent ask of the world? Everything, in one variant.
//
// The runtime carries these out in order and answers with Events (agent/core/node/node.h); the
// simulator does the same with fakes. Each effect's own header says what its answer is.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "agent/core/instance_effects.h"
#include "agent/core/streams.h"
#include "alerting/delivery.h"
#include "base/error.h"
#include "base/ip_address.h"
#include "base/model/cluster_state.h"
#include "base/model/command.h"
#include "base/model/raft_types.h"
#include "base/model/rpc.h"
#include "base/variant.h"
#include "configuration/config_probation.h"
#include "failover/consensus/raft_effects.h"
#include "health/checks/check_runner.h"
#include "health/membership/swim_types.h"

namespace muster::agent {

struct WriteDone {  // answers WriteRequested
  std::uint64_t request = 0;
  Result<Outcome> result;
};
struct ReadDone {  // answers ReadRequested
  std::uint64_t request = 0;
  std::int32_t status = 200;
  std::string body;
};
// What was asked may be answered from the newest view: it holds everything that was acknowledged
// before the question came.
struct AnswerRead {
  StreamId stream = 0;        // another agent asks: answer it with SendFrame(ReadReply)
  std::uint64_t request = 0;  // stream == 0: this one's own client asks
  rpc::Read read;
};
struct EncodeSnapshot {  // on another thread; answered by one SnapshotEncoded
  raft::Index index = 0;
  std::shared_ptr<const ClusterState> state;  // never null
};
struct SaveClusterId {  // durable some time soon; not answered
  std::string id;
};
struct SaveMasters {  // likewise: whom to ask after a restart
  std::vector<rpc::MasterAddress> masters;
};
struct InstallFacts {  // keys, authorities, revocations: answered by one FactsStored
  rpc::Facts facts;
};
struct MakeCertificateRequest {};  // with a new key; answered by one CertificateRequestMade
struct StoreCertificate {          // for that key; answered by one CertificateStored
  std::string certificate;         // PEM
};
struct RetireMaster {  // this node is no master any more: its log is put aside
  std::string why;
};
struct RunRules {    // from now on; answered by a RulesEvaluated for each measurement
  std::string text;  // alerting::AlertingConfig::for_nodes
};
struct StoreConfigItems {  // for the next agent of this boot; not answered
  ConfigUpdate update;
};
struct TakeSamples {  // these alone from now on; answered by a SamplesTaken each kSampleEvery
  SamplesWanted wanted;
};
struct WatchLinks {  // these alone from now on; answered by LinkChanged
  std::vector<std::string> interfaces;
};
struct RunPreflight {  // pulls its image, and starts nothing; answered by one PreflightEnded
  rpc::Preflight check;
  configuration::ConfigCache cache{};
  std::map<std::string, std::string> node{};  // configuration::node_names()
};
struct SetDownloads {  // these alone from now on; not answered
  std::vector<Prefetch> prefetches{};
  DownloadSecrets secrets{};  // of those, and of the instances of this node
  bool operator==(const SetDownloads&) const = default;
};
struct EndConnections {  // of this node, to a floating IP that has moved; not answered
  IpAddress ip;
  Duration moved_ago{};  // at least: a connection that has heard its peer since then is spared
};
// From now on, finds out which of these still get traffic from this node. Answered by a
// DrainsInspected whenever that changes.
struct InspectDrains {
  std::uint64_t round = 0;
  std::vector<Drain> items{};
};
struct SetCertificates {  // of routes, these alone from now on; not answered
  RouteCertificates certificates;
};
struct WatchUnits {                       // these alone from now on; answered by ComponentChanged
  std::vector<rpc::ExclusiveUnit> units;  // those whose lease this node does not have
};
struct BeginLeaving {};  // as if it had been told to stop; answered by LeaveRequested

enum class Level { Info, Warning, Error };
struct Subject {  // whom a line of the log is about; each is a field in systemd's journal
  // May hold a stranger's words.
  std::string workload{};   // empty, 0: it is about no such thing
  InstanceId instance = 0;  // of the workload
  NodeName node{};
};
[[nodiscard]] inline std::string instance_label(const Subject& about) {  // "instance 7 of web"
  return "instance " + std::to_string(about.instance) +
         (about.workload.empty() ? "" : " of " + about.workload);
}
struct Notice {  // one line for the log
  Level level = Level::Info;
  std::string text;
  Subject about{};
};
struct Measured {  // one observation or count of a metric of muster's own
  std::string metric;
  double value = 1;
  std::map<std::string, std::string> labels{};
};
struct Halt {  // this agent must not go on: exit with this code after saying why in one line
  int exit_code = 1;
  std::string why;
};

using Effect =
    Variant<health::SendPacket, health::StartSync, health::AnswerSync, health::StartStreamPing,
            health::AnswerStreamPing, OpenStream, SendFrame, CloseStream, failover::SaveVote,
            failover::AppendLog, failover::PutSnapshot, SaveInstance, ForgetStored, StartProcess,
            SignalProcess, WatchProcess, RunProbe, RunHook, EndHook, alerting::Deliver, WriteDone,
            ReadDone, AnswerRead, EncodeSnapshot, SaveClusterId, SaveMasters, InstallFacts,
            MakeCertificateRequest, StoreCertificate, RetireMaster, Notice, Measured, Halt, Guard,
            Unguard, HoldAddress, DropAddress, RunRules, WriteFiles, SignalMainProcess,
            StoreConfigItems, configuration::SaveProbation, configuration::UseAgentsConfig,
            TakeSamples, BeginLeaving, WatchLinks, RunPreflight, health::RunCheck,
            health::RunAction, health::SaveChecks, SetDownloads, EndConnections, ReadOutput,
            InspectDrains, SetCertificates, WatchUnits>;

}  // namespace muster::agent

extern template struct muster::VariantOperations<muster::agent::Effect>;
