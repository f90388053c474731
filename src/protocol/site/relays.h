// Relays keeps a site from fetching the state again and again because a Byzantine leader site
// withholds its proposals (docs/protocols/pace.md#a-neglected-site). It decides when this site asks
// the others for each batch that they commit, and remembers which sites have asked this one. It is
// part of the logical machine, and is not thread-safe.
#pragma once

#include <vector>

#include "common/ids.h"
#include "protocol/site/application.h"
#include "protocol/site/site_links.h"
#include "wire/site.pb.h"

namespace steward::site {

class Relays {
 public:
  // A request holds for so many batches, and a site that still needs it renews it long before.
  static constexpr Sequence kLasts = 1024;
  static constexpr Sequence kRenewedAfter = kLasts / 4;

  // Both references outlive this object.
  Relays(const Application& application, SiteLinks& links)
      : application_(application), links_(links) {}

  // The site has a backlog up to `followed`, and its core has committed up to `committed`. It
  // fetches the state of `checkpoint`, which is 0 once that is installed.
  void on_backlog(Sequence checkpoint, Sequence followed, Sequence committed);
  // Another site has shown batch `n`, and this one knows the order up to `known`.
  void on_batch_shown(Sequence n, Sequence known);

  void on_request(SiteId from, Sequence committed);
  // Returns the sites whose requests cover batch `n`.
  std::vector<SiteId> askers(Sequence n) const;

  void collect(wire::MachinePage& page) const;
  void load(const wire::MachinePage& page) { page_ = page.relays(); }

 private:
  void ask(Sequence known);

  const Application& application_;
  SiteLinks& links_;
  wire::RelaysPage page_;
};

}  // namespace steward::site
