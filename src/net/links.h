// All connections of one server: to and from the other servers, and from gateways and operators,
// on one port. It has no thread of its own: the "net thread" is whichever polls it at the moment.
//
// Every server dials every other and sends only on the connection that it dialled; it receives on
// those that others dialled. An executor is linked only with its own site. Frames to one server
// arrive at most once and in order, but that small ones overtake bulk (pieces.h), and that any may
// overtake one whose bodies another site has to ask for (exchange_host.h). What cannot be
// sent is dropped and counted, and the layers above send again what still matters:
//   - while there is no connection, and what was queued when it broke;
//   - beyond `max_peer_queue_bytes`;
//   - over a cut link.
// A frame does not begin with a byte below 6: those are the links' own.
// With `topology.shape`, frames to servers of other sites wait as long as a real wide-area link
// would take (shaper.h). Each server has the link's whole rate for itself: nothing is shared
// between processes, so a site whose servers all send at once gets more than the file says.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/ids.h"
#include "common/result.h"
#include "common/time.h"
#include "crypto/key_directory.h"
#include "net/bodies/body_exchange.h"
#include "net/connection_room.h"
#include "net/key_renewal.h"
#include "net/link_meter.h"
#include "net/link_word.h"
#include "net/pollable.h"
#include "net/reply_tag.h"
#include "steward/cluster_config.h"
#include "wire/client.pb.h"

namespace steward::net {

// Of a connection from a client; never used twice.
using ClientConnectionId = std::uint64_t;

// The callbacks get this in place of the key of every guest that nobody has admitted. Anybody can
// make such a key, so all of them share one identity, and its limits.
inline constexpr BytesView kUnknownGuest = "unknown guest";

// Of all unknown guests together. An interval is LinksOptions::call_interval.
struct UnknownGuestLimits {
  std::size_t frame_bytes = 0;
  std::size_t connections = 16;  // The oldest gives way.
  std::size_t intervals_of_connection = 5;
  std::size_t frames_per_interval = 64;
  std::size_t bytes_per_interval = 2 << 20;
  // These keys share the same limits, but the callbacks get them in place of kUnknownGuest.
  std::set<Bytes> disabled_clients = {};
};

struct LinksOptions {
  ServerId self;
  Bytes seed;  // of the server's Ed25519 key, 32 bytes
  ClusterConfig config;
  std::shared_ptr<const crypto::KeyDirectory> directory;
  Settings settings;  // in which others must not differ; empty: nobody is asked
  // Waiting to leave, per server. The default is wire::link_buffer_bytes.
  std::optional<std::size_t> max_peer_queue_bytes;
  std::size_t max_client_queue_bytes = 32 << 20;  // of the unsent frames to one client
  std::size_t max_clients_bytes = 128 << 20;      // of all, with what has come of their frames
  // The default is full_room(). The limit on open files can lower either.
  std::optional<ConnectionRoom> room;
  std::function<OpenFiles()> count_files = count_open_files;
  Duration handshake_limit{5'000'000};
  Duration call_interval{1'000'000};  // other servers are asked so often whether they are there
  Duration patience{4'000'000};       // one that says nothing for so long is not heard any more
  KeyRenewal::Limits renewal;
  std::optional<ServerConfig> listen;  // in place of this server's address in the cluster file
  bool has_peers = true;               // False: this server is not a member of the current epoch.
  std::optional<UnknownGuestLimits> unknown_guests;  // Without it they are refused.
  bool compresses = false;  // It applies to peers in other sites that say the same (frame_codec.h).
};

// All on the net thread; they must be quick, and may send but not destroy the Links.
struct LinksCallbacks {
  std::function<void(ServerId from, Bytes frame)> on_server_frame;
  // Before the client learns of it, so that whatever it has asked for elsewhere can be answered.
  std::function<void(ClientConnectionId, const Bytes& public_key, ReplyTag)> on_client_open;
  std::function<void(ClientConnectionId, const Bytes& public_key, Bytes frame)> on_client_frame;
  std::function<void(ClientConnectionId)> on_client_closed;
  std::function<void(const Bytes& server, Bytes frame)> on_answer = {};  // to Links::ask
  // That server has refused this one's link. It is called for each attempt to connect.
  std::function<void(ServerId by)> on_refused = {};
  // A server is lost when its connection has closed and the next attempt to connect has failed. It
  // is called with false whenever a connection to that server has been made.
  std::function<void(ServerId, bool is_lost)> on_loss = {};
};

// These count from the start.
struct CompressionStats {
  std::uint64_t examined_bytes = 0;   // of all frames for a peer that takes compressed ones
  std::uint64_t saved_bytes = 0;      // of those
  std::uint64_t rejected_frames = 0;  // from the peer
};

struct PeerStats {
  ServerId id;
  bool connected = false;       // ours to it
  bool connected_back = false;  // its to us
  bool hears = false;           // it is there: it answers on that one
  Duration silence{0};          // since it was last heard, or since the start
  bool twin = false;            // another server with its key is connected, too
  std::uint64_t bytes_in = 0;   // on the sockets, TLS included, TCP headers not
  std::uint64_t bytes_out = 0;
  std::uint64_t queued_bytes = 0;    // frames waiting to leave
  std::uint64_t dropped_frames = 0;  // full queue, or no connection
  std::uint64_t cut_frames = 0;      // dropped by a cut, in either direction
  bool cut = false;
  std::vector<std::string> differs;  // names of settings that it has otherwise
  // Of a recent heartbeat, or 0 before the first answer. Heartbeats bypass the emulated links.
  Duration round_trip{0};
  // These are only for peers in other sites, and are renewed in every call interval.
  std::optional<LinkLoad> load = {};
  bodies::PeerFlow flow = {};
  bool is_compressing = false;  // The peer has said on this connection that it compresses too.
  CompressionStats compression = {};
};

struct LinksStats {
  std::vector<PeerStats> peers;  // in order of id, without ourselves
  std::uint64_t clients = 0;
  std::uint64_t client_bytes_in = 0;
  std::uint64_t client_bytes_out = 0;
  std::uint64_t client_bytes_held = 0;
  std::uint64_t refused_connections = 0;  // not authenticated, garbage, or over a limit
  std::uint64_t twins = 0;                // times that another server was found to run twice
  std::uint64_t twin_notices = 0;         // that others gave: another server runs with our key
  std::vector<wire::RefusedClients> refused_clients;  // as in ClientPlaces, but with names
};

// Whether this machine could listen there now. The port 0 stands for any.
Status can_listen(const std::string& host, std::uint16_t port);

class Links final : public Pollable {
 public:
  // Listens and starts dialling. kBadInput when the seed is not that of the directory's key for
  // `self`; kIo when the port is taken.
  static Result<std::unique_ptr<Links>> start(LinksOptions options, LinksCallbacks callbacks);

