#include "base/model/remembered_requests.h"

#include <array>
#include <utility>
#include <vector>

#include "base/copy_on_write.h"
#include "base/packing.h"

namespace muster {
namespace {

constexpr std::size_t kPerPage = 64;
constexpr int kLevels = 4;  // depth of the index tree
constexpr std::size_t kBranches = 8;

std::uint32_t hash_of(std::string_view id) {
  const std::uint64_t hash = fnv1a64(id);
  return static_cast<std::uint32_t>(hash ^ (hash >> 32));
}

std::size_t branch(std::uint32_t hash, int level) { return (hash >> (3 * level)) % kBranches; }

// A page holds kPerPage records, each encoded as its difference from the previous record. Most IDs
// end in random hexadecimal digits, which take half a byte each.
constexpr std::string_view kHexDigits = "0123456789abcdef";

class PageWriter {
 public:
  void add(const RequestRecord& record) {
    const std::string_view id = record.id;
    const std::size_t pairs = (id.size() - (id.find_last_not_of(kHexDigits) + 1)) / 2;
    const std::string_view stem = id.substr(0, id.size() - 2 * pairs);
    text(stem, last_.id);
    out_.number(pairs);
    for (std::size_t i = stem.size(); i < id.size(); i += 2)
      out_.byte(kHexDigits.find(id[i]) << 4 | kHexDigits.find(id[i + 1]));
    out_.number(record.index - last_.index);
    out_.number(record.done_ms - last_.done_ms);
    out_.number(record.token);
    out_.number(record.asked);
    text(record.text, last_.text);
    out_.byte(!record.error ? 0 : record.error->precondition_failed ? 2 : 1);
    if (record.error) {
      out_.number(static_cast<std::uint64_t>(record.error->code));
      text(record.error->text, last_.error ? last_.error->text : "");
    }
    last_ = record;
  }
  [[nodiscard]] const std::string& bytes() const { return out_.bytes(); }

 private:
  void text(std::string_view value, std::string_view before) {
    const auto same =
        static_cast<std::size_t>(std::ranges::mismatch(value, before).in1 - value.begin());
    out_.number(same);
    out_.text(value.substr(same));
  }

  Packer out_;
  RequestRecord last_;
};

class PageReader {
 public:
  explicit PageReader(std::string_view page) : in_(page) {}

  const RequestRecord& next() {  // valid until the next call
    text(record_.id);
    for (const char packed : in_.take(in_.number())) {
      const auto pair = static_cast<unsigned char>(packed);
      record_.id += kHexDigits[pair >> 4];
      record_.id += kHexDigits[pair & 15];
    }
    record_.index += in_.number();
    record_.done_ms += in_.number();
    record_.token = in_.number();
    record_.asked = in_.number();
    text(record_.text);
    if (const std::uint64_t failure = in_.number(); failure == 0) {
      record_.error.reset();
    } else {
      Error& error = record_.error ? *record_.error : record_.error.emplace();
      error.precondition_failed = failure == 2;
      error.code = static_cast<Code>(in_.number());
      text(error.text);
    }
    return record_;
  }

 private:
  void text(std::string& value) {
    value.resize(in_.number());
    value += in_.text();
  }

  Unpacker in_;
  RequestRecord record_;
};

}  // namespace

// A node of the index, which is a tree over the bits of an ID's hash. A change clones the path to
// its leaf. The tree has few branches and wide leaves, because copying a shared pointer also writes
// to its target, and so costs more than copying a number. A leaf drops forgotten requests the next
// time a request is added to it.
struct RememberedRequests::Node {
  struct Place {
    std::uint32_t hash;
    std::uint32_t position;  // only the low bits; a lookup compares the ID anyway

