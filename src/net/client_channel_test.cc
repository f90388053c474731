#include "net/client_channel.h"

#include <gtest/gtest.h>
#include <linux/filter.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <boost/asio/io_context.hpp>

#include "net/dialer.h"
#include "net/no_room.h"
#include "net/test_cluster.h"
#include "wire/limits.h"

namespace steward::net {
namespace {

constexpr ServerId kServer{0, 0};

// A client whose event loop runs only while the test waits for something.
class TestClient {
 public:
  TestClient(const TestCluster& cluster, const Bytes& seed) {
    ClientChannelOptions options;
    options.host = "127.0.0.1";
    options.port = cluster.port(kServer);
    options.server_key = cluster.directory.sites[0].servers[0];
    options.seed = seed;
    options.max_queue_bytes = 20 << 20;
    open(options);
  }
  explicit TestClient(const ClientChannelOptions& options) { open(options); }

  bool eventually(const std::function<bool()>& condition) {
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(20);
    while (!condition() && std::chrono::steady_clock::now() < end) {
      context_.run_for(std::chrono::milliseconds(2));
    }
    return condition();
  }
  void run_for(Duration time) { context_.run_for(time); }
  bool connects() {
    return eventually([&] { return channel_->connected(); });
  }
  bool send(Bytes frame) { return channel_->send(std::make_shared<const Bytes>(std::move(frame))); }
  bool connected() const { return channel_->connected(); }

  int ups = 0;
  std::vector<Bytes> frames;
  std::vector<std::string> reasons;

 private:
  void open(const ClientChannelOptions& options) {
    auto opened = ClientChannel::open(
        context_, options,
        {[this] { ++ups; }, [this](Bytes frame) { frames.push_back(std::move(frame)); },
         [this](const std::string& reason) { reasons.push_back(reason); }});
    EXPECT_TRUE(opened.ok());
    channel_ = std::move(opened).value();
  }

