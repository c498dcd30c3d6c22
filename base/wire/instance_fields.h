// The encoding of the small values that describe an instance (base/wire/fields.h).
#pragma once

#include "base/model/cluster_state.h"
#include "base/wire/fields.h"

namespace muster::protobuf {

ENUMERATORS(Wanted, Run, Stop);
ENUMERATORS(StartPermit, NotNeeded, Withheld, Given);
ENUMERATORS(Standing, Standby, Promoting, Active, Demoting, Unfit);
ENUMERATORS(Cause,
            Unknown,
            Unready,
            CrashLoop,
            StartFailed,
            GivenUp,
            NodeUnfit,
            NodeLost,
            NodeLeaving,
            Drained,
            RuledOut,
            NodeRemoved,
            Preempted,
            Rebalanced,
            NewRevision,
            RevisionFailed,
            Surplus,
            Deleted,
            RunEnded);
MESSAGE(Fencing, "fencing", field(1, "switches", &T::switches));

}  // namespace muster::protobuf