    // Returns 1 for the newest request. `next` is the position of the next request.
    [[nodiscard]] std::uint32_t age(std::uint64_t next) const {
      return static_cast<std::uint32_t>(next) - position;
    }
  };
  std::array<std::shared_ptr<Node>, kBranches> below;  // null for an empty branch
  std::vector<Place> places;                           // only in a leaf
};

RequestRecord RememberedRequests::at(std::size_t rank) const {
  const std::uint64_t position = first_ + rank;
  if (position / kPerPage >= pages_.next()) return unpacked_.at(position);
  PageReader reader(*pages_.at(position / kPerPage));
  for (std::size_t skipped = 0; skipped < position % kPerPage; ++skipped) reader.next();
  return reader.next();
}

void RememberedRequests::for_each(const std::function<void(const RequestRecord&)>& visit) const {
  std::size_t forgotten = first_ % kPerPage;
  const auto take = [&](const RequestRecord& record) {
    if (forgotten == 0) return visit(record);
    --forgotten;
  };
  for (const auto& page : pages_) {
    PageReader reader(*page);
    for (std::size_t slot = 0; slot < kPerPage; ++slot) take(reader.next());
  }
  for (const RequestRecord& record : unpacked_) take(record);
}

std::optional<RequestRecord> RememberedRequests::find(std::string_view id) const {
  const std::uint32_t hash = hash_of(id);
  const Node* node = index_.get();
  for (int level = 0; level < kLevels && node != nullptr; ++level)
    node = node->below[branch(hash, level)].get();
  if (node == nullptr) return std::nullopt;
  for (const Node::Place& place : node->places) {
    const std::uint32_t age = place.age(next());
    if (place.hash != hash || age == 0 || age > size()) continue;
    if (RequestRecord request = at(size() - age); request.id == id) return request;
  }
  return std::nullopt;
}

void RememberedRequests::remember(RequestRecord record, std::size_t most) {
  append(std::move(record));
  while (size() > most) forget_oldest();
}

void RememberedRequests::remember(RequestRecord record, WallTime when, std::size_t most,
                                  std::uint64_t kept_ms, std::size_t in_burst) {
  clock_.advance(when);
  record.done_ms = clock_.ms;
  append(std::move(record));
  while (size() > most && (size() > in_burst || clock_.ms - oldest_done_ms() >= kept_ms))
    forget_oldest();
}

bool RememberedRequests::operator==(const RememberedRequests& other) const {
  if (clock_ != other.clock_ || size() != other.size()) return false;
  if (first_ == other.first_ && pages_ == other.pages_ && unpacked_ == other.unpacked_) return true;
  std::vector<RequestRecord> own;
  for_each([&](const RequestRecord& record) { own.push_back(record); });
  std::size_t rank = 0;
  bool same = true;
  other.for_each([&](const RequestRecord& record) { same = same && own[rank++] == record; });
  return same;
}

// Once the list is full, every request calls this, so the times of the first page are cached.
std::uint64_t RememberedRequests::oldest_done_ms() {
  const std::uint64_t page = first_ / kPerPage;
  if (page >= pages_.next()) return unpacked_.at(first_).done_ms;
  if (!first_page_times_) {
    std::vector<std::uint64_t> times(kPerPage);
    PageReader reader(*pages_.at(page));
    for (std::uint64_t& time : times) time = reader.next().done_ms;
    first_page_times_ = std::move(times);
  }
  return (*first_page_times_)[first_ % kPerPage];
}

void RememberedRequests::append(RequestRecord record) {
  add_to_index(record.id);
  unpacked_.push_back(std::move(record));
  if (unpacked_.size() < kPerPage) return;
  PageWriter page;
  for (const RequestRecord& one : unpacked_) page.add(one);
  pages_.push_back(std::make_shared<const std::string>(page.bytes()));
  unpacked_.clear();
}

void RememberedRequests::add_to_index(std::string_view id) {
  const std::uint32_t hash = hash_of(id);
  Node* node = &unshare(index_);
  for (int level = 0; level < kLevels; ++level) node = &unshare(node->below[branch(hash, level)]);
  std::erase_if(node->places, [&](const Node::Place& place) { return place.age(next()) > size(); });
  node->places.reserve(node->places.size() + 1);  // push_back() would double the capacity
  node->places.push_back({hash, static_cast<std::uint32_t>(next())});
}

void RememberedRequests::forget_oldest() {
  if (++first_ % kPerPage != 0) return;
  pages_.pop_front();
  first_page_times_.reset();
}

}  // namespace muster
