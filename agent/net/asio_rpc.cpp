#include "agent/net/asio_rpc.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>
#include <vector>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>

#include "agent/net/asio_backlog.h"
#include "agent/net/asio_connection.h"
#include "agent/net/framed_stream.h"
#include "agent/net/posix_clock.h"
#include "agent/net/posix_socket.h"
#include "base/io/asio_resolver.h"
#include "base/io/asio_sockets.h"
#include "base/wire/protobuf_codec.h"
#include "identity/openssl_tls.h"

namespace muster::agent {
namespace {

using asio::ip::tcp;

constexpr std::size_t kReadMax = std::size_t{64} << 10;
constexpr std::size_t kIdleBufferMax = 1024;
constexpr int kReadsInARow = 16;               // before others have their turn
constexpr std::size_t kWrittenAtOnceMax = 32;  // streams that are not urgent, in one flush()
constexpr std::size_t kUnsentAnswersMax = std::size_t{64} << 20;  // a quarter on one stream
constexpr const char* kOtherUser = "its user is neither root nor that of this agent";
constexpr auto kFlushPatience = std::chrono::seconds(1);

struct Stream : Connection {
  template <class From>
  Stream(From&& from, std::shared_ptr<StreamContext> context)
      : Connection(std::forward<From>(from)), frames(std::move(context)) {}
  [[nodiscard]] bool is_urgent() const { return urgent || has_leases; }

  Address at;               // of the peer
  bool open = false;        // it stands: frames may go
  bool closing = false;     // by us: nobody is told
  bool overfull = false;    // its peer does not read: nothing more is sent
  bool dirty = false;       // something waits for flush()
  bool stuck = false;       // the kernel takes no more: it is waited for
  bool lingers = false;     // all is written, and the peer's end is waited for
  bool has_leases = false;  // by its last heartbeat
  FramedStream frames;
  std::string out;          // what is being written
  std::size_t gone = 0;     // of `out`
  std::size_t waiting = 0;  // the memory for what has come and is no whole frame yet
  AsioRpc::Traffic counted;
};
using StreamPtr = std::shared_ptr<Stream>;

}  // namespace

class AsioRpc::Impl {
 public:
  Impl(asio::io_context& io, std::shared_ptr<const identity::OpensslTls> tls, Handlers handlers)
      : io_(io),
        acceptor_(std::make_shared<tcp::acceptor>(io)),
        accept_retry_(io),
        resolver_(io),
        tls_(std::move(tls)),
        handlers_(std::move(handlers)),
        scratch_(kReadMax),
        backlog_(io, handlers_.on_delay) {
    if (tls_ != nullptr) handshakes_ = std::make_unique<AsioHandshakes>(io, &backlog_);
  }

  Status listen(const Address& address) {
    asio::error_code error;
    const auto ip = asio::ip::make_address(address.host, error);
    if (error) {
      return fail(Code::InvalidArgument, "cannot listen for RPC on " + address.text() +
                                             ": not a numeric address; set listen.address");
    }
    error = listen_at(*acceptor_, tcp::endpoint(ip, address.port));
    if (error) {
      return fail(Code::Unavailable, "cannot listen for RPC on " + address.text() + ": " +
                                         error.message() +
                                         "; free the port or set listen.rpc_port");
    }
    accept();
    return {};
  }

  void connect(StreamId id, const Address& to, bool urgent) {
    auto stream = std::make_shared<Stream>(io_, context_);
    stream->urgent = urgent;
    stream->at = to;
    streams_[id] = stream;
    asio::error_code error;
    const auto ip = asio::ip::make_address(to.host, error);
    if (!error) return connect_to(id, stream, {ip});
    resolver_.resolve(to.host, [this, id, stream](const Result<AddressPerFamily>& found) {
      if (!is_current(id, stream)) return;
      if (!found) return end(id, found.error().text);
      connect_to(id, stream, *found);
    });
  }