  boost::asio::io_context context_;
  std::unique_ptr<ClientChannel> channel_;
};

TEST(ClientChannel, AsksAndIsAnswered) {
  const TestCluster cluster({1});
  TestServer server(cluster.options(kServer));
  TestClient client(cluster, cluster.client_seed);
  EXPECT_FALSE(client.send("too early"));
  ASSERT_TRUE(client.connects());
  EXPECT_EQ(client.ups, 1);
  EXPECT_TRUE(client.send("question"));
  EXPECT_TRUE(client.send(Bytes(3 << 20, 'q')));
  ASSERT_TRUE(client.eventually([&] { return server.client_frames().size() == 2; }));
  EXPECT_EQ(server.client_frames().front(), "question");
  EXPECT_EQ(server.client_keys(), std::set<Bytes>{cluster.directory.clients.front()});
  const ClientConnectionId id = *server.clients().begin();
  server.links().send_client(id, "answer");
  server.links().send_client(id, Bytes(8 << 20, 'a'));
  server.links().send_client(id + 100, "to nobody");
  ASSERT_TRUE(client.eventually([&] { return client.frames.size() == 2; }));
  EXPECT_EQ(client.frames.front(), "answer");
  EXPECT_EQ(client.frames.back(), Bytes(8 << 20, 'a'));
  EXPECT_EQ(server.links().stats().clients, 1U);
  EXPECT_GT(server.links().stats().client_bytes_in, 3U << 20);
  EXPECT_GT(server.links().stats().client_bytes_out, 8U << 20);
}

TEST(ClientChannel, AClientThatIsNotListedIsRefused) {
  const TestCluster cluster({1});
  TestServer server(cluster.options(kServer));
  TestClient stranger(cluster, Bytes(kSeedBytes, 'x'));
  ASSERT_TRUE(stranger.eventually([&] { return stranger.reasons.size() >= 2; }));
  EXPECT_EQ(stranger.ups, 0);
  EXPECT_NE(stranger.reasons.front().find("we were refused"), std::string::npos)
      << stranger.reasons.front();
  EXPECT_TRUE(eventually([&] { return server.links().stats().refused_connections >= 2; }));
}

TEST(ClientChannel, AnotherServerThanExpectedIsRefused) {
  const TestCluster cluster({2});
  TestServer server(cluster.options(kServer));
  ClientChannelOptions options;
  options.host = "127.0.0.1";
  options.port = cluster.port(kServer);
  options.server_key = cluster.directory.sites[0].servers[1];
  options.seed = cluster.client_seed;
  TestClient client(options);
  ASSERT_TRUE(client.eventually([&] { return !client.reasons.empty(); }));
  EXPECT_EQ(client.ups, 0);
  EXPECT_NE(client.reasons.front().find("key of the other side"), std::string::npos)
      << client.reasons.front();
}

TEST(ClientChannel, SaysThatAServerHasAnotherClusterVersion) {
  RawSocket older;
  ClientChannelOptions options;
  options.host = "127.0.0.1";
  options.port = older.bind_to_free_port();
  older.listen();
  options.server_key = Bytes(kSeedBytes, 'k');
  options.seed = Bytes(kSeedBytes, 's');
  TestClient client(options);
  pollfd dialled{older.fd(), POLLIN, 0};
  ASSERT_TRUE(client.eventually([&] { return ::poll(&dialled, 1, 0) == 1; }));
  const int accepted = ::accept(older.fd(), nullptr, nullptr);
  // This is the TLS record with the fatal alert no_application_protocol.
  const std::array<unsigned char, 7> alert = {21, 3, 3, 0, 2, 2, 120};
  EXPECT_EQ(::send(accepted, alert.data(), alert.size(), MSG_NOSIGNAL), 7);
  const bool has_failed = client.eventually([&] { return !client.reasons.empty(); });
  ::close(accepted);
  ASSERT_TRUE(has_failed);
  EXPECT_TRUE(is_other_version(client.reasons.front())) << client.reasons.front();
}

TEST(ClientChannel, SaysWhyAndComesBackWhenTheServerDoes) {
  const TestCluster cluster({1});
  TestClient client(cluster, cluster.client_seed);
  ASSERT_TRUE(client.eventually([&] { return client.reasons.size() >= 2; }));
  EXPECT_NE(client.reasons.front().find("refused"), std::string::npos) << client.reasons.front();
  {
    TestServer server(cluster.options(kServer));
    ASSERT_TRUE(client.connects());
  }
  ASSERT_TRUE(client.eventually([&] { return !client.connected(); }));
  TestServer server(cluster.options(kServer));
  ASSERT_TRUE(client.connects());
  EXPECT_EQ(client.ups, 2);
}

TEST(ClientChannel, AServerThatNeverAnswersIsGivenUp) {
  RawSocket silent;
  ClientChannelOptions options;
  options.host = "127.0.0.1";
  options.port = silent.bind_to_free_port();
  silent.listen();
  options.server_key = Bytes(kSeedBytes, 'k');
  options.seed = Bytes(kSeedBytes, 's');
  options.handshake_limit = 100ms;
  TestClient client(options);
  ASSERT_TRUE(client.eventually([&] { return client.reasons.size() >= 2; }));
  EXPECT_NE(client.reasons.front().find("no handshake"), std::string::npos)
      << client.reasons.front();
}

TEST(ClientChannel, TheQueueIsBounded) {
  const TestCluster cluster({1});
  TestServer server(cluster.options(kServer));
  TestClient client(cluster, cluster.client_seed);
  ASSERT_TRUE(client.connects());
  EXPECT_FALSE(client.send(Bytes(limits::kMaxFrameBytes + 1, 'x')));
  EXPECT_TRUE(client.send(Bytes(15 << 20, 'x')));
  EXPECT_FALSE(client.send(Bytes(6 << 20, 'x')));  // 20 MiB is the limit here
  EXPECT_TRUE(client.send("small"));
}

TEST(ClientSessions, BeyondTheLimitClientsAreToldWhyAndPause) {
  TestCluster cluster({1});
  cluster.directory.client_names = {"shop"};
  auto options = cluster.options(kServer);
  options.room = {.clients = 1};
  TestServer server(options);
  TestClient first(cluster, cluster.client_seed);
  ASSERT_TRUE(first.connects());
  TestClient second(cluster, cluster.client_seed);
  ASSERT_TRUE(second.eventually([&] { return !second.reasons.empty(); }));
  EXPECT_NE(second.reasons[0].find("at most 1 connections"), std::string::npos)
      << second.reasons[0];
  EXPECT_FALSE(is_refusal(second.reasons[0]));
  second.run_for(8 * kFirstBackoff);
  EXPECT_EQ(second.reasons.size(), 1U);
  EXPECT_EQ(second.ups, 0);
  EXPECT_EQ(server.clients_closed(), 0);
  const LinksStats stats = server.links().stats();
  EXPECT_EQ(stats.clients, 1U);
  EXPECT_EQ(stats.refused_connections, 1U);
  ASSERT_EQ(stats.refused_clients.size(), 1U);
  EXPECT_EQ(stats.refused_clients[0].client(), "shop");
}

TEST(ClientSessions, OneKeyShutsOutNeitherAnotherNorAnOperator) {
  TestCluster cluster({1});
  const Bytes other_seed(kSeedBytes, 'O');
  const Bytes operator_seed(kSeedBytes, 'P');
  cluster.directory.operators = {public_key_of_seed(operator_seed).value()};
  cluster.directory.clients.push_back(cluster.directory.operators[0]);
  cluster.directory.clients.push_back(public_key_of_seed(other_seed).value());
  auto options = cluster.options(kServer);
  options.room = {.clients = 2};
  TestServer server(options);
  TestClient first(cluster, cluster.client_seed);
  ASSERT_TRUE(first.connects());
  TestClient second(cluster, cluster.client_seed);
  ASSERT_TRUE(second.connects());
  TestClient other(cluster, other_seed);
  ASSERT_TRUE(other.connects());
  ASSERT_TRUE(second.eventually([&] { return !second.reasons.empty(); }));
  EXPECT_TRUE(is_no_room(second.reasons[0])) << second.reasons[0];
  TestClient chief(cluster, operator_seed);
  ASSERT_TRUE(chief.connects());
  EXPECT_EQ(server.clients_closed(), 1);
}

TEST(ClientSessions, ConnectionsYieldWhenOtherFilesGrow) {
  const TestCluster cluster({1});
  std::atomic<std::size_t> open = 10;
  auto options = cluster.options(kServer);
  options.call_interval = 5ms;
  options.count_files = [&open] { return OpenFiles{1000, open}; };
  TestServer server(options);
  std::vector<std::unique_ptr<TestClient>> clients;
  for (int i = 0; i < 6; ++i) {
    clients.push_back(std::make_unique<TestClient>(cluster, cluster.client_seed));
    ASSERT_TRUE(clients.back()->connects());
  }
  open = 900;
  EXPECT_TRUE(eventually([&] { return server.clients_closed() == 2; }));
  EXPECT_EQ(server.links().stats().refused_clients.at(0).refusal().limit(), wire::LIMIT_OPEN_FILES);
}

TEST(ClientSessions, TheServerLearnsWhichRepliesAClientWants) {
  const TestCluster cluster({1});
  TestServer server(cluster.options(kServer));
  const ReplyTag tag = reply_tag_of(Bytes(16, '\xff'));
  TestClient client({.host = "127.0.0.1",
                     .port = cluster.port(kServer),
                     .server_key = cluster.directory.sites[0].servers[0],
                     .seed = cluster.client_seed,
                     .replies = tag});
  ASSERT_TRUE(client.connects());
  EXPECT_EQ(server.tags(), std::vector{tag});
}

// A client that the test drives step by step, over a blocking socket.
struct RawClient {
  explicit RawClient(const TestCluster& cluster)
      : context(TlsContext::make(TlsRole::kClient, cluster.client_seed, [](BytesView) {
                  return true;
                }).value()) {
    socket.connect(cluster.port(kServer));
    SSL_set_fd(session.get(), socket.fd());
  }
  bool is_greeted() const {
    Bytes greeting(4, 'x');
    return SSL_connect(session.get()) == 1 && SSL_read(session.get(), greeting.data(), 4) == 4;
  }

