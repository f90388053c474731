// What a bad client does with an operator's rights while a change needs several operators. It
// proposes changes, asks for withdrawals, marks states, presents the signatures of others, and
// tries to finish a change with all members absent. It approves its own actions again and again, in
// and out of turn, and tries restores. None of that may have an effect by itself.
#pragma once

#include <utility>

#include "crypto/signature.h"
#include "sim/random.h"
#include "wire/action.pb.h"
#include "wire/epoch.pb.h"
#include "wire/restore.pb.h"

namespace steward::sim {

class StolenOperator {
 public:
  // `key` outlives it.
  StolenOperator(const crypto::Signer& key, Bytes cluster_id)
      : key_(key), cluster_id_(std::move(cluster_id)) {}

  wire::ChangeStep draw_step(Random& random) const;
  wire::ActionStep draw_action_step(Random& random) const;
  static wire::RestoreStep draw_restore_step(Random& random);
  // Each takes a correct server's result, and returns false if that shows an effect of one key
  // alone.
  bool hear(const wire::ChangeResult& result);
  bool hear(const wire::ActionResult& result);
  static bool hear(const wire::RestoreProgress& result) { return !result.error().empty(); }

 private:
  wire::ChangeStep signing(Bytes change) const;
  wire::ChangeStep finishing() const;

  const crypto::Signer& key_;
  const Bytes cluster_id_;
  wire::ChangeResult last_;
  wire::ActionResult actions_;
};

}  // namespace steward::sim
