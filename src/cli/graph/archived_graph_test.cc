#include "cli/graph/archived_graph.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <random>

#include "accountability/classification.h"
#include "process/store_kind.h"
#include "storage/rocks_store.h"

namespace steward::cli {
namespace {

using namespace accountability;

// What a cluster has: updates of three clients, each of which rests on up to three earlier ones,
// and a gate now and then.
audit::Answer make_history(std::uint64_t seed, std::uint64_t updates) {
  std::mt19937_64 random(seed);
  audit::Answer all;
  for (std::uint64_t number = 0; number < updates; ++number) {
    audit::UpdateInfo& info = *all.add_updates();
    info.set_update(number);
    if (random() % 50 == 0) {
      info.set_gate(true);
    } else {
      info.set_client(static_cast<std::uint32_t>(random() % 3));
      if (random() % 10 != 0) info.set_title("SET k" + std::to_string(random() % 20));
    }
    const std::uint64_t cells = random() % 3;
    for (std::uint64_t i = 0; i < cells && number > 0; ++i) {
      audit::ExportedCell& cell = *info.add_cells();
      for (std::uint64_t one = random() % 3; one > 0; --one) {
        cell.add_all_of(random() % 100 == 0 ? kUnresolvable : number - 1 - random() % number);
      }
    }
  }
  return all;
}

const std::vector<std::string> kNames = {"ann", "bob", "gate/eve"};

audit::Answer part_of(const audit::Answer& all, std::uint64_t from, std::uint64_t to) {
  audit::Answer out;
  for (std::uint64_t i = from; i < to; ++i) *out.add_updates() = all.updates(static_cast<int>(i));
  return out;
}

class ArchivedGraphTest : public ::testing::Test {
 protected:
  ArchivedGraphTest() {
    const std::filesystem::path memory = "/dev/shm";
    const auto parent =
        std::filesystem::exists(memory) ? memory : std::filesystem::temp_directory_path();
    std::string pattern = (parent / "steward_archived_XXXXXX").string();
    folder_ = ::mkdtemp(pattern.data());
    open();
  }
  ~ArchivedGraphTest() override {
    archive_.reset();
    std::filesystem::remove_all(folder_);
  }

  void open(ArchivedGraph::Use use = ArchivedGraph::Use::kArchive) {
    archive_.reset();
    auto opened = ArchivedGraph::open(folder_, use);
    ASSERT_TRUE(opened) << opened.error().message;
    archive_ = std::move(*opened);
  }