  void send(StreamId id, const rpc::Frame& frame) {
    const auto found = streams_.find(id);
    if (found == streams_.end()) return;
    const StreamPtr stream = found->second;
    if (stream->overfull) return;
    if (const Status queued = stream->frames.send(frame, control_now()); !queued) {
      stream->overfull = queued.error().code == Code::Exhausted;
      drop(stream, stream->overfull ? "queue_full" : "unsent_frame", queued.error().text);
      if (stream->overfull) end_later(id, stream, "the peer does not read");
    } else if (stream->open && !std::exchange(stream->dirty, true)) {
      dirty_.emplace_back(id, stream);
    }
  }

  void flush() {
    std::size_t written = 0;
    for (auto& [id, stream] : std::exchange(dirty_, {})) {
      auto write = [this, id = id, stream = stream] {
        stream->dirty = false;
        write_out(id, stream);
      };
      stream->is_urgent() || ++written <= kWrittenAtOnceMax ? write() : backlog_.add(write);
    }
  }

  void close(StreamId id) {
    const auto found = streams_.find(id);
    if (found == streams_.end()) return;
    const StreamPtr stream = found->second;
    streams_.erase(found);
    account(*stream, 0);  // the rest goes with the stream, which may be in the middle of it
    stream->closing = true;
    stream->frames.close(control_now());
    if (!stream->open) return stream->shut();
    write_out(id, stream);
    if (stream->is_shut) return;
    stream->timer.expires_after(kFlushPatience);
    stream->timer.async_wait([stream](const asio::error_code&) { stream->shut(); });
  }

  void shut_down() {
    asio::error_code ignored;
    acceptor_->close(ignored);
    accept_retry_.cancel();
    resolver_.cancel();
    handshakes_.reset();
    for (auto& [id, stream] : std::exchange(streams_, {})) {
      stream->closing = true;
      stream->shut();
    }
  }

  [[nodiscard]] bool has_room_for_answer(StreamId id) const {
    std::size_t all = 0;
    for (const auto& [other, stream] : streams_) {
      const std::size_t bytes = stream->frames.unsent_answers();
      if (other == id && bytes > kUnsentAnswersMax / 4) return false;
      all += bytes;
    }
    return all <= kUnsentAnswersMax;
  }
  [[nodiscard]] std::size_t streams() const { return streams_.size(); }
  [[nodiscard]] Traffic traffic() const { return traffic_; }
  [[nodiscard]] Address address() const { return normalized_address(acceptor_->local_endpoint()); }

 private:
  // Asks the stream first: what the loop still has for one may come when all of this has gone.
  [[nodiscard]] bool is_current(StreamId id, const StreamPtr& stream) const {
    if (stream->closing) return false;
    const auto found = streams_.find(id);
    return found != streams_.end() && found->second == stream;
  }

  void drop(const StreamPtr& stream, std::string reason, std::string meaning) {
    handlers_.on_dropped({std::move(reason), std::move(meaning), stream->at});
  }

  // --- becoming a stream ---
  bool admits(const StreamPtr& stream, bool is_accepted) {
    if (!handlers_.admits || handlers_.admits(stream->socket.native_handle(), is_accepted))
      return true;
    drop(stream, "other_user", kOtherUser);
    return false;
  }

  void connect_to(StreamId id, const StreamPtr& stream, const AddressPerFamily& to) {
    auto wanted = [this, id, stream] { return is_current(id, stream); };
    auto connected = [this, id, stream](const asio::error_code& error) {
      if (error == asio::error::connection_refused && handlers_.on_nobody_listens) {
        handlers_.on_nobody_listens(id);
      }
      if (error) return end(id, error.message());
      prepare(*stream, identity::TlsEnd::NodeClient);
      if (!admits(stream, false)) return end(id, kOtherUser);
      if (tls_ == nullptr) return opened(id, stream, std::nullopt);
      if (handlers_.on_reached) handlers_.on_reached(id);
      if (!is_current(id, stream)) return;
      if (stream->urgent) stream->channel->ask_for_priority();
      handshakes_->begin(stream, [this, id, stream](const auto& refused) {
        if (!is_current(id, stream)) return;
        if (refused) {
          drop(stream, refused->reason, refused->why);
          return end(id, refused->why);
        }
        const Result<PeerIdentity> peer = identity::peer_of(stream->channel->tls());
        if (peer) return opened(id, stream, *peer);
        drop(stream, "tls_wrong_kind", peer.error().text);
        end(id, peer.error().text);
      });
    };
    connect_either(stream->socket, to, stream->at.port, std::move(wanted), std::move(connected));
  }

