// Counts the servers' notes (ShareEpochs::note) of an epoch that the site has forgotten, for
// example because it was restored from a backup. The site adopts such an epoch when as many servers
// as it takes to sign have sent the same note. It is part of the replicated state. Not thread-safe.
#pragma once

#include <map>

#include "common/features.h"
#include "protocol/signing/share_epochs.h"
#include "wire/site.pb.h"

namespace steward::site {

class EpochNotes {
 public:
  // `epochs` outlives this object.
  explicit EpochNotes(const ShareEpochs& epochs) : epochs_(epochs) {}

  Refusal refuse(ServerIndex from, const Bytes& note) const;
  // Replaces the server's note with this one of `epoch`. Returns whether enough servers agree on
  // it.
  bool add(ServerIndex from, const Bytes& note, crypto::ShareEpoch epoch, Rules rules);
  void clear() { notes_.clear(); }

  // Tells whether the server's note of this epoch would be of no use.
  bool has_noted(ServerIndex server, crypto::ShareEpoch epoch) const;
  bool has_note_of(ServerIndex server) const { return has_noted(server, epochs_.next_epoch()); }
  // Returns how many notes of the server were ordered, or 0 below cluster version 7.
  std::uint32_t count_of(ServerIndex server) const;

  void collect(wire::RefreshPage& page) const;
  void load(const wire::RefreshPage& page);

 private:
  struct Note {
    crypto::ShareEpoch epoch = 0;
    Bytes digest;
    std::uint32_t count = 0;
  };

  const ShareEpochs& epochs_;
  std::map<ServerIndex, Note> notes_;
};

}  // namespace steward::site
