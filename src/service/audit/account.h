// The Accountability Graph of a running cluster: what its updates rest on, and what operators
// marked.
//
// An update depends on what its client says and, in each alternative, on the last writers of what
// it read itself when it was executed. What a client names that is not there, or not with that
// digest, is tainted for good; it is never refused, since it is ordered already. Who looks at which
// records there are depends on all that made or deleted one; gates over these are made as they
// become many.
//
// Clients are named by their public keys, and by the name of a user behind it where the client
// gives one, as a gateway does. A mark on a key alone concerns all its users, also those to come.
//
// From rules 6 on labels have the second degree, and an adoption adds to the updates that it has
// executed what they read then (docs/protocols/graph.md#dependency-tracking).
//
// Memory. When the graph takes more than it may, the oldest updates are forgotten, in pieces. Of
// those it is remembered which were tainted. What is read and was last written by an update that is
// not even named any more rests on the `past`, a gate that is tainted only while a mark reaches
// back beyond what is held.
//
// As pages: a log of entries, one for each update and gate that is held, and an inheritance: what
// does not follow from them. Labels follow from both, so that a server that restarts or takes a
// snapshot has the same account as one that never did.
//
// Not thread-safe. Deterministic.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "accountability/classification.h"
#include "common/features.h"
#include "crypto/sha256.h"
#include "service/audit/audit.pb.h"
#include "service/audit/paged_log.h"
#include "service/audit/paged_text.h"
#include "service/built_in.h"
#include "steward/state_machine.h"

namespace steward::audit {

using accountability::Client;
using accountability::kApartUser;
using accountability::Label;
using accountability::Node;

inline constexpr std::size_t kClientKeyBytes = 32;

// What an update did when it was executed again, beyond what the graph has of it.
struct Amendment {
  Node update = 0;
  std::vector<Node> read;
  bool makes_or_deletes = false;
};

// Whether `view` is without updates of this label.
bool is_excluded(View view, Label label);

bool is_user_name(BytesView name);  // others are never told apart

// An order for the log, as it would be given to `steward graph`, with keys in hexadecimal. Servers
// keep these words in their state: they change only with the rules.
std::string in_words(const Order& order, Rules rules);

class Account {
 public:
  // `graph_bytes`: what the graph may take.
  Account(std::uint64_t graph_bytes, Rules rules);
  Account(const Account&) = delete;
  Account& operator=(const Account&) = delete;

  // One more update, which wrote, and read what the updates `read` wrote, in order.
  Node add(const Author& author, const Request& request, const std::vector<Node>& read,
           bool makes_or_deletes);

  // Rests on all that made or deleted records so far; nullopt if there are none.
  std::optional<Node> records();
  using IsLeftOut = std::function<bool(Node)>;
  // Rests on the updates before `end` that are in the state and were held when somebody asked.
  std::optional<Node> all_before(Node end, const IsLeftOut& is_left_out);
  // Rests on `updates`, which the last adoption has left out.
  std::optional<Node> left_out(const std::vector<Node>& updates);
  std::optional<Node> past() const { return past_; }

  // --- adoptions

  // `read`: the last writers of what a held update reads now. nullopt: the graph has all that.
  std::optional<Amendment> amendment(Node update, std::vector<Node> read,
                                     bool makes_or_deletes) const;
  // `keeps_forgotten_taint`: the adopted state may.
  void note_adoption(const std::vector<Amendment>& amendments, const IsLeftOut& is_left_out,
                     bool keeps_forgotten_taint);
  std::uint64_t adoptions() const { return adoptions_; }  // from rules 6 on
  const std::map<Node, accountability::Cell>& amended() const { return amended_; }  // and held

  // Without Feature::kOrderedGraphPages, what pages say depends on when somebody asked for them.
  void set_rules(Rules rules);
  // After each update: the pages follow from the order alone.
  void settle();

  // --- orders: as before when refused

  Status mark(const GraphMark& mark);
  Status withdraw(const GraphMark& mark);
  void forgive();
  void note(const Order& order);  // in the digest

  // --- what is forgotten

  bool is_full(unsigned times = 1) const;  // takes more than so many times what it may
  Node next_horizon() const { return graph_.horizon() + graph_.segment_nodes(); }
  void forget();  // all before next_horizon()
  // Forgotten, was not tainted, and is not now.
  bool is_settled(Node update) const;