  void opened(StreamId id, const StreamPtr& stream, const Peer& peer) {
    stream->urgent = true;    // an agent opens few streams, and all lead to masters
    started(id, stream, "");  // so any of them may continue what another has begun to send
    handlers_.on_opened(id, peer);
  }

  void accept() {
    acceptor_->async_accept(
        [this, acceptor = acceptor_](const asio::error_code& error, tcp::socket socket) {
          if (!acceptor->is_open()) return;
          if (error) return accept_later();
          auto stream = std::make_shared<Stream>(std::move(socket), context_);
          stream->at = stream->peer();
          if (streams_.size() >= kStreamsMax) {
            drop(stream, "too_many_streams", "as many streams stand as this agent bears");
          } else {
            prepare(*stream, identity::TlsEnd::NodeServer);
            welcome(stream);
          }
          accept();
        });
  }

  void welcome(const StreamPtr& stream) {
    if (!admits(stream, true)) return stream->shut();
    if (tls_ == nullptr) return accepted(stream, std::nullopt);
    handshakes_->begin(stream, [this, stream](const auto& refused) {
      if (refused) {
        drop(stream, refused->reason, refused->why);
        return stream->shut();
      }
      const Result<PeerIdentity> peer = identity::peer_of(stream->channel->tls());
      if (peer) return accepted(stream, *peer);
      drop(stream, "tls_wrong_kind", peer.error().text);
      stream->shut();
    });
  }

  void accepted(const StreamPtr& stream, const Peer& peer) {
    const StreamId id = next_accepted_ += 2;
    streams_[id] = stream;
    handlers_.on_accepted(id, peer);
    if (is_current(id, stream)) started(id, stream, peer ? peer->name : stream->at.host);
  }

  // Out of descriptors, most likely: a loop that tries at once would only burn the processor.
  void accept_later() {
    accept_retry_.expires_after(std::chrono::milliseconds(100));
    accept_retry_.async_wait([this, acceptor = acceptor_](const asio::error_code& error) {
      if (!error && acceptor->is_open()) accept();
    });
  }

  void prepare(Stream& stream, identity::TlsEnd end) {
    tune_for_frames(stream.socket);
    const int descriptor = stream.socket.native_handle();
    if (tls_ == nullptr) {
      stream.channel.emplace(descriptor);
    } else {
      stream.channel.emplace(descriptor, tls_->begin(end));
    }
  }

  void started(StreamId id, const StreamPtr& stream, const std::string& peer) {
    stream->frames.set_peer(peer);
    stream->open = true;
    write_out(id, stream);
    // Records may have come along with the end of the handshake.
    if (stream->channel->holds_more()) return read_later(id, stream);
    await_input(id, stream, Channel::Outcome::WantsRead);
  }

  // --- reading ---
  void await_input(StreamId id, const StreamPtr& stream, Channel::Outcome wanted) {
    stream->await(wanted, [this, id, stream](const asio::error_code& error) {
      if (!is_current(id, stream)) return;
      if (error) return end(id, error.message());
      stream->is_urgent() ? read(id, stream) : read_later(id, stream);
    });
  }

  void read_later(StreamId id, const StreamPtr& stream) {
    const auto work = [this, id, stream] {
      if (is_current(id, stream)) read(id, stream);
    };
    stream->is_urgent() ? asio::post(io_, work) : backlog_.add(work);
  }

  void read(StreamId id, const StreamPtr& stream) {
    Channel& channel = *stream->channel;
    for (int i = 0; i < kReadsInARow; ++i) {
      const Channel::Step step = channel.read(scratch_.data(), scratch_.size());
      count(*stream);
      if (step.outcome == Channel::Outcome::Ended) return ended_by_peer(id, stream);
      if (step.outcome != Channel::Outcome::Done) return await_input(id, stream, step.outcome);
      take(id, stream, {scratch_.data(), step.bytes});
      if (!is_current(id, stream)) return;
      if (!channel.holds_more() && step.bytes < scratch_.size()) break;
    }
    if (channel.holds_more()) return read_later(id, stream);
    await_input(id, stream, Channel::Outcome::WantsRead);
  }

