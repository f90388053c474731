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

// It wraps requests for the graph and unwraps their results. A subclass remembers what was read.
class ReadTracker {
 public:
  using Moment = std::uint64_t;

  virtual ~ReadTracker() = default;
  virtual Moment now() const = 0;

  // `user` says on whose behalf the payload is sent, where the client has several users.
  Bytes request(Bytes payload, bool update, View view = VIEW_LIVE, BytesView user = {});
  // Returns the service's result. `named` is now() just after the request was made, and matters if
  // others were answered since. `commands` counts those that wait for a reply, sent or not.
  Result<Bytes> result(BytesView encoded, std::optional<Moment> named = std::nullopt,
                       std::size_t commands = 0);

 private:
  virtual void on_request(Request& request, bool update) = 0;
  virtual void on_response(Response& response, Moment named, std::size_t commands) = 0;
};

class Provenance final : public ReadTracker {
 public:
  Moment now() const override { return now_; }
  void forget(Moment named);  // once the write that was made then is in the graph
  void note(const Response& response);
  void note_read(std::uint64_t update, std::uint64_t digest, std::uint64_t adoptions);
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

  void on_request(Request& request, bool update) override;
  void on_response(Response& response, Moment named, std::size_t commands) override;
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
