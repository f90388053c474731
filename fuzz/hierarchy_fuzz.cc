// protocol/steward/decode.h: what servers and sites of Steward say, where whoever says it can sign
// all that it shows. What is accepted keeps its promises to the core.
#include "fuzz/input.h"
#include "protocol/steward/context.h"
#include "protocol/steward/decode.h"
#include "protocol/steward/rounds.h"
#include "wire/envelope.pb.h"

using namespace steward;
using namespace steward::hierarchy;

namespace {

class AllSigned final : public Signatures {
 public:
  Status check_header(const wire::SignedHeader& /*header*/) const override { return {}; }
  Status check_site(const wire::SiteData& /*data*/) const override { return {}; }
  Status check_item(BytesView /*item*/) const override { return {}; }
};

const Shape kShape{1, {3, Quorums{4, 1, true}}, 16};

void check_word(const SiteWord& word) {
  STEWARD_CHECK(word.site < kShape.sites.size());
  const SiteWordPtr again = read_certificate(word.certificate, word.batch);
  STEWARD_CHECK(again != nullptr && again->site == word.site);
  if (word.body.has_proposal() || word.body.has_accept()) (void)digest_of(word);
  if (word.batch) STEWARD_CHECK(word.batch->digest.view() == word.body.proposal().digest());
  const auto most = static_cast<int>(kShape.global_window + kWindowSlack);
  STEWARD_CHECK(word.body.global_constraint().evidence_size() <= most);
}

void check_message(const Message& message) {
  const proto::ServerMessage& body = message.body;
  const bool batch = body.has_ordered() || body.has_payload();
  STEWARD_CHECK(batch == (message.batch != nullptr));
  if (body.has_pre_prepare()) {
    proto::PrePrepare again = body.pre_prepare();
    encode_round(message.round, again);
    STEWARD_CHECK(again.SerializeAsString() == body.pre_prepare().SerializeAsString());
    STEWARD_CHECK(fitting_round(message.round) == message.round.size());
  }
  if (body.has_ordered()) {
    STEWARD_CHECK(message.sites.size() == kShape.sites.size() / 2 + 1);
    STEWARD_CHECK(message.batch->digest == digest_of(*message.sites.front()));
  }
  const std::size_t quorum = kShape.sites[kShape.self].quorum();
  const bool reports = body.has_new_local_view() || body.has_global_states();
  if (reports) STEWARD_CHECK(message.servers.size() == quorum);
  for (const ServerWord& word : message.servers) {
    STEWARD_CHECK(word.from < kShape.sites[kShape.self].peers && !word.header.empty());
  }
  for (const SiteWordPtr& word : message.sites) check_word(*word);
  STEWARD_CHECK(!is_signed(body) || !message.header.empty());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  fuzz::Input in(data, size);
  const std::uint8_t how = in.u8();
  wire::Envelope envelope;
  const BytesView bytes = in.rest();
  if (!envelope.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return 0;
  const AllSigned signatures;
  if (how % 2 == 1) {
    wire::SiteData word;
    if (!word.ParseFromString(envelope.body()) || word.leaves_size() != 1) return 0;
    word.mutable_leaves(0)->set_attachment(envelope.attachment());
    if (const auto decoded = decode_word(kShape, signatures, word)) check_word(**decoded);
    return 0;
  }
  wire::SignedHeader header;
  header.set_site(kShape.self);
  header.set_server(how >> 1U & 3U);
  header.set_body(envelope.body());
  const ServerId from{kShape.self, header.server()};
  const auto decoded =
      decode_message(kShape, signatures, from, header, envelope.attachment(), false);
  if (decoded) check_message(**decoded);
  return 0;
}
