// For tests of the backlog of the Steward protocol: a store in memory, and the votes of sites.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "protocol/site/application.h"
#include "protocol/steward/messages.h"

namespace steward::ordering {

class BacklogInMemory final : public site::BacklogStore {
 public:
  std::optional<Bytes> get(BytesView name) const override {
    const auto found = records_.find(Bytes(name));
    return found == records_.end() ? std::nullopt : std::optional(found->second);
  }
  void put(BytesView name, BytesView value) override { records_[Bytes(name)] = value; }
  void clear() override { records_.clear(); }
  std::uint64_t bytes() const override {
    std::uint64_t sum = 0;
    for (const auto& [name, value] : records_) sum += value.size();
    return sum;
  }

 private:
  std::map<Bytes, Bytes> records_;
};

// These messages have no signature.
inline hierarchy::SiteWordPtr site_message_of(SiteId site, const wire::hierarchy::SiteMessage& body,
                                              const wire::BatchPtr& batch = nullptr) {
  wire::SiteData data;
  data.set_site(site);
  data.add_leaves()->set_body(body.SerializeAsString());
  return hierarchy::read_certificate(data.SerializeAsString(), batch);
}

inline hierarchy::SiteWordPtr proposal_by(SiteId site, View view, Sequence n,
                                          const wire::BatchPtr& batch) {
  wire::hierarchy::SiteMessage body;
  body.mutable_proposal()->set_global_view(view);
  body.mutable_proposal()->set_sequence(n);
  body.mutable_proposal()->set_digest(batch->digest.str());
  return site_message_of(site, body, batch);
}

inline hierarchy::SiteWordPtr accept_by(SiteId site, View view, Sequence n,
                                        const wire::BatchPtr& batch) {
  wire::hierarchy::SiteMessage body;
  body.mutable_accept()->set_global_view(view);
  body.mutable_accept()->set_sequence(n);
  body.mutable_accept()->set_digest(batch->digest.str());
  return site_message_of(site, body);
}

}  // namespace steward::ordering
