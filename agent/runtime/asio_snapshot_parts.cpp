#include "agent/runtime/asio_snapshot_parts.h"

#include <charconv>
#include <utility>

#include "agent/http/handlers.h"
#include "agent/net/posix_clock.h"
#include "api/api.h"

namespace muster::agent {
namespace {

constexpr std::size_t kPartBytes = std::size_t{512} << 10;
constexpr Duration kUnreadFor = std::chrono::seconds(20);

}  // namespace

void AsioSnapshotParts::answer(const std::string& query, const std::shared_ptr<const View>& view,
                               const AsioApiWorker::Done& done) {
  if (const std::size_t slash = query.find('/'); slash != query.npos) {
    std::size_t offset = 0;
    std::from_chars(query.data() + slash + 1, query.data() + query.size(), offset);
    return done(part_of(query.substr(0, slash), offset));
  }
  if (view->master == nullptr) return done(no_coordinator(*view));
  if (encoder_.full() || std::ssize(kept_) >= kAtOnceMax)
    return done(problem(503, "busy", "other snapshots are being saved", "try again in a minute"));
  encoder_.run(
      [view] {
        Result<std::string> bytes = snapshot_of(*view);
        return bytes ? ApiResponse{200, "", std::move(*bytes)} : problem(bytes.error());
      },
      [this, done, index = std::to_string(view->master->state->index)](ApiResponse encoded) {
        if (encoded.status != 200) return done(std::move(encoded));
        Kept& kept = kept_[index];
        if (kept.readers++ == 0) kept.bytes = std::move(encoded.body);
        done(part_of(index, 0));
      });
}

ApiResponse AsioSnapshotParts::part_of(const std::string& index, std::size_t offset) {
  const auto found = kept_.find(index);
  if (found == kept_.end() || offset > found->second.bytes.size())
    return problem(Error{Code::Unavailable, "the coordinator has changed meanwhile"}, "try again");
  Kept& kept = found->second;
  kept.read_at = control_now();
  ApiResponse part{200, std::string(kBytesType), kept.bytes.substr(offset, kPartBytes)};
  if (part.body.empty() && --kept.readers == 0) kept_.erase(found);
  return std::move(part).with(kIndexHeader, index);
}

void AsioSnapshotParts::expire(Instant now) {
  std::erase_if(kept_, [&](const auto& one) { return now - one.second.read_at > kUnreadFor; });
}

}  // namespace muster::agent