  std::shared_ptr<const TlsContext> context;
  RawSocket socket;
  std::unique_ptr<SSL, void (*)(SSL*)> session{context->new_session(), SSL_free};
};

TEST(ClientSessions, IdleConnectionsDoNotEndAHandshakeThatHasBegun) {
  const TestCluster cluster({1});
  auto options = cluster.options(kServer);
  options.room = {.clients = 8, .handshakes = 8};
  options.handshake_limit = 1000s;
  TestServer server(options);
  const RawClient slow(cluster);
  // It sends its first message, and does not see the answer until its socket is put back.
  SSL_set0_rbio(slow.session.get(), BIO_new(BIO_s_mem()));
  ASSERT_EQ(SSL_get_error(slow.session.get(), SSL_connect(slow.session.get())),
            SSL_ERROR_WANT_READ);
  char first = 0;
  ASSERT_EQ(::recv(slow.socket.fd(), &first, 1, MSG_PEEK), 1);
  std::array<RawSocket, 30> idle;
  for (RawSocket& one : idle) one.connect(cluster.port(kServer));
  ASSERT_TRUE(eventually([&] { return server.links().stats().refused_connections == 23; }));
  ASSERT_EQ(SSL_set_rfd(slow.session.get(), slow.socket.fd()), 1);
  EXPECT_TRUE(slow.is_greeted());
}

TEST(ClientSessions, PartialFramesCountAsTheyArrive) {
  const TestCluster cluster({1});
  auto options = cluster.options(kServer);
  options.max_clients_bytes = 1000;
  options.call_interval = 1000s;  // No periodic check follows the first.
  TestServer server(options);
  const RawClient client(cluster);
  ASSERT_TRUE(client.is_greeted());
  const Bytes part = Bytes("\0\1\0\0", 4) + Bytes(2000, 'x');
  ASSERT_GT(SSL_write(client.session.get(), part.data(), static_cast<int>(part.size())), 0);
  EXPECT_TRUE(eventually([&] { return server.clients_closed() == 1; }));
}

TEST(DeadClients, LoseTheirPlaces) {
  const TestCluster cluster({1});
  TestServer server(cluster.options(kServer));
  const RawClient client(cluster);
  ASSERT_TRUE(client.is_greeted());
  // Its socket now drops every packet, as a machine without power does.
  sock_filter drop{BPF_RET | BPF_K, 0, 0, 0};
  const sock_fprog filter{1, &drop};
  ASSERT_EQ(::setsockopt(client.socket.fd(), SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof filter),
            0);
  const auto is_gone = [&] { return server.clients_closed() == 1; };
  EXPECT_TRUE(eventually(is_gone) || eventually(is_gone));
}

TEST(ClientSessions, AClientThatDoesNotReadIsCutOff) {
  const TestCluster cluster({1});
  auto options = cluster.options(kServer);
  options.max_client_queue_bytes = 10 << 20;
  TestServer server(options);
  TestClient client(cluster, cluster.client_seed);
  ASSERT_TRUE(client.connects());
  ASSERT_TRUE(client.send("give me all"));
  ASSERT_TRUE(client.eventually([&] { return server.clients().size() == 1; }));
  const ClientConnectionId id = *server.clients().begin();
  for (int i = 0; i < 40; ++i) server.links().send_client(id, Bytes(1 << 20, 'x'));
  EXPECT_TRUE(eventually([&] { return server.clients_closed() == 1; }));  // its loop stands still
  EXPECT_EQ(server.links().stats().refused_connections, 1U);
  EXPECT_EQ(server.links().stats().clients, 0U);
}

TEST(ClientSessions, DroppableFramesGiveWayToOthersUnderBothLimits) {
  for (const auto limit :
       {&LinksOptions::max_client_queue_bytes, &LinksOptions::max_clients_bytes}) {
    const TestCluster cluster({1});
    auto options = cluster.options(kServer);
    options.*limit = 10 << 20;
    TestServer server(options);
    TestClient client(cluster, cluster.client_seed);
    ASSERT_TRUE(client.connects());
    const ClientConnectionId id = *server.clients().begin();
    for (int i = 0; i < 60; ++i) {
      server.links().send_client(id, Bytes(1 << 20, 'r'), /*is_droppable=*/true);
      if (i % 20 == 19) server.links().send_client(id, Bytes(2 << 20, 'w'));
    }
    server.links().send_client(id, "end");
    ASSERT_TRUE(
        client.eventually([&] { return !client.frames.empty() && client.frames.back() == "end"; }));
    EXPECT_EQ(std::ranges::count(client.frames, Bytes(2 << 20, 'w')), 3);
    EXPECT_EQ(server.clients_closed(), 0U);
  }
}

TEST(ClientSessions, WhereAllTogetherHoldTooMuchTheLargestGoes) {
  const TestCluster cluster({1});
  auto options = cluster.options(kServer);
  options.max_clients_bytes = 4 << 20;
  TestServer server(options);
  TestClient modest(cluster, cluster.client_seed);
  ASSERT_TRUE(modest.connects());
  TestClient deaf(cluster, cluster.client_seed);
  ASSERT_TRUE(deaf.connects());
  const std::set<ClientConnectionId> both = server.clients();
  for (int i = 0; i < 30; ++i) server.links().send_client(*both.rbegin(), Bytes(1 << 20, 'x'));
  EXPECT_TRUE(eventually([&] { return server.clients() == std::set{*both.begin()}; }));
}

TEST(ClientSessions, AListedClientThatSendsGarbageIsCutOff) {
  const TestCluster cluster({1});
  TestServer server(cluster.options(kServer));
  const auto context =
      TlsContext::make(TlsRole::kClient, cluster.client_seed, [](BytesView) { return true; });
  ASSERT_TRUE(context.ok());
  RawSocket socket;
  socket.connect(cluster.port(kServer));
  SSL* session = (*context)->new_session();
  ASSERT_EQ(SSL_set_fd(session, socket.fd()), 1);
  ASSERT_EQ(SSL_connect(session), 1);
  Bytes greeting(4, 'x');
  ASSERT_EQ(SSL_read(session, greeting.data(), 4), 4);
  EXPECT_EQ(greeting, Bytes(4, '\0'));
  const Bytes sent = Bytes("\0\0\0\2ok", 6) + Bytes(100, '\xff');
  ASSERT_GT(SSL_write(session, sent.data(), static_cast<int>(sent.size())), 0);
  EXPECT_TRUE(eventually([&] { return server.clients_closed() == 1; }));
  EXPECT_EQ(server.client_frames(), std::vector<Bytes>{"ok"});
  EXPECT_TRUE(eventually([&] { return socket.is_closed(); }));
  SSL_free(session);
}

// What it has asked others is answered by all.
TEST(ClientSessions, AClientIsKnownBeforeItAsksAnything) {
  const TestCluster cluster({1});
  TestServer server(cluster.options(kServer));
  TestClient client(cluster, cluster.client_seed);
  ASSERT_TRUE(client.connects());
  EXPECT_EQ(server.clients().size(), 1U);
  EXPECT_EQ(server.client_keys().size(), 1U);
}

TEST(ClientSessions, TheLayerAboveMayCloseAClient) {
  const TestCluster cluster({1});
  TestServer server(cluster.options(kServer));
  TestClient client(cluster, cluster.client_seed);
  ASSERT_TRUE(client.connects());
  ASSERT_TRUE(client.send("nonsense"));
  ASSERT_TRUE(client.eventually([&] { return server.clients().size() == 1; }));
  server.links().close_client(*server.clients().begin());
  EXPECT_TRUE(client.eventually([&] { return !client.reasons.empty(); }));
  EXPECT_TRUE(eventually([&] { return server.clients_closed() == 1; }));
}

}  // namespace
}  // namespace steward::net
