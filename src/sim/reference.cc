#include "sim/reference.h"

#include <algorithm>
#include <string>
#include <utility>

#include "crypto/sha256.h"
#include "service/batch_budget.h"
#include "wire/pack.h"
#include "wire/restore.pb.h"
#include "wire/sessions.h"

namespace steward::sim {

Reference::Reference(std::shared_ptr<const crypto::KeyDirectory> keys,
                     std::unique_ptr<StateMachine> service, std::size_t most_sessions)
    : keys_(std::move(keys)), service_(std::move(service)), most_sessions_(most_sessions) {
  set_rules(Rules(keys_->rules));
}

void Reference::set_rules(Rules rules) {
  service_->set_rules(rules.number());
  if (!std::exchange(rules_, rules).has(Feature::kRecords) && rules.has(Feature::kRecords)) {
    service_->use_records(Records::in_memory());
  }
}

void Reference::begin_batch() {
  (void)service_->collect();  // keeps the list of changed pages short
  begin_batch_of(*service_);
}

bool Reference::admit(Sequence sequence, const wire::Update& update) {
  Client& client = clients_[update.client()];
  const auto known = client.sessions.find(update.session());
  const bool is_new = known == client.sessions.end();
  if (is_new && update.session() <= client.expired_up_to) return false;
  if (update.timestamp() != (is_new ? 0 : known->second.timestamp) + 1) return false;
  if (is_new && client.sessions.size() == most_sessions_) {
    const auto oldest = std::ranges::min_element(
        client.sessions, {}, [](const auto& entry) { return entry.second.sequence; });
    client.expired_up_to = std::max(client.expired_up_to, oldest->first);
    client.sessions.erase(oldest);
  }
  client.sessions[update.session()] = {update.timestamp(), sequence};
  return true;
}

std::optional<Bytes> Reference::execute(Sequence sequence, const wire::Update& update,
                                        BytesView encoded, bool is_read_only) {
  if (!admit(sequence, update)) return std::nullopt;
  if (update.restores() && keys_->is_operator(update.client())) {
    wire::RestoreStep step;
    if (!step.ParseFromString(update.payload()) || !step.has_end()) return std::nullopt;
    for (const wire::Update& old : std::exchange(restored_, {})) {
      service_->apply_from({old.client(), old.SerializeAsString()}, old.payload());
    }
    return std::nullopt;
  }
  restored_.clear();
  if (is_read_only) return Bytes();
  if (update.reconfigures() && keys_->is_operator(update.client())) return std::nullopt;
  if (wire::raises_rules(update) && keys_->is_operator(update.client())) {
    if (const Rules raised(update.raise_rules()); !rules_.includes(raised)) set_rules(raised);
    return std::to_string(rules_.number());
  }
  if (!update.packed() || !rules_.has(Feature::kPacks)) {
    return service_->apply_from({update.client(), encoded}, update.payload());
  }
  Bytes results;
  std::uint32_t number = 0;
  for (const BytesView part : wire::parts_of(update.payload())) {
    Bytes name = crypto::sha256(encoded).str();
    append_u32(name, number++);
    append_framed(results, service_->apply_from({update.client(), name}, part));
    if (service_->took_long() || results.size() >= wire::kEnoughResultBytes) break;
  }
  return results;
}

}  // namespace steward::sim
