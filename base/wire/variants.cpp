// Instantiates the operations of the model's large variants (base/variant.h), so that they are
// compiled only once.
#include "base/model/command.h"
#include "base/model/raft_types.h"
#include "base/model/rpc.h"
#include "base/variant.h"

template struct muster::VariantOperations<muster::CommandBody>;
template struct muster::VariantOperations<muster::rpc::Frame>;
template struct muster::VariantOperations<muster::raft::Message>;