  // It drops what is queued. No thread may poll any more.
  ~Links();
  Links(const Links&) = delete;
  Links& operator=(const Links&) = delete;

  bool poll(Deadline wait_until) override;
  bool has_output() const override;
  void stop_polling() override;

  // Any thread; never blocks. `to` is another server of the cluster. The frame may be shared with
  // other calls, and has at most limits::kMaxFrameBytes (a larger one is dropped and counted).
  void send(ServerId to, std::shared_ptr<const Bytes> frame);

  // Any thread. Unknown and closed connections are ignored, frames beyond limits::kMaxFrameBytes
  // are dropped with a line in the log. A droppable frame is one that the client can ask for again.
  // It is dropped when its room is needed, so that the connection stays open for the others.
  void send_client(ClientConnectionId to, Bytes frame, bool is_droppable = false);

  // Any thread. For a client that breaks the rules: closes, and counts it as refused.
  // on_client_closed follows.
  void close_client(ClientConnectionId client);

  // Any thread. Asks a server of any epoch as its guest (asker.h).
  void ask(Bytes server, ServerConfig address, Bytes frame);

  // Any thread. From now on these servers may connect as guests, which are treated as clients but
  // take up none of their places.
  void admit_guests(std::set<Bytes> keys);

  // Any thread. Cuts, or mends, the links between this server and these sites, in both directions:
  // connections stay, frames are dropped. kBadInput unless the cluster file says `shape`.
  Status set_cut(const std::vector<SiteId>& sites, bool cut);

  // Any thread.
  LinksStats stats() const;

  // Any thread. The addresses on which it listens, for the log.
  std::string addresses() const;

 private:
  class Impl;
  explicit Links(std::unique_ptr<Impl> impl);

  std::unique_ptr<Impl> impl_;
};

}  // namespace steward::net