  std::string folder_;
  std::unique_ptr<ArchivedGraph> archive_;
};

// However it comes in pieces, and over restarts: the same graph, names and labels as all at once.
TEST_F(ArchivedGraphTest, HoldsWhatTheClusterHad) {
  constexpr std::uint64_t kUpdates = 20'000;
  const audit::Answer all = make_history(7, kUpdates);
  std::mt19937_64 random(8);
  for (std::uint64_t from = 0; from < kUpdates;) {
    const std::uint64_t to = std::min<std::uint64_t>(kUpdates, from + random() % 5000);
    ASSERT_EQ(archive_->next(), from);
    ASSERT_TRUE(archive_->add(part_of(all, from, to), kNames));
    from = to;
    if (random() % 2 == 0) open();
  }
  const auto catalogue = archive_->catalogue();
  ASSERT_TRUE(catalogue) << catalogue.error().message;
  ExportedUpdates updates;
  Catalogue expected;
  const auto nodes = updates.take(all, kNames);
  for (const ExportedNode& node : *nodes) ASSERT_TRUE(add_to(expected, node));
  ASSERT_EQ(catalogue->graph.end(), kUpdates);
  ASSERT_EQ(catalogue->items.size(), expected.items.size());
  for (std::size_t i = 0; i < expected.items.size(); ++i) {
    ASSERT_EQ(catalogue->items[i].name, expected.items[i].name);
    ASSERT_EQ(catalogue->items[i].own, expected.items[i].own);
  }
  expected.clients = updates.clients();
  expected.origin = Origin::kCluster;
  ASSERT_EQ(catalogue->clients, expected.clients);

  // Also piece by piece, where no question leaves marks behind for the next one.
  using Marks = std::vector<std::string>;
  for (const Marks& marks : {Marks{"client:gate/eve@9000", "corrupt:SET k3", "cleared:SET k5"},
                             Marks{"SET k7", "restarted:ann@5000", "restarted:gate@19000"}}) {
    const auto verdicts = Verdicts::of(expected, *ItemNames(expected).find_marks(marks));
    const WhatIf wanted = items_by_label(expected, *verdicts, kUpdates);
    EXPECT_GT(wanted.corrupt.count, 0U);
    open(ArchivedGraph::Use::kAsk);
    const auto found = archive_->what_if(marks, kUpdates);
    ASSERT_TRUE(found) << found.error().message;
    EXPECT_EQ(found->corrupt.names, wanted.corrupt.names);
    EXPECT_EQ(found->suspect.names, wanted.suspect.names);
    EXPECT_EQ(found->exposed->names, wanted.exposed->names);
    EXPECT_EQ(found->not_affected, wanted.not_affected);
  }
}

TEST_F(ArchivedGraphTest, TakesWhatAnAdoptionAddsToUpdatesThatItHas) {
  audit::Answer all = make_history(1, 20);
  for (audit::UpdateInfo& one : *all.mutable_updates()) {
    one.clear_cells();
    one.set_gate(false);
    one.set_title("SET k" + std::to_string(one.update()));
  }
  ASSERT_TRUE(archive_->add(all, kNames));
  audit::Answer later;
  later.add_amended(19);
  later.add_amended_by(3);
  ASSERT_TRUE(archive_->add(later, kNames));
  open(ArchivedGraph::Use::kAsk);
  EXPECT_EQ(archive_->what_if({"SET k3"}, 10)->suspect.names,
            std::vector<std::string>{"SET k19=19"});
}

// The cluster had forgotten 0 to 99 at first, and 300 to 399 before they were asked for.
TEST_F(ArchivedGraphTest, SaysWhatIsMissingAndWhatRestsOnIt) {
  audit::Answer all = make_history(1, 500);
  for (int i = 0; i < all.updates_size(); ++i) all.mutable_updates(i)->clear_cells();
  all.mutable_updates(150)->add_cells()->add_all_of(99);
  all.mutable_updates(160)->add_cells()->add_all_of(100);
  all.mutable_updates(450)->add_cells()->add_all_of(350);
  all.mutable_updates(460)->add_cells()->add_all_of(400);
  all.mutable_updates(470)->add_cells()->add_all_of(150);
  ASSERT_TRUE(archive_->add(part_of(all, 100, 300), kNames));
  EXPECT_EQ(archive_->next(), 300U);
  open();
  EXPECT_EQ(archive_->next(), 300U);
  ASSERT_TRUE(archive_->add(part_of(all, 400, 500), kNames));
  open();
  EXPECT_EQ(archive_->next(), 500U);
  ASSERT_EQ(archive_->missing().size(), 2U);
  const auto catalogue = archive_->catalogue();
  ASSERT_TRUE(catalogue);
  EXPECT_EQ(catalogue->items[0].name, "missing=0-99");
  // Nodes: the first gap is 0, update 100 is 1; the second gap is 201, update 400 is 202.
  const Graph& graph = catalogue->graph;
  ASSERT_EQ(graph.end(), 302U);
  EXPECT_EQ(graph.at(51).cells(), (Cells{{0}}));
  EXPECT_EQ(graph.at(61).cells(), (Cells{{1}}));
  EXPECT_EQ(graph.at(252).cells(), (Cells{{201}}));
  EXPECT_EQ(graph.at(262).cells(), (Cells{{202}}));
  EXPECT_EQ(graph.at(272).cells(), (Cells{{51}}));
}

TEST_F(ArchivedGraphTest, RefusesAnswersThatMakeNoSense) {
  const audit::Answer all = make_history(1, 20);
  ASSERT_TRUE(archive_->add(part_of(all, 0, 10), kNames));
  EXPECT_FALSE(archive_->add(part_of(all, 9, 20), kNames));
  open();
  audit::Answer later = part_of(all, 10, 11);
  later.mutable_updates(0)->add_cells()->add_all_of(10);
  EXPECT_FALSE(archive_->add(later, kNames));
  open();
  EXPECT_FALSE(archive_->add(part_of(all, 10, 20), {"ann"}));
  open();
  EXPECT_EQ(archive_->next(), 10U);
}

TEST_F(ArchivedGraphTest, IsOfOneClusterAndOfOneProgramAtATime) {
  ASSERT_TRUE(archive_->claim("one"));
  open();
  ASSERT_TRUE(archive_->claim("one"));
  const Status other = archive_->claim("two");
  ASSERT_FALSE(other);
  EXPECT_EQ(other.error().message, folder_ + " is the archive of another cluster");
  const auto second = ArchivedGraph::open(folder_, ArchivedGraph::Use::kArchive);
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, ErrorCode::kUnavailable);
  EXPECT_NE(second.error().message.find("in use by another `steward graph`"), std::string::npos);
}

TEST_F(ArchivedGraphTest, IsNotMadeOfAServersData) {
  archive_.reset();
  std::filesystem::remove_all(folder_);
  {
    auto store = storage::RocksStore::open(folder_);
    ASSERT_TRUE(store);
    ASSERT_TRUE((*store)->write({{{Bytes(process::kServerRecord), "server = 0.0"}}, {}}, true));
  }
  for (const auto use : {ArchivedGraph::Use::kArchive, ArchivedGraph::Use::kAsk}) {
    const auto opened = ArchivedGraph::open(folder_, use);
    ASSERT_FALSE(opened);
    EXPECT_EQ(opened.error().message, folder_ + " holds the data of a server, and is no archive");
  }
}

}  // namespace
}  // namespace steward::cli
