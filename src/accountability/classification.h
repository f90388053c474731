// What is tainted: labels of all nodes of a graph under a set of marks.
//
// Marks. They come from outside: an intrusion detector, a person.
//   kCorruptUpdate  the update is bad and its client malicious: all that it did from then on
//   kClientFrom     the client is malicious from this timestamp on, whether it has acted or not
//   kHonestBad      the update is bad, its client made a mistake: nothing else of it
//   kCleared        somebody looked: the update is right although what it rests on is not. It stops
//                   the taint, unless it is corrupt itself.
//   kRestarted      from this timestamp on the client knows nothing of what it saw before
//
// Labels. Corrupt: a mark says so, directly or through its client's FIFO edges, which no cell can
// make good. Suspect: not corrupt nor cleared, and each of its cells holds a tainted (corrupt
// or suspect) node. Not affected: the rest. Being suspect makes no client malicious.
//
// The second degree, where it is asked for. A client names what it read once, and may use it for
// ever. So an update is *exposed* if it is neither of these nor cleared, and each of its cells
// holds a node that is corrupt, suspect or exposed, or that was so for an earlier update of its
// client.
//
// How. A node's label is a function of the marks and of the labels of earlier nodes only. So
// the labels are right from the first node on if they are recomputed, in order, from the first one
// whose own marks changed: this is the propagation for a new mark and for a withdrawn one alike.
// There is no counter or visited flag that a withdrawal would have to undo, so withdrawn is the
// same as never marked, and the order of marks cannot matter. Cost: O(n + d) over the nodes and
// dependencies from the mark on, one byte a node. A worklist over dependents would do less for a
// mark with few dependents, and need twice the memory for the way back; the whole pass over 4
// million updates takes less than people notice (docs/performance.md).
//
// Limits. A mark that reaches before the graph's horizon cannot be followed there: the result is
// then unbounded(), and everything that rests on forgotten nodes counts as suspect. Labels that
// forgotten nodes had are remembered where they were tainted, and not by which mark: they stay when
// some marks are withdrawn. When all are, it is as if none had been. Of more than kMaxRemembered
// such nodes, the older half counts as tainted with all between them. This says too much, never too
// little, until somebody has looked at the state and forgives it.
//
// Not thread-safe. Deterministic.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "accountability/graph.h"

namespace steward::accountability {

// kUnknown is no label of a Classification: only files say that they do not know (verdicts.h).
enum class Label : std::uint8_t { kNotAffected, kSuspect, kCorrupt, kExposed, kUnknown };

inline bool is_tainted(Label label) { return label == Label::kSuspect || label == Label::kCorrupt; }
inline bool is_affected(Label label) { return is_tainted(label) || label == Label::kExposed; }

const char* to_string(Label label);

// Nor does one take kDoubtful, which says that an item may be the bad one.
enum class MarkKind : std::uint8_t {
  kCorruptUpdate,
  kClientFrom,
  kHonestBad,
  kCleared,
  kRestarted,
  kDoubtful
};

struct Mark {
  MarkKind kind = MarkKind::kCorruptUpdate;
  Node node = 0;  // unless it is_of_client()
  Client client = 0;
  Timestamp from = 0;

  friend auto operator<=>(const Mark&, const Mark&) = default;
};

inline bool is_of_client(const Mark& mark) {
  return mark.kind == MarkKind::kClientFrom || mark.kind == MarkKind::kRestarted;
}

inline bool is_malice(const Mark& mark) {
  return mark.kind == MarkKind::kClientFrom || mark.kind == MarkKind::kCorruptUpdate;
}

constexpr Mark corrupt_update(Node node) { return {MarkKind::kCorruptUpdate, node, 0, 0}; }
constexpr Mark honest_bad(Node node) { return {MarkKind::kHonestBad, node, 0, 0}; }
constexpr Mark doubtful(Node node) { return {MarkKind::kDoubtful, node, 0, 0}; }
constexpr Mark cleared(Node node) { return {MarkKind::kCleared, node, 0, 0}; }
constexpr Mark client_from(Client client, Timestamp from) {
  return {MarkKind::kClientFrom, 0, client, from};
}

constexpr Mark restarted(Client client, Timestamp from) {
  return {MarkKind::kRestarted, 0, client, from};
}

struct Counts {  // of updates; gates are none
  std::uint64_t not_affected = 0;
  std::uint64_t suspect = 0;
  std::uint64_t corrupt = 0;
  std::uint64_t exposed = 0;

  friend bool operator==(const Counts&, const Counts&) = default;
};

// The name of a user who stands for many. They know nothing of each other, and each names his own
// previous update.
inline constexpr std::string_view kApartUser = "(apart)";

inline constexpr std::size_t kMaxRemembered = 1U << 20;

// Forgotten nodes of which something was so.
struct Remembered {
  std::vector<Node> nodes;  // in order
  Node until = 0;           // and all before this one

  bool contains(Node node) const;
  bool empty() const { return nodes.empty() && until == 0; }
  std::optional<Node> last() const;
  void add(const Remembered& more);
  bool shorten();  // where there are too many; whether it was so

  friend bool operator==(const Remembered&, const Remembered&) = default;
};

// What labels depend on beside the nodes that the graph holds. Who goes on from one marks clients
// and not corrupt updates, since the client of a forgotten update is not known.
struct Legacy {
  Remembered tainted;
  Remembered unresolved;  // tainted without any mark
  std::map<Mark, bool> marks;
  Remembered exposed;
  std::set<Client> have_seen;  // taint, by their last forgotten update
};

class Classification {
 public:
  // `graph` outlives it. Whoever adds to the graph, or forgets, calls catch_up() before he asks for
  // labels; marks do so themselves. A node that was never labelled may not be forgotten: checked.
  explicit Classification(const Graph& graph);

