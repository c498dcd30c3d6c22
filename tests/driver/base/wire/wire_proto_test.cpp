// Tests that the codec's field lists in C++ agree with base/wire/wire.proto.
#include <fstream>
#include <map>
#include <regex>
#include <set>
#include <string>

#include <gtest/gtest.h>

#include "base/wire/frame_fields.h"
#include "base/wire/gossip_fields.h"
#include "base/wire/protobuf_codec.h"
#include "base/wire/protobuf_engine.h"
#include "base/wire/wire.pb.h"
#include "tests/driver/base/wire/random_values.h"

namespace muster::protobuf {
namespace {

struct ProtoField {
  std::string type;
  std::string name;
  bool repeated = false;
};
using Messages = std::map<std::string, std::map<std::size_t, ProtoField>>;

Messages read_wire_proto() {
  const std::regex begins(R"(^message (\w+) \{.*)");
  const std::regex field(R"(^ +(repeated |optional )?(\w+) (\w+) = (\d+);.*)");
  Messages messages;
  std::string message;
  std::ifstream file(WIRE_PROTO);
  std::smatch found;
  for (std::string line; std::getline(file, line);) {
    if (std::regex_match(line, found, begins)) message = found[1];
    if (!line.empty() && line[0] == '}') message.clear();
    if (message.empty() || !std::regex_match(line, found, field)) continue;
    messages[message][std::stoul(found[4])] = {found[2], found[3], found[1] == "repeated "};
  }
  return messages;
}

class Comparison {
 public:
  void compare(const Shape& shape, const std::string& message) {
    if (!done_.insert(message).second) return;
    const auto& declared = messages_.at(message);
    for (std::size_t number = 1; number < shape.fields.size(); ++number) {
      const Expected& listed = shape.fields[number];
      const auto field = declared.find(number);
      SCOPED_TRACE(message + ", field " + std::to_string(number));
      ASSERT_EQ(listed.form != Form::Unknown, field != declared.end());
      if (field == declared.end()) continue;
      const auto& [type, name, repeated] = field->second;
      EXPECT_EQ(listed.one_of ? name : std::string(listed.name), name);
      EXPECT_TRUE(!repeated || listed.most > 1) << "it is repeated";
      const bool submessage = messages_.contains(type);
      const Form form = submessage || type == "bytes" ? Form::Bytes
                        : type == "fixed64"           ? Form::Fixed64
                                                      : Form::Varint;
      EXPECT_EQ(listed.form, form) << type;
      ASSERT_EQ(listed.inside != nullptr, submessage) << type;
      if (submessage) compare(*listed.inside, type);
    }
    EXPECT_LT(declared.rbegin()->first, shape.fields.size()) << message << " has more fields";
  }
  void expect_all() const { EXPECT_EQ(done_.size(), messages_.size()); }

 private:
  Messages messages_ = read_wire_proto();
  std::set<std::string> done_;
};

TEST(WireProto, DeclaresTheSameFieldsAsTheFieldLists) {
  Comparison comparison;
  comparison.compare(ShapeOf<gossip::Packet, gossip::Packet, NoKey>::kShape, "Packet");
  comparison.compare(ShapeOf<gossip::Sync, gossip::Sync, NoKey>::kShape, "Sync");
  comparison.compare(ShapeOf<rpc::Frame, rpc::Frame, NoKey>::kShape, "Frame");
  comparison.compare(ShapeOf<ClusterState, ClusterState, StoredRequests>::kShape, "ClusterState");
  comparison.compare(ShapeOf<StoredAssignment, rpc::Assignment, std::uint32_t>::kShape,
                     "StoredAssignment");
  comparison.compare(ShapeOf<StoredCheck, StoredCheck, NoKey>::kShape, "StoredCheck");
  comparison.expect_all();
}

// libprotobuf, which knows only wire.proto, must parse the bytes and write the same bytes again.
template <class Wire>
void expect_same_bytes(const std::string& bytes) {
  Wire message;
  ASSERT_TRUE(message.ParseFromString(bytes));
  EXPECT_EQ(message.SerializeAsString(), bytes);
}

TEST(WireProto, LibprotobufReproducesTheEncodedBytes) {
  Rng rng(20261224);
  RandomValues random(rng);
  const Codec codec = protobuf_codec();
  for (int round = 0; round < 100; ++round) {
    expect_same_bytes<wire::Packet>(encode(random.packet()));
    expect_same_bytes<wire::Sync>(encode(random.sync()));
    expect_same_bytes<wire::StoredAssignment>(encode(random.assignment()));
    for (std::size_t i = 0; i < RandomValues::kCommands; ++i) {
      expect_same_bytes<wire::Command>(codec.encode_command(random.command(i)));
    }
    for (std::size_t i = 0; i < RandomValues::kFrames; ++i) {
      expect_same_bytes<wire::Frame>(encode(random.frame(i)));
    }
    ClusterState state = random.state();
    state.kv.clear();  // muster writes `kv` last, out of field number order
    expect_same_bytes<wire::ClusterState>(codec.encode_state(state));
  }
}

}  // namespace
}  // namespace muster::protobuf
