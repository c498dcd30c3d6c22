#include "answers.h"

namespace muster::sim {
namespace {

using namespace agent;

template <class... Events>
bool is_one_of(const Event& event) {
  return (holds_alternative<Events>(event) || ...);
}

template <class Effect>
Answers answers_to(const Effect*) = delete;

#define ANSWERS(Kind, ...) \
  Answers answers_to(const Kind* /*kind*/) { return {#Kind, is_one_of<__VA_ARGS__>}; }
#define NO_ANSWER(Kind) \
  Answers answers_to(const Kind* /*kind*/) { return {#Kind}; }

// A driver delivers its events in order, so a row also lists the events that follow an answer.
ANSWERS(health::SendPacket, PacketArrived, GossipUnreachable)
ANSWERS(health::StartSync, SyncEnded)
ANSWERS(health::StartStreamPing, StreamPingConnected, StreamPingEnded)
ANSWERS(OpenStream, StreamReached, StreamOpened, NobodyListens, FrameArrived, StreamClosed)
ANSWERS(SendFrame, FrameArrived, StreamClosed)
ANSWERS(failover::SaveVote, LogDurable, LogHealth)
ANSWERS(failover::AppendLog, LogDurable, LogHealth)
ANSWERS(failover::PutSnapshot, LogDurable, LogHealth)
ANSWERS(EncodeSnapshot, SnapshotEncoded)
ANSWERS(InstallFacts, FactsStored)
ANSWERS(MakeCertificateRequest, CertificateRequestMade)
ANSWERS(StoreCertificate, CertificateStored)
ANSWERS(SaveInstance, InstanceSaved)
ANSWERS(StartProcess, ProcessStarted, ProcessNotStarted, ProcessChanged, ProcessExited)
ANSWERS(SignalProcess, ProcessExited)
ANSWERS(WatchProcess, ProcessChanged, ProcessExited)
ANSWERS(RunProbe, ProbeEnded)
ANSWERS(ReadOutput, OutputRead)
ANSWERS(RunHook, HookEnded)
ANSWERS(Guard, PauseFailed)
ANSWERS(HoldAddress, AddressChanged)
ANSWERS(WriteFiles, FilesWritten)
ANSWERS(configuration::UseAgentsConfig, AgentsConfigUsed)
ANSWERS(alerting::Deliver, DeliveryEnded)
ANSWERS(RunRules, RulesEvaluated)
ANSWERS(TakeSamples, SamplesTaken)
ANSWERS(BeginLeaving, LeaveRequested)
ANSWERS(WatchLinks, LinkChanged)
ANSWERS(RunPreflight, PreflightEnded)
ANSWERS(SetDownloads, Downloaded)
ANSWERS(health::RunCheck, health::CheckEnded)
ANSWERS(health::RunAction, health::ActionEnded)
ANSWERS(InspectDrains, DrainsInspected)
ANSWERS(WatchUnits, ComponentChanged)

NO_ANSWER(health::AnswerSync)
NO_ANSWER(health::AnswerStreamPing)
NO_ANSWER(CloseStream)
NO_ANSWER(ForgetStored)
NO_ANSWER(EndHook)
NO_ANSWER(WriteDone)
NO_ANSWER(ReadDone)
NO_ANSWER(AnswerRead)
NO_ANSWER(SaveClusterId)
NO_ANSWER(SaveMasters)
NO_ANSWER(RetireMaster)
NO_ANSWER(Notice)
NO_ANSWER(Measured)
NO_ANSWER(Halt)
NO_ANSWER(Unguard)
NO_ANSWER(DropAddress)
NO_ANSWER(SignalMainProcess)
NO_ANSWER(StoreConfigItems)
NO_ANSWER(configuration::SaveProbation)
NO_ANSWER(health::SaveChecks)
NO_ANSWER(EndConnections)
NO_ANSWER(SetCertificates)

#undef ANSWERS
#undef NO_ANSWER

template <class... Effects>
std::vector<Answers> rows_of(const Variant<Effects...>* /*all*/) {
  return {answers_to(static_cast<const Effects*>(nullptr))...};
}

}  // namespace

std::vector<Answers> awaited_answers() {
  std::vector<Answers> rows = rows_of(static_cast<const Effect*>(nullptr));
  std::erase_if(rows, [](const Answers& row) { return row.includes == nullptr; });
  return rows;
}

}  // namespace muster::sim