  // With the same labels as the one that gave `legacy`, of an equal graph.
  Classification(const Graph& graph, Legacy legacy);
  Legacy legacy() const {
    return {tainted_before_, unresolved_before_, marks_, exposed_before_, seen_before_};
  }

  // Asks for the second degree, of all nodes that are held; null: no more. `remembers` is false of
  // a client that stands for many who know nothing of each other.
  // `withdrawal_keeps_exposure` is false only to execute logs of older rules (see forget_marks).
  using Remembers = std::function<bool(Client)>;
  void follow_exposure(Remembers remembers, bool withdrawal_keeps_exposure = true);

  // After Graph::amend(), with the first node that it changed.
  void relabel(Node from);

  // Labels the nodes that are new, and lets go of those that the graph forgot. O(new ones).
  void catch_up();

  // Idempotent. kNotFound for a node that was never or is no longer there, or an unknown client;
  // kBadInput for a gate that is to have a malicious client.
  Status mark(const Mark& mark);

  // kNotFound if it is not marked so, or if the node is forgotten and was marked corrupt or
  // cleared: nobody can look again at what rested on it.
  Status withdraw(const Mark& mark);

  // Several at once, for the cost of one.
  Status mark_all(const std::vector<Mark>& marks) { return replace({}, marks); }
  // Withdraws some and makes others; all or nothing.
  Status replace(const std::vector<Mark>& withdrawn, const std::vector<Mark>& made);

  // From now on forgotten nodes are right, whatever they were and marks say.
  void forgive_forgotten();

  Label label(Node node) const;                     // forgotten nodes too
  const Counts& counts() const { return counts_; }  // of the nodes that are held
  const Graph& graph() const { return graph_; }

  // In order. The value says whether the mark reached before the horizon when it was made.
  const std::map<Mark, bool>& marks() const { return marks_; }
  bool unbounded() const { return beyond_ != 0; }

  // Whether a node that is held is tainted whatever marks say.
  bool is_unresolved(Node node) const { return (states_.at(node - base_) & kUnresolvedBit) != 0; }

  // Of the client's updates, those from here on are corrupt; nullopt: none.
  std::optional<Timestamp> malicious_from(Client client) const;
  bool is_marked(Node node, MarkKind kind) const;  // kHonestBad or kCleared

  // Whether forgotten nodes were tainted. No snapshot from there on is without them.
  bool is_tainted_before_horizon() const { return !tainted_before_.empty(); }

  // All forgotten nodes before these count as tainted, and as exposed, since too many were.
  std::pair<Node, Node> blurred_until() const {
    return {tainted_before_.until, exposed_before_.until};
  }

  // One that is tainted, or else one that is exposed.
  std::optional<Node> worst_forgotten() const;

  // Of a node that is held: the first update by which its client had seen taint before it, since it
  // was last restarted. nullopt if it had seen none, or if that is forgotten.
  std::optional<Node> had_seen_by(Node node) const;

  std::size_t memory_bytes() const;

 private:
  static constexpr std::uint8_t kLabelBits = 3;
  static constexpr std::uint8_t kHonestBadBit = 4;
  static constexpr std::uint8_t kClearedBit = 8;
  static constexpr std::uint8_t kUnresolvedBit = 16;  // tainted without any mark
  static constexpr std::uint8_t kSeenBit = 32;        // its client has seen taint by now
  static constexpr std::uint8_t kFoundBits = kLabelBits | kUnresolvedBit | kSeenBit;
  static constexpr std::uint64_t kNever = kUnresolvable;

  struct ClientState {
    std::optional<Timestamp> from;  // malicious from this timestamp
    Node first_corrupt = kNever;    // its first node at or after that
    bool may_have_seen = false;     // saves looking at its previous update
  };

  Status check(const Mark& mark) const;
  Status check_withdrawal(const Mark& mark) const;
  Node take_back(const Mark& mark);  // bookkeeping, as enter()
  Node enter(const Mark& mark);      // bookkeeping; the first node whose own marks changed
  Node set_own(const Mark& mark);
  Node set_malicious_from(Client client);  // from the marks; the first node that this may change
  bool reaches_forgotten(const Mark& mark) const;
  bool is_tainted(Node node) const;
  std::uint8_t label_of(const NodeView& view) const;
  std::uint8_t second_degree_of(const NodeView& view, std::uint8_t label);  // with kSeenBit
  bool had_seen(const NodeView& view) const;
  Timestamp last_restart(Client client, Timestamp time) const;  // not after `time`; 0: none
  std::uint8_t found_of(const NodeView& view);                  // of kFoundBits
  bool forget_marks();
  bool forget();
  void label_from(Node first_new);
  void count(const NodeView& view, std::uint8_t state, bool add);

  const Graph& graph_;
  std::vector<std::uint8_t> states_;  // label and bits, from base_ on
  std::vector<ClientState> clients_;
  // The earliest timestamps that marks give for a client, each with how many marks give it.
  std::map<std::pair<Client, Timestamp>, std::uint32_t> malice_;
  std::map<Mark, bool> marks_;
  Remembered tainted_before_;     // forgotten nodes that were tainted then
  Remembered unresolved_before_;  // and those that were without any mark
  Remembered exposed_before_;
  std::set<Client> seen_before_;
  Remembers remembers_;
  bool withdrawal_keeps_exposure_ = true;
  Node base_ = 0;
  std::uint64_t beyond_ = 0;  // marks whose value is true
  Counts counts_;
};

}  // namespace steward::accountability
