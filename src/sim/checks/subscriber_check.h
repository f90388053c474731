// Compares what one subscriber sees with the messages that NaiveStore has listed. From its
// registration on, it must get those of its topic once each and in order, and nothing else. It must
// get none from after a revocation. One thread uses it.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>

#include "common/result.h"
#include "sim/checks/naive_store.h"

namespace steward::sim {

std::optional<kv::Registration> registration_in(const Bytes& payload);
// It is nullopt unless the result confirms a registration that is in the order.
std::optional<NaiveStore::Moment> moment_of_registration(const NaiveStore& order,
                                                         const kv::Registration& sent,
                                                         const Result<Bytes>& result);

class SubscriberCheck {
 public:
  // `order` outlives it.
  SubscriberCheck(const NaiveStore& order, const std::string& client, const kv::Topic& topic)
      : order_(order), asker_{client, topic.login()}, topic_(topic) {}

  // A watch that resumes keeps its check, and goes on after the last message that it has seen.
  void subscribed(NaiveStore::Moment moment);
  // If several registrations may be its own, call this for each before subscribed().
  void may_begin_at(NaiveStore::Moment moment) { places_.insert(moment.events); }
  void suspend() { is_subscribed_ = false; }
  void saw(const kv::Message& message);
  void has_read_whole_log() const;
  // Between these two, it must get at least the messages that are in the order at the first.
  void begins_to_drain() { events_at_drain_ = order_.events().size(); }
  void has_drained() const { has_read_before(events_at_drain_.value()); }
  bool is_draining() const { return events_at_drain_.has_value(); }

  const kv::Topic& topic() const { return topic_; }
  bool is_subscribed() const { return is_subscribed_; }
  bool was_forbidden(std::size_t first_version, std::size_t last_version) const;

 private:
  enum class Due { kNo, kPerhaps, kYes };

  Due due(const NaiveStore::Event& event) const;
  std::size_t next_due(std::size_t from) const;
  void has_read_before(std::size_t end) const;
  void complain(const std::string& what) const;

  const NaiveStore& order_;
  Asker asker_;
  kv::Topic topic_;
  bool is_subscribed_ = false;
  std::optional<std::size_t> events_at_drain_;
  std::size_t version_ = 0;  // of the rules at its registration
  // The indexes of events at which it may stand. There can be several, because notifications look
  // alike and some are only perhaps due.
  std::set<std::size_t> places_;
};

}  // namespace steward::sim
