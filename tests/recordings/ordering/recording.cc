#include "recording.h"

#include <zstd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <utility>

#include "common/byte_reader.h"
#include "common/check.h"
#include "config/cluster_file.h"
#include "crypto/ideal.h"
#include "crypto/key_files.h"
#include "server/ordering/ordering.h"
#include "server/ordering/testing/part_test.h"
#include "server/step/outbox.h"
#include "server/step/store_layout.h"
#include "storage/testing/memory_store.h"

namespace steward::recordings {
namespace {

void write_whole_file(const std::string& path, const Bytes& content) {
  std::ofstream file(path, std::ios::binary);
  file << content << std::flush;
  STEWARD_CHECK(file.good());
}

void append_pairs(Bytes& out, const std::map<Bytes, Bytes>& pairs) {
  for (const auto& [key, value] : pairs) {
    append_framed(out, key);
    append_framed(out, value);
  }
}

// Returns the cluster's id, or nothing if the file is refused.
Bytes id_of_cluster(const Bytes& cluster_pub) {
  std::string folder = std::filesystem::temp_directory_path() / "steward-recording-XXXXXX";
  STEWARD_CHECK(mkdtemp(folder.data()) != nullptr);
  write_whole_file(crypto::cluster_keys_path(folder), cluster_pub);
  const auto keys = crypto::load_cluster_keys(crypto::cluster_keys_path(folder));
  std::filesystem::remove_all(folder);
  return keys ? keys->directory.cluster_id().str() : Bytes();
}

std::uint32_t number_in(const Bytes& text) { return static_cast<std::uint32_t>(std::stoul(text)); }

}  // namespace

void write_recording(const std::string& path, const std::vector<Step>& steps) {
  Bytes plain;
  for (const Step& step : steps) {
    append_u8(plain, static_cast<std::uint8_t>(step.input));
    append_framed(plain, step.bytes);
    append_framed(plain, step.outcome);
  }
  Bytes packed(ZSTD_compressBound(plain.size()), '\0');
  const std::size_t size =
      ZSTD_compress(packed.data(), packed.size(), plain.data(), plain.size(), ZSTD_CLEVEL_DEFAULT);
  STEWARD_CHECK(ZSTD_isError(size) == 0);
  write_whole_file(path, packed.substr(0, size));
}

std::vector<Step> read_recording(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  const Bytes packed(std::istreambuf_iterator<char>(file), {});
  const auto size = ZSTD_getFrameContentSize(packed.data(), packed.size());
  STEWARD_CHECK(size < ZSTD_CONTENTSIZE_ERROR);
  Bytes plain(size, '\0');
  STEWARD_CHECK(ZSTD_decompress(plain.data(), size, packed.data(), packed.size()) == size);
  std::vector<Step> steps;
  ByteReader in(plain);
  while (in.ok() && !in.at_end()) {
    const std::uint8_t input = in.u8();
    STEWARD_CHECK(input >= static_cast<std::uint8_t>(Input::kClusterFile));
    steps.push_back({static_cast<Input>(input), Bytes(in.framed()), Bytes(in.framed())});
  }
  STEWARD_CHECK(in.ok());
  return steps;
}

void HashedService::execute(Sequence /*sequence*/, const wire::BatchPtr& batch) {
  for (const Bytes& update : batch->items) settle(update);
  state_ = crypto::sha256_parts({state_.view(), batch->digest.view()});
}

void HashedService::settle(BytesView signed_update) {
  if (const auto key = site::update_key(signed_update)) settled_.insert(*key);
}

std::optional<Bytes> HashedService::get(BytesView name) const {
  const auto found = backlog_.find(Bytes(name));
  return found == backlog_.end() ? std::nullopt : std::optional(found->second);
}

std::uint64_t HashedService::bytes() const {
  std::uint64_t sum = 0;
  for (const auto& [name, value] : backlog_) sum += value.size();
  return sum;
}

Bytes InputPlayer::play(Input input, const Bytes& bytes) {
  switch (input) {
    case Input::kClusterFile:
      config_ = config::parse_cluster_file(bytes, "the recording").value().config;
      break;
    case Input::kVersion:
      service_.set_rules(Rules(number_in(bytes)));
      break;
    case Input::kSite:
      begin_machine(number_in(bytes));
      break;
    case Input::kEvents:
      return execute(bytes);
    case Input::kExpiredUpdate:
      service_.settle(bytes);
      break;
    case Input::kPendingChange:
      service_.begin_change();
      break;
    case Input::kFirstUpdate:
      return propose_first(bytes);
    case Input::kClusterKeys:
      return id_of_cluster(bytes);
  }
  return {};
}

void InputPlayer::begin_machine(SiteId site) {
  const Quorums servers = config_.sites.at(site).quorums();
  const auto dealt = crypto::IdealAuthority(1).site("site", servers.quorum(), servers.peers);
  machine_ = std::make_unique<site::LogicalMachine>(config_, wire::Domain{"cluster", 0}, site,
                                                    dealt.key, service_);
}

Bytes InputPlayer::execute(const Bytes& batch) {
  site::LmOutputs out;
  machine_->execute(machine_->executed() + 1, *wire::decode_batch(batch).value(), out);
  PageChanges changes;
  machine_->collect(changes);
  for (auto& [key, content] : changes) pages_[key] = std::move(content);
  Bytes state = service_.checkpoint().str();
  append_framed(state, out.signing ? out.signing->root.str() : Bytes());
  for (const auto& [key, content] : pages_) {
    if (!content) continue;
    append_u64(state, key);
    append_framed(state, *content);
  }
  append_pairs(state, service_.backlog_records());
  return crypto::sha256(state).str();
}

// Returns the digest of the records that the leader writes for sequence number 1.
Bytes InputPlayer::propose_first(const Bytes& update) {
  constexpr ServerId kLeader{0, 0};
  const site::testing::Keys keys = site::testing::make_keys(config_);
  auto directory = std::make_shared<crypto::KeyDirectory>(*keys.directory);
  directory->rules = service_.rules().number();
  const ordering::EpochConfig epoch{config_, kLeader, directory, keys.domain, 1};
  step::Outbox box(kLeader, epoch.site().servers.size());
  ordering::FakeState state;
  state.application.set_rules(directory->rules);
  const auto leader =
      ordering::Ordering::open(epoch, {keys.shares[0][0]}, {}, state.all(), box).value();
  leader->replay();
  leader->start(std::nullopt);
  STEWARD_CHECK(leader->submit({keys.client->public_key(), 1, 1, update}));
  leader->finish_step();
  storage::testing::MemoryStore store;
  STEWARD_CHECK(store.write(box.output().write, true).ok());
  const step::layout::Stored stored = step::layout::load(store).value();
  Bytes log;
  for (const agreement::Record& record : stored.records) {
    if (record.sequence == 1) append_framed(log, record.data);
  }
  STEWARD_CHECK(!log.empty());
  return crypto::sha256(log).str();
}

}  // namespace steward::recordings