  const accountability::Graph& graph() const { return graph_; }
  const accountability::Classification& labels() const { return *labels_; }
  const std::vector<Bytes>& clients() const { return clients_; }
  bool holds_update(Node node) const;    // and it is no gate
  BytesView key_of(Node update) const;   // of the client of one that is held
  BytesView user_of(Node update) const;  // that key, and the name if he has one
  bool has_named_users(BytesView key) const;
  Rules rules() const { return rules_; }
  std::uint64_t updates() const { return updates_; }
  const GraphStart& start() const { return start_; }
  // Whether this number is one of a graph that was stopped before this one was started.
  bool is_of_earlier_graph(Node update) const { return update < start_.update; }
  Dependency dependency(Node update) const;
  std::vector<GraphMark> marks() const;
  AccountFigures figures() const;

  // --- as pages

  PagedLog& entries() { return entries_; }
  PagedText& inheritance() { return inheritance_; }
  void save(Head& head);
  // Once both have been loaded, or changed. False when they make no sense, or when the account is
  // too old to be brought forward; it is then undefined.
  bool load(const Head& head, const IsLeftOut& is_left_out);

 private:
  using Covers = std::map<Client, accountability::Timestamp>;  // from which of its updates on
  struct MarkOrder {
    bool operator()(const GraphMark& a, const GraphMark& b) const;
  };

  using Accused = std::set<accountability::Mark>;

  Bytes name_of(const Author& author, const Bytes& user) const;
  bool tells_apart(const Bytes& key, const Bytes& user) const;
  void declare(const Request& request, Entry& entry);
  std::uint64_t distance_to(Node node) const;
  Node resolve(const Dependency& dependency) const;

  void fill_segment(Entry& entry);
  Node enter(const Entry& entry);
  Node add_gate(const std::vector<Node>& all_of);
  void extend(std::optional<Node>& gate, const std::vector<Node>& more);
  std::vector<Node> forgotten_writers(Node update, const IsLeftOut& is_left_out,
                                      bool with_taint) const;
  void enter(const Amendment& amendment);
  bool take_amendment(const Entry& entry);
  void amend_graph();
  void follow_exposure();
  Result<Node> append(const Entry& entry, PagedLog::Place place);
  Result<accountability::Cells> cells_of(const Entry& entry, Node next);
  void begin_entry(std::size_t nodes, PagedLog::Place place);
  void add_client(const Bytes& name);
  void drop_forgotten();
  void find_records(const IsLeftOut& is_left_out);

  Status check(const GraphMark& mark) const;
  void keep_name(const Bytes& client);
  Covers covers_of(const GraphMark& mark) const;
  bool cover(Client newcomer);
  void accuse();

  Bytes encode_inheritance() const;
  bool begin_loading(const Inheritance& inheritance, const Head& head);
  bool load_entries(const Head& head);
  bool load_marks(const Inheritance& inheritance);

  const std::uint64_t graph_bytes_;
  accountability::Graph graph_;
  std::optional<accountability::Classification> labels_;
  std::vector<Bytes> clients_;
  std::map<Bytes, Client> numbers_;
  std::map<Bytes, std::size_t> names_;  // how many of them each key has
  std::uint64_t updates_ = 0;
  GraphStart start_;
  crypto::Digest chain_;  // over all entries and orders

  // Of each node that is held.
  std::deque<std::uint64_t> digests_;
  std::deque<bool> makes_or_deletes_;
  std::deque<PagedLog::Place> begins_;  // of each segment, in entries_

  std::optional<Node> past_;
  std::optional<Node> records_;   // a gate over what made or deleted records before it
  std::vector<Node> since_then_;  // the others, in order
  std::optional<Node> all_;
  Node all_end_ = 0;
  std::optional<Node> left_out_;

  std::uint64_t adoptions_ = 0;
  std::map<Node, accountability::Cell> amended_;
  std::map<Node, accountability::Cell> to_amend_;  // of these, what the graph has yet to be told

  std::map<GraphMark, Covers, MarkOrder> marks_;
  Accused accused_;  // what the labels know of

  PagedLog entries_;      // only the last page is held
  PagedLog::Place read_;  // up to which the graph has been made from them
  PagedText inheritance_;
  bool inheritance_is_old_ = false;
  Rules rules_ = Rules::oldest();
};

// The first 64 bits of the SHA-256, never 0.
std::uint64_t short_digest(BytesView bytes);

// Ascending numbers as steps from one to the next, and back.
void write_steps(const std::vector<Node>& numbers,
                 google::protobuf::RepeatedField<std::uint64_t>& to);
std::vector<Node> read_steps(const google::protobuf::RepeatedField<std::uint64_t>& steps);

}  // namespace steward::audit
