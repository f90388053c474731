#include "cli/client/presentable.h"

#include <set>

#include "net/link_word.h"

namespace steward::cli {
namespace {

// Far more than a correct server says.
constexpr std::size_t kMostSaidBytes = 512;
constexpr std::size_t kMostReleaseBytes = 24;
constexpr int kMostSaidItems = 4096;

// `check` may change an item, and says whether it stays.
template <class List, class Check>
void sift(List& list, const Check& check) {
  int kept = 0;
  for (int i = 0; i < list.size() && kept < kMostSaidItems; ++i) {
    if (check(list[i])) list.SwapElements(kept++, i);
  }
  list.erase(list.begin() + kept, list.end());
}

}  // namespace

std::string presentable(const std::string& text) { return net::printable(text, kMostSaidBytes); }

void make_presentable(const ClusterConfig& config, ServerId id, wire::StatusReply& status) {
  const auto exists = [&config](SiteId site, ServerIndex server = 0) {
    return site < config.sites.size() && server < config.sites[site].members();
  };
  const auto as_text = [](std::string& text) {
    text = presentable(text);
    return true;
  };
  status.set_site(id.site);
  status.set_server(id.server);
  if (!exists(status.leader_site())) status.clear_leader_site();
  if (!exists(id.site, status.local_leader())) status.clear_local_leader();
  as_text(*status.mutable_silent());
  as_text(*status.mutable_site_key_scheme());
  as_text(*status.mutable_refresh_phase());
  status.set_release(net::printable(status.release(), kMostReleaseBytes));
  sift(*status.mutable_counters(),
       [&](wire::Counter& one) { return as_text(*one.mutable_name()); });
  sift(*status.mutable_links(), [&](const wire::LinkStatus& one) { return exists(one.site()); });
  sift(*status.mutable_evidence(), [&](const wire::Evidence& one) {
    return one.has_site() ? exists(one.site()) : exists(id.site, one.server());
  });
  if (status.has_wait()) {
    sift(*status.mutable_wait()->mutable_sites(), exists);
    sift(*status.mutable_wait()->mutable_servers(),
         [&](ServerIndex server) { return exists(id.site, server); });
  }
  if (status.has_fork()) sift(*status.mutable_fork()->mutable_sites(), exists);
  std::set<ServerId> named;  // each once: opinions of a peer are counted
  sift(*status.mutable_peers(), [&](wire::PeerStatus& one) {
    sift(*one.mutable_differs(), as_text);
    return exists(one.site(), one.server()) && named.insert({one.site(), one.server()}).second;
  });
}

}  // namespace steward::cli