  void ended_by_peer(StreamId id, const StreamPtr& stream) {
    // In TLS 1.3 a client hears only now that its certificate was refused.
    if (stream->channel->tls() != nullptr && !stream->frames.is_greeted() &&
        stream->channel->refusal() == identity::TlsRefusal::RefusedByPeer) {
      drop(stream, "tls_refused_by_peer", stream->channel->why());
    }
    end(id, stream->channel->why());
  }

  void take(StreamId id, const StreamPtr& stream, std::string_view bytes) {
    const auto on_frame = [&](rpc::Frame frame) {
      note_urgency(*stream, frame);
      handlers_.on_frame(id, std::move(frame));
      return is_current(id, stream);
    };
    const auto read_path = [&] { return path_of(stream->socket.native_handle()); };
    const Instant now = control_now();
    if (const auto broken = stream->frames.receive(bytes, on_frame, read_path, now)) {
      drop(stream, broken->reason, broken->why);
      return end(id, broken->why);
    }
    if (!is_current(id, stream)) return;
    write_out(id, stream);  // receipts, and what they have made room for
    account(*stream, stream->frames.memory());
    if (waiting_ > kWaitingBytesMax) cut_largest();
    if (is_current(id, stream) && stream->frames.take_progress(now) && handlers_.on_progress)
      handlers_.on_progress(id, stream->frames.is_sending());
  }

  static void note_urgency(Stream& stream, const rpc::Frame& frame) {
    if (const auto* hello = get_if<rpc::Hello>(&frame))
      stream.urgent = stream.urgent || hello->purpose == rpc::Purpose::Master;
    if (const auto* beat = get_if<rpc::Heartbeat>(&frame))
      stream.has_leases = !beat->leases.empty();
  }

  void account(Stream& stream, std::size_t waiting) {
    waiting_ += waiting - std::exchange(stream.waiting, waiting);
  }

  // Who stops in the middle of large frames gives way, not whoever comes next.
  void cut_largest() {
    const auto largest = std::max_element(
        streams_.begin(), streams_.end(),
        [](const auto& a, const auto& b) { return a.second->waiting < b.second->waiting; });
    drop(largest->second, "crowded", "parts of frames fill all the memory that there is for them");
    end(largest->first, "the memory for frames is full");
  }

  // --- writing ---
  // A frame fits into the kernel's buffer nearly always: then no handler has to run for it, nor
  // does the loop go round again. Errors end the stream later: nobody is called back from here.
  void write_out(StreamId id, const StreamPtr& stream) {
    if (stream->stuck || stream->is_shut || stream->lingers) return;
    while (stream->gone < stream->out.size() || gather(*stream)) {
      const Channel::Step step =
          stream->channel->write(std::string_view(stream->out).substr(stream->gone));
      count(*stream);
      if (step.outcome == Channel::Outcome::Ended)
        return end_later(id, stream, stream->channel->why());
      if (step.outcome != Channel::Outcome::Done) {
        stream->stuck = true;
        return stream->await(step.outcome, [this, id, stream](const asio::error_code& error) {
          stream->stuck = false;
          if (!error) write_out(id, stream);
        });
      }
      stream->gone += step.bytes;
    }
    if (!stream->closing) return;
    if (!stream->frames.expects_receipts()) return stream->shut();
    stream->lingers = true;
    stream->end_sending();
    linger(stream);
  }

  // A receipt for a closed socket would reset the connection before the peer has read everything.
  static void linger(const StreamPtr& stream) {
    std::array<char, 4096> ignored{};
    const Moved moved = receive(stream->socket.native_handle(), ignored.data(), ignored.size());
    if (moved.bytes == 0 && !would_block(moved.error)) return stream->shut();
    stream->await(Channel::Outcome::WantsRead, [stream](const asio::error_code& error) {
      if (!error && !stream->is_shut) linger(stream);
    });
  }

