// A Reservation lets a server of a Byzantine site propose and prepare without a sync
// (docs/protocols/agreement.md#one-sync-for-a-round). Its record says up to which sequence number
// of which view the server may have cast votes that its log lacks. A server that finds the record
// at its start casts no further vote up to there. It is not thread-safe.
#pragma once

#include <vector>

#include "protocol/agreement/core.h"
#include "protocol/agreement/reader.h"

namespace steward::agreement {

class Reservation {
 public:
  // This takes the record of an earlier run, and returns false if that is malformed.
  [[nodiscard]] bool load(BytesView record);

  // This returns true if a vote for that place needs no sync.
  bool covers(View view, Sequence n) const { return view == view_ && n <= reserved_; }
  // An earlier run may have voted up to this sequence number of that view.
  Sequence abstains_through(View view) const { return view == view_ ? abstains_through_ : 0; }

  // A server that stops reserving stores that its log is complete.
  void set_wanted(bool is_wanted, std::vector<Append>& out);
  // The caller syncs in this step anyway. It does nothing unless a reservation is wanted.
  void extend(View view, Sequence through, std::vector<Append>& out);

  void encode(Bytes& out) const;
  void decode(Reader& in);

 private:
  void store(std::vector<Append>& out) const;

  bool is_wanted_ = false;
  View view_ = 0;
  // The record holds `reserved_`, which never falls below `abstains_through_`. The duty to abstain
  // therefore survives further restarts, until a later view is installed.
  Sequence reserved_ = 0;
  Sequence abstains_through_ = 0;
};

}  // namespace steward::agreement
