// The client's side of accountability: what somebody has read, until a write has named it. Beyond
// limits::kMaxDependencies updates the oldest are named as "any before this one". Alternatives are
// named as such while all their combinations fit into one update, and else as ordinary reads. Not
// thread-safe.
#pragma once

#include <map>
#include <optional>

#include "common/bytes.h"
#include "common/result.h"
#include "service/audit/audit.pb.h"

namespace steward::audit {

// An error's text is one for Redis clients.
Result<Response> parse_response(BytesView encoded);

class Provenance {
 public:
  using Moment = std::uint64_t;

  // Of a payload for the service, which is an update or a query. `user`: on whose behalf, where the
  // client has several.
  Bytes request(Bytes payload, bool update, View view = VIEW_LIVE, BytesView user = {}) const;

  // The service's result, and takes note of who wrote it. `named`: now() when the request was made,
  // where others were answered since.
  Result<Bytes> result(BytesView response, std::optional<Moment> named = std::nullopt);

  // --- the steps of these two

  Moment now() const { return now_; }
  void forget(Moment named);  // once the write that was made then is in the graph
  void note(const Response& response);
  // Names what has been read, also by `other`, in an update that names nothing yet.
  void name_in(Request& update, const Provenance* other = nullptr) const;

  void forget() { forget(now_); }
  bool empty() const { return read_.empty() && choices_.empty() && !records_ && !older_; }
  std::size_t size() const { return read_.size(); }
  // Updates that were read and will not be named one by one, since there were too many.
  std::uint64_t dropped() const { return dropped_; }

  // "Any update before this one", of a state that had so many adoptions behind it, or more.
  struct Summary {
    std::uint64_t read_before = 0;
    std::uint64_t adoptions = ~std::uint64_t{0};

    void add(const Summary& other);
  };
  Summary summary() const;  // of all that is not named yet
  void note(const Summary& summary) { widen(older_, summary); }

 private:
  struct Read {
    std::uint64_t digest = 0;
    std::uint64_t adoptions = 0;
    Moment at = 0;
  };
  struct Broad {
    Summary of;
    Moment at = 0;
  };

  // The writers of one read of alternatives, with their digests.
  using Choice = std::map<std::uint64_t, std::uint64_t>;
  using Choices = std::map<Choice, Read>;  // whose digests are unused

  void note_read(std::uint64_t update, std::uint64_t digest, std::uint64_t adoptions);
  void note_choice(const Response& response);
  void name_reads_in(Request& update) const;
  static void name_choices_in(Request& update, const Choices& choices);
  void widen(std::optional<Broad>& broad, const Summary& more);

  std::map<std::uint64_t, Read> read_;  // by update
  Choices choices_;
  std::optional<Broad> records_;  // it has looked at which ones there are
  std::optional<Broad> older_;
  Moment now_ = 0;
  std::uint64_t dropped_ = 0;
};

}  // namespace steward::audit