  // The next piece to be written; false: there is none. TLS makes a record of each write, and a
  // packet of each record.
  static bool gather(Stream& stream) {
    stream.gone = 0;
    stream.out.clear();
    stream.frames.fill(stream.out, control_now());
    if (stream.out.empty() && stream.out.capacity() > kIdleBufferMax) stream.out.shrink_to_fit();
    return !stream.out.empty();
  }

  void count(Stream& stream) {
    const Traffic now{stream.channel->bytes_received(), stream.channel->bytes_sent()};
    traffic_.bytes_received += now.bytes_received - stream.counted.bytes_received;
    traffic_.bytes_sent += now.bytes_sent - stream.counted.bytes_sent;
    stream.counted = now;
  }

  // --- ending ---
  // From the loop: what is decided about it must not overtake what was decided with the frame that
  // could not go.
  void end_later(StreamId id, const StreamPtr& stream, std::string why) {
    if (stream->closing) return stream->shut();
    asio::post(io_, [this, id, stream, why = std::move(why)] {
      if (is_current(id, stream)) end(id, why);
    });
  }

  void end(StreamId id, const std::string& why) {
    const auto found = streams_.find(id);
    if (found == streams_.end()) return;
    const StreamPtr stream = found->second;
    streams_.erase(found);
    account(*stream, 0);
    stream->frames.close(control_now());
    stream->shut();
    handlers_.on_closed(id, why);
  }

  asio::io_context& io_;
  // Closed with this object, and asked by what the loop may still have for it then.
  std::shared_ptr<tcp::acceptor> acceptor_;
  asio::steady_timer accept_retry_;
  AsioResolver resolver_;
  std::shared_ptr<const identity::OpensslTls> tls_;  // null: streams are plain
  std::unique_ptr<AsioHandshakes> handshakes_;       // likewise
  Handlers handlers_;
  std::vector<char> scratch_;  // what is read passes through here: idle streams hold no buffer
  AsioBacklog backlog_;
  std::shared_ptr<StreamContext> context_ = std::make_shared<StreamContext>(
      StreamContext{[](const rpc::Frame& frame) { return encode(frame); }, decode_frame});
  std::map<StreamId, StreamPtr> streams_;
  std::vector<std::pair<StreamId, StreamPtr>> dirty_;
  std::size_t waiting_ = 0;  // bytes, in all inboxes
  Traffic traffic_;
  StreamId next_accepted_ = 0;  // even
};

AsioRpc::AsioRpc(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
// What cancel() of a timer may throw means a broken reactor: the end of the process is right then.
// NOLINTNEXTLINE(bugprone-exception-escape)
AsioRpc::~AsioRpc() { impl_->shut_down(); }

Result<std::unique_ptr<AsioRpc>> AsioRpc::open(asio::io_context& io, const Address& listen,
                                               std::shared_ptr<const identity::OpensslTls> tls,
                                               Handlers handlers) {
  auto impl = std::make_unique<Impl>(io, std::move(tls), std::move(handlers));
  if (Status status = impl->listen(listen); !status) return tl::unexpected(status.error());
  return std::unique_ptr<AsioRpc>(new AsioRpc(std::move(impl)));
}

std::unique_ptr<AsioRpc> AsioRpc::client(asio::io_context& io,
                                         std::shared_ptr<const identity::OpensslTls> tls,
                                         Handlers handlers) {
  return std::unique_ptr<AsioRpc>(
      new AsioRpc(std::make_unique<Impl>(io, std::move(tls), std::move(handlers))));
}

void AsioRpc::connect(StreamId stream, const Address& to, bool urgent) {
  impl_->connect(stream, to, urgent);
}
void AsioRpc::send(StreamId stream, const rpc::Frame& frame) { impl_->send(stream, frame); }
void AsioRpc::flush() { impl_->flush(); }
void AsioRpc::close(StreamId stream) { impl_->close(stream); }
bool AsioRpc::has_room_for_answer(StreamId stream, std::size_t bytes) const {
  return bytes <= 4 * kPieceBytesMax || impl_->has_room_for_answer(stream);
}
std::size_t AsioRpc::streams() const { return impl_->streams(); }
AsioRpc::Traffic AsioRpc::traffic() const { return impl_->traffic(); }
Address AsioRpc::address() const { return impl_->address(); }

}  // namespace muster::agent
